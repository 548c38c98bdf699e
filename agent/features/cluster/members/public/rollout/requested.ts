/** A rollout whose nodes act on high-risk requests, such as a reboot. The mesh runs a request on one node at a time. */
import * as z from 'zod';
import type { Call, OperationKind } from '#agent/platform/contract/operation.ts';
import type { OperationSteps, Platform } from '#agent/platform/feature.ts';
import { isOftenAway } from '#agent/platform/peers/absence.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import { listOf, type Participant, type RolloutPolicy } from './rule.ts';
import { rolloutSteps } from './steps.ts';

/** The requests that are done, and the identities of their nodes. */
const progressSchema = z.object({ requests: z.array(z.string()), nodes: z.array(z.string()) });
export type RequestProgress = z.output<typeof progressSchema>;

/**
 * The policy of these rollouts. No node is ever counted as lost: a step ends with its request, which also fails if a
 * node does not return.
 */
const POLICY: RolloutPolicy = { nodesAtOnce: 1, lostAfterMs: Infinity, lostCanariesMax: 0, waitsForHolds: true };

export interface RequestedRollout<Input, Sequential> {
  readonly kind: OperationKind<Input>;
  /** The word that begins the text of a step, such as `rebooting`. */
  readonly verb: string;
  /** The noun phrase, such as "the reboot", under which `status` lists the rollout while a hold postpones it. */
  readonly what: string;
  /** Returns the IDs of the target nodes, in the order that the owner has confirmed. */
  nodesOf(input: Input): readonly string[];
  /** Returns the leading nodes of `ready` that share one request. */
  batchOf(input: Input, ready: readonly Participant[]): readonly Participant[];
  /** Returns the API call that makes the high-risk request for these nodes. */
  callFor(input: Input, nodes: readonly string[]): Call;
  /** A noun phrase for each part that a node's outcome says it left out. */
  readonly omissionsIn?: (outcome: string) => readonly string[];
  /** Reads the shorter checkpoint that an earlier release stored while it had passed no node over. */
  readonly sequential: {
    readonly schema: z.ZodType<Sequential>;
    decode(input: Input, checkpoint: Sequential): RequestProgress;
  };
}

/**
 * Returns the operation steps of a rollout of high-risk requests. The operation's result is the list of its request
 * IDs.
 */
export function requestedSteps<Input, Sequential>(rollout: RequestedRollout<Input, Sequential>): OperationSteps {
  const { kind, verb, what, sequential, omissionsIn } = rollout;
  const decode = (input: Input, checkpoint: RequestProgress | Sequential | undefined): RequestProgress => {
    if (checkpoint === undefined) return { requests: [], nodes: [] };
    return progressSchema.safeParse(checkpoint).data ?? sequential.decode(input, checkpoint as Sequential);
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
          const next = { requests, nodes: [...done.nodes, ...nodes] };
          // The request may restart this agent, and the next attempt must not make it again.
          await (request === null ? save(next) : approved(request, origin, next));
        },
        faultOf: ({ at }) => new Fault(ERROR_CODE.approvedCommandFailed, `${what} has failed on ${listOf(at)}`),
        omissions() {
          if (omissionsIn === undefined) return [];
          return done.requests
            .flatMap((request) => outcomesOf(platform, request))
            .flatMap(({ name, why }) => omissionsIn(why).map((part) => `${name} left out ${part}`));
        },
        finish(left) {
          if (done.nodes.length > 0) return done.requests;
          const cause = left.length === 0 ? 'its nodes are no longer members' : `${listOf(left)} cannot be reached`;
          throw new Fault(ERROR_CODE.commandUnsupportedByNode, cause);
        },
      };
    },
  });
}

/** Empty if the log no longer has the request. */
function outcomesOf({ node }: Platform, request: string): CommandView['outcomes'] {
  try {
    return node.highRiskRequest(request).outcomes;
  } catch (error) {
    if (isFault(error)) return [];
    throw error;
  }
}

const requested = z.object({ request: z.string().nullable() });

/**
 * Ignores the error of a hold that began after the node was checked, and rethrows any other. The next step finds the
 * hold, and passes the node over.
 */
function ignoreHold(error: unknown): undefined {
  if (isFault(error, ERROR_CODE.holdKept)) return undefined;
  throw error;
}
