/** A rollout whose nodes act on high-risk requests, such as a reboot. The mesh runs a request on one node at a time. */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import type { Call, OperationKind } from '#agent/platform/contract/operation.ts';
import type { OperationSteps } from '#agent/platform/feature.ts';
import { isOftenAway } from '#agent/platform/peers/absence.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { listOf, type Participant, type RolloutPolicy } from './rule.ts';
import { rolloutSteps } from './steps.ts';

/** The requests that are done, and the identities of their nodes. */
const progressSchema = z.object({ requests: z.array(z.string()), nodes: z.array(z.string()) });
export type RequestProgress = z.output<typeof progressSchema>;

/** A step ends with its request, which also judges a node that does not return. */
const POLICY: RolloutPolicy = { nodesAtOnce: 1, lostAfterMs: Infinity, lostCanariesMax: 0, waitsForHolds: true };

export interface RequestedRollout<Input, Sequential> {
  readonly kind: OperationKind<Input>;
  /** Begins the text of a step, as `rebooting` does. */
  readonly verb: string;
  /** A noun phrase for `status` while a hold postpones it. */
  readonly what: string;
  /** Identities, in the order that the owner has confirmed. */
  nodesOf(input: Input): readonly string[];
  /** The first nodes of `ready`, which share one request. */
  batchOf(input: Input, ready: readonly Participant[]): readonly Participant[];
  /** The call that makes the request. */
  callFor(input: Input, nodes: readonly string[]): Call;
  /** The checkpoint of release 0.5, which cannot express a node that was passed over. Agents of that release continue from it. */
  readonly sequential: {
    readonly schema: z.ZodType<Sequential>;
    encode(progress: RequestProgress): Sequential;
    decode(input: Input, checkpoint: Sequential): RequestProgress;
  };
}

/** The operation's result is the list of its requests. */
export function requestedSteps<Input, Sequential>(rollout: RequestedRollout<Input, Sequential>): OperationSteps {
  const { kind, verb, what, sequential } = rollout;
  const decode = (input: Input, checkpoint: RequestProgress | Sequential | undefined): RequestProgress => {
    if (checkpoint === undefined) return { requests: [], nodes: [] };
    return progressSchema.safeParse(checkpoint).data ?? sequential.decode(input, checkpoint as Sequential);
  };
  const encode = (input: Input, progress: RequestProgress): RequestProgress | Sequential => {
    const checkpoint = sequential.encode(progress);
    return isDeepStrictEqual(sequential.decode(input, checkpoint).nodes, progress.nodes) ? checkpoint : progress;
  };
  return rolloutSteps<Input, RequestProgress | Sequential>({
    kind,
    verb,
    policy: POLICY,
    checkpoint: z.union([progressSchema, sequential.schema]),
    read(platform, input, checkpoint) {
      const done = decode(input, checkpoint);
      const targets = rollout.nodesOf(input);
      const stateOf = (aid: string): Participant['state'] => {
        if (!targets.includes(aid)) return 'excluded';
        return done.nodes.includes(aid) ? 'done' : 'due';
      };
      return {
        what,
        isUnattended: false,
        participants: platform.members.list().map((node) => ({
          node,
          state: stateOf(node.aid),
          position: targets.indexOf(node.aid),
          mayBeAway: isOftenAway(platform, node),
        })),
        batchOf: (ready) => rollout.batchOf(input, ready),
        async begin(nodes, { save, approved }) {
          const origin = rollout.callFor(input, nodes);
          const response = await platform.api.call(origin.method as never, origin.input as never).catch(ignoreHold);
          if (response === undefined) return;
          const { request } = requested.parse(response);
          const requests = request === null ? done.requests : [...done.requests, request];
          const next = encode(input, { requests, nodes: [...done.nodes, ...nodes] });
          // The request may restart this agent, and the next attempt must not make it again.
          await (request === null ? save(next) : approved(request, origin, next));
        },
        faultOf: ({ at }) => new Fault('RN-ACT-003', `${what} has failed on ${listOf(at)}`),
        finish(left) {
          if (done.nodes.length > 0) return done.requests;
          const cause = left.length === 0 ? 'its nodes are no longer members' : `${listOf(left)} cannot be reached`;
          throw new Fault('RN-ACT-001', cause);
        },
      };
    },
  });
}

const requested = z.object({ request: z.string().nullable() });

/** A hold has begun since the node was asked. The next step finds it, and passes the node over. */
function ignoreHold(error: unknown): undefined {
  if (isFault(error, ERROR_CODE.holdKept)) return undefined;
  throw error;
}
