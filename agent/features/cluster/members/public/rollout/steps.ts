/** The steps of every rollout. A feature supplies what one node's step is, and the rule decides the rest. */
import type * as z from 'zod';
import type { Next, OperationKind } from '#agent/platform/contract/operation.ts';
import type { OperationSteps, Platform, StepContext } from '#agent/platform/feature.ts';
import { type Fault, ignoreFault } from '#core/errors/fault.ts';
import type { Millis } from '#core/time/time.ts';
import { ROLLOUT_LIMITS as LIMITS } from './limits.ts';
import { listOf, type Move, nextMove, type Participant, type RolloutPolicy, whyLeft } from './rule.ts';
import { withVoterLock } from './voter-lock.ts';

export type Stop = Extract<Move, { kind: 'stop' }>;

/** A rollout as it is stored at one moment. */
export interface Snapshot<Input, Checkpoint = unknown> {
  readonly participants: readonly Participant[];
  /** The noun phrase, such as "the reboot", under which `status` lists the rollout while a hold postpones it. */
  readonly what: string;
  /** Whether a schedule began the rollout, so that each node's weekly window applies. */
  readonly isUnattended: boolean;
  /** Returns the nodes of `ready` that begin together, in order. By default only the first begins. */
  batchOf?(ready: readonly Participant[]): readonly Participant[];
  begin(nodes: readonly string[], context: StepContext<Input, Checkpoint>): Promise<unknown>;
  /** Withdraws the step of a node that is still preparing, so that the node is due again. */
  withdraw?(node: string): Promise<unknown>;
  faultOf(stop: Stop): Fault;
  /** A clause for each part that the finished nodes have left undone. */
  omissions?(): readonly string[];
  /**
   * Called when the rollout ends, with the nodes that it left out. Returns the operation's result, or throws to stop
   * the operation.
   */
  finish?(left: readonly Participant[]): unknown;
}

export interface Rollout<Input, Checkpoint = unknown> {
  readonly kind: OperationKind<Input>;
  readonly policy: RolloutPolicy;
  readonly checkpoint?: z.ZodType<Checkpoint>;
  /** The word that begins the text of a node's step, such as `updating`. */
  readonly verb: string;
  /**
   * Reads the rollout's state without contacting other nodes. Returns undefined if the rollout was cancelled or
   * replaced.
   */
  read(platform: Platform, input: Input, checkpoint?: Checkpoint): Snapshot<Input, Checkpoint> | undefined;
  /**
   * Queries the nodes whose steps are under way, and stores their progress. Returns the IDs of the nodes whose
   * preparation fails.
   */
  poll?(context: StepContext<Input, Checkpoint>): Promise<readonly string[]>;
}

/**
 * What one caller has recorded about the nodes' holds and demotions, by node ID. Each entry lasts until a monotonic
 * time.
 */
interface Memory {
  readonly holds: Map<string, { readonly text: string; readonly until: Millis }>;
  readonly demotedUntil: Map<string, Millis>;
}

/** Each caller's `Memory`, keyed by the abort signal of an operation's attempt or of the leader's loop. */
const memories = new WeakMap<AbortSignal, Memory>();

function memoryOf(signal: AbortSignal): Memory {
  const memory = memories.get(signal) ?? { holds: new Map(), demotedUntil: new Map() };
  memories.set(signal, memory);
  return memory;
}

interface Asking {
  readonly platform: Platform;
  readonly signal: AbortSignal;
}

/**
 * Returns the rollout's next move, taking holds into account. Only nodes that are about to begin, or are stalled, are
 * checked for holds, because a check lists the change as waiting on that node.
 */
export async function decide<Input, Checkpoint>(
  { platform, signal }: Asking,
  policy: RolloutPolicy,
  snapshot: Snapshot<Input, Checkpoint>,
  stalled: readonly string[] = [],
): Promise<Move> {
  const { clock } = platform;
  const { what, isUnattended } = snapshot;
  const { holds, demotedUntil } = memoryOf(signal);
  for (const [aid, { until }] of holds) if (until <= clock.mono()) holds.delete(aid);
  const asked = new Set(holds.keys());
  const ask = async (aid: string): Promise<void> => {
    asked.add(aid);
    // A node checks its own holds again, so one that does not respond may begin.
    const postponement = await (
      await platform.use('holds')
    )
      .check(aid, { what, isUnattended }, signal)
      .catch(ignoreFault);
    if (postponement != null) holds.set(aid, { text: postponement.text, until: clock.mono() + postponement.retryMs });
  };
  await Promise.all(stalled.filter((aid) => !asked.has(aid)).map(ask));
  for (;;) {
    const participants = snapshot.participants.map((each) => ({
      ...each,
      hold: holds.get(each.node.aid)?.text,
      isStalled: stalled.includes(each.node.aid),
      isDemoted: (demotedUntil.get(each.node.aid) ?? -Infinity) > clock.mono(),
    }));
    const move = nextMove(participants, policy, clock.wall());
    if (move.kind !== 'begin') return move;
    const ready = snapshot.batchOf?.(move.ready) ?? move.ready.slice(0, 1);
    const unasked = ready.map(({ node }) => node.aid).filter((aid) => !asked.has(aid));
    if (unasked.length === 0) return { kind: 'begin', ready };
    await Promise.all(unasked.map(ask));
  }
}

type Observed<Input, Checkpoint> = { readonly snapshot: Snapshot<Input, Checkpoint>; readonly move: Move } | undefined;
type Step<Input, Checkpoint> = (context: StepContext<Input, Checkpoint>) => Promise<unknown>;

export function rolloutSteps<Input, Checkpoint>(
  rollout: Rollout<Input, Checkpoint>,
): OperationSteps<Input, Observed<Input, Checkpoint>, Step<Input, Checkpoint>, Checkpoint> {
  const { kind, checkpoint, policy, verb } = rollout;
  return {
    kind,
    ...(checkpoint !== undefined && { checkpoint }),
    async observe(context) {
      const stalled = await rollout.poll?.(context);
      const snapshot = rollout.read(context.platform, context.input, context.checkpoint);
      if (snapshot === undefined) return undefined;
      const move = await decide(context, policy, snapshot, stalled);
      return { snapshot, move: await withVoterLock(context, snapshot.participants, move) };
    },
    nextStep: (_, observed) =>
      observed === undefined
        ? { kind: 'step', step: cancel, text: 'ending' }
        : stepOf(observed.move, observed.snapshot, verb),
    perform: (step, context) => step(context),
  };
}

function stepOf<Input, Checkpoint>(
  move: Move,
  snapshot: Snapshot<Input, Checkpoint>,
  verb: string,
): Next<Step<Input, Checkpoint>> {
  switch (move.kind) {
    case 'begin': {
      const nodes = move.ready.map(({ node }) => node.aid);
      return { kind: 'step', text: `${verb} ${listOf(move.ready)}`, step: (context) => snapshot.begin(nodes, context) };
    }
    case 'withdraw': {
      const { node, hold } = move.from;
      const step: Step<Input, Checkpoint> = async ({ platform, signal }) => {
        if (hold === undefined) memoryOf(signal).demotedUntil.set(node.aid, platform.clock.mono() + LIMITS.demotionMs);
        await snapshot.withdraw?.(node.aid);
      };
      return { kind: 'step', text: `postponing ${node.name}`, step };
    }
    case 'wait':
      return move;
    case 'stop':
      return { kind: 'stop', fault: snapshot.faultOf(move) };
    case 'done': {
      const leftOut = move.left.map((each) => `${each.node.name} was left out, because ${whyLeft(each)}`);
      const omissions = [...leftOut, ...(snapshot.omissions?.() ?? [])];
      return { kind: 'done', result: snapshot.finish?.(move.left), omission: omissions.join('; ') || undefined };
    }
  }
}

async function cancel({ platform, id }: Pick<StepContext, 'id' | 'platform'>): Promise<void> {
  await (await platform.use('operations')).cancel(id);
}
