/** Lets the nodes that have another log follow one member, with one signature of an admin (C-82). For the command and the page. */
import * as z from 'zod';
import type { ClientOptions } from '#agent/api/client.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { USE_ADMIN_KEY } from '#agent/platform/policy/touches.ts';
import { concat, hex, utf8 } from '#core/bytes/bytes.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Signer } from '#mesh/driver/operator/signer.ts';
import { labelled } from '#mesh/hcth/labels.ts';
import type { FollowPlan } from '#mesh/node/state/repair-views.ts';

const PATIENT = { timeoutMs: 0 };

export const consent = z.object({
  leader: z.string().max(100).describe('the identity of the member to follow'),
  followers: z
    .array(
      z.object({
        aid: z.string().max(100),
        plan: z.string().max(8).describe('the ID of its plan'),
        challenge: z.string().max(32),
      }),
    )
    .min(1)
    .max(100)
    .readonly(),
  key: z.string().regex(/^[0-9a-f]{64}$/),
  signature: z.string().max(100).describe('in base64url'),
});
export type Consent = Readonly<z.output<typeof consent>>;

export interface Follower {
  readonly aid: string;
  readonly name: string;
  readonly plan: FollowPlan;
  /**
   * The follower's random challenge. It changes when that node's agent starts and when it follows, so that a signature
   * works only once.
   */
  readonly challenge: string;
}

export interface Rejoining {
  readonly leader: string;
  readonly followers: readonly Follower[];
  /** A message for each node that did not make a plan, or did not follow. */
  readonly failures: readonly string[];
}

export function messageOf({ leader, followers }: Pick<Consent, 'leader' | 'followers'>): Uint8Array {
  const terms = followers.map(({ aid, plan, challenge }) => [aid, plan, challenge]);
  return concat(labelled('HCTH1:follow'), utf8(JSON.stringify([leader, terms])));
}

export async function planRejoin(
  api: ApiCaller<ClientOptions>,
  leader: string,
): Promise<Rejoining & { readonly followers: readonly [Follower, ...Follower[]] }> {
  const planned = await api.call('voters.plan-rejoin', { node: leader }, PATIENT);
  const [first, ...others] = planned.followers;
  if (first !== undefined) return { ...planned, followers: [first, ...others] };
  throw new Fault(
    ERROR_CODE.cannotAdoptLog,
    planned.failures.join('; ') || `no online node has another log than ${leader}`,
  );
}

/**
 * Signs the plan as an admin, and makes each planned node follow the leader's log. Throws unless all of them have
 * followed.
 */
export async function rejoin(
  api: ApiCaller<ClientOptions>,
  { leader, followers: planned }: Rejoining,
  signer: Signer | undefined,
): Promise<void> {
  if (signer === undefined)
    throw new Fault(ERROR_CODE.operatorNotPermitted, 'only an admin may let other nodes follow a log', {
      next: USE_ADMIN_KEY,
    });
  const followers = planned.map(({ aid, plan, challenge }) => ({ aid, plan: plan.id, challenge }));
  const signature = Buffer.from(await signer.sign(messageOf({ leader, followers }))).toString('base64url');
  const signed = { leader, followers, key: hex(signer.publicKey), signature };
  const { failures } = await api.call('voters.rejoin', signed, PATIENT);
  if (failures.length === 0) return;
  throw new Fault(ERROR_CODE.cannotAdoptLog, failures.join('; '), {
    effect: 'Any other node in the plan has followed.',
    next: inTerminal('Try again, or run `robonet voters follow` on the node itself.'),
  });
}
