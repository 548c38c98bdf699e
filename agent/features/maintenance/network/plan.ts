/** What a change would do, and the operation's input. The change and the API method share it. */
import { seal } from '#agent/lib/secrets/envelope.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { SECOND } from '#core/time/time.ts';
import { refusal } from './model/errors.ts';
import { type ChangeInput, PASSWORD_LABEL } from './kind.ts';
import { NETWORK_LIMITS } from './model/limits.ts';
import { type Change, change as changeSchema } from './model/schemas.ts';
import { describeSetting, obstacleTo, settingOf } from './model/settings.ts';

export interface ChangeRequest {
  readonly nodes: readonly string[] | 'all';
  /** The change as the user gave it, not yet validated. */
  readonly change: unknown;
  readonly password?: string | undefined;
}

export interface Plan {
  readonly input: ChangeInput;
  /** One step for each node, worded to complete "Would …". */
  readonly steps: string[];
  /** A sentence for each node that is left out. */
  readonly skipped: string[];
  /** The sentences of `skipped` whose nodes did not respond. */
  readonly unreached: string[];
  readonly warnings: string[];
}

const TRIAL = `A node that cannot reach its gateway, name server and peers within ${NETWORK_LIMITS.trialMs / SECOND} s reverts the change. Its apps may be unreachable or move meanwhile.`;
const FIXED =
  "Keep the router's DHCP from giving out a fixed address. Return to DHCP before you move the node or replace the router.";

export async function planChange(api: ApiCaller, request: ChangeRequest): Promise<Plan> {
  const change = parseChange(request.change);
  const { nodes: named, password } = request;
  const listed = await api.call('network.list', { nodes: named === 'all' ? [] : [...named] });
  const nodes: ChangeInput['nodes'] = [];
  const steps: string[] = [];
  const obstacles: string[] = [];
  for (const { node, aid, isRemote, network, error } of await withHeldNodesLast(api, listed)) {
    const obstacle = network === null ? error : obstacleTo(change, network);
    // A remote device must not get the password of this site's network unless it is named.
    if (isRemote && named === 'all') obstacles.push(`${node} is at another site, and changes only by name`);
    else if (network === null || obstacle !== undefined) obstacles.push(`${node} ${obstacle ?? ''}`);
    else {
      steps.push(describeSetting(node, settingOf(node, change, network, password)));
      nodes.push({ aid, name: node });
    }
  }
  if (nodes.length === 0 || (named !== 'all' && obstacles.length > 0)) throw refusal(obstacles.join('; '));
  const isFixed = change.kind === 'address' && change.address !== 'dhcp';
  if (isFixed && change.address !== 'current' && listed.length > 1)
    throw refusal('several nodes cannot share one address', 'Name one node, or give the address `current`.');
  const input: ChangeInput = { nodes, change };
  if (password !== undefined) {
    const readers = await api.call('secrets.readers', { name: 'wifi', nodes: nodes.map(({ aid }) => aid) });
    input.password = seal(PASSWORD_LABEL, password, readers);
  }
  const skipped = obstacles.map((text) => `Left out: ${text}.`);
  const unreached = listed.flatMap(({ node, network, error }) =>
    network === null ? skipped.filter((text) => text === `Left out: ${node} ${error ?? ''}.`) : [],
  );
  return { input, steps, skipped, unreached, warnings: isFixed ? [TRIAL, FIXED] : [TRIAL] };
}

/** Throws what a node would refuse before its trial. */
export async function checkOnNodes(api: ApiCaller, { nodes, change }: ChangeInput): Promise<void> {
  const checks = nodes.map(({ aid }) => api.call('network.check', { node: aid, change }));
  await Promise.all(checks);
}

/**
 * Sorts the nodes with an active hold last. The nodes change one at a time, so a node that waits for a hold would delay
 * all later nodes.
 */
async function withHeldNodesLast<Row extends { readonly node: string }>(
  api: ApiCaller,
  rows: readonly Row[],
): Promise<readonly Row[]> {
  if (rows.length < 2) return rows;
  const nodes = await api.call('holds.list', {});
  const held = nodes.filter(({ holds }) => holds.some(({ state }) => state === 'active')).map(({ node }) => node);
  return rows.toSorted((a, b) => Number(held.includes(a.node)) - Number(held.includes(b.node)));
}

function parseChange(typed: unknown): Change {
  const { data, error } = changeSchema.safeParse(typed);
  if (data !== undefined) return data;
  const issues = error.issues.map(({ path, message }) => `${String(path[0])}: ${message}`);
  throw refusal(issues.join('; '), 'Correct it, and try again.');
}
