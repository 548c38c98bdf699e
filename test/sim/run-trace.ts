/**
 * One trace: a mesh is founded, its machines are hurt for a while and all invariants are held against every change; then
 * everything is healed, and within a bound all must be well. Safety first, then liveness. The same seed gives the same
 * trace, to the byte.
 */
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { createRng } from '#core/random/random.ts';
import { MINUTE, type Millis, SECOND } from '#core/time/time.ts';
import { CHECKERS } from './checkers/all.ts';
import { unsettled } from './checkers/all-is-settled.ts';
import type { Checker, Scene } from './checkers/checker.ts';
import { type CloneOutcome, clonePairs } from './checkers/clones-are-contested.ts';
import { provableEquivocations } from './checkers/equivocations-are-proven.ts';
import { type Violation, Watch } from './checkers/watch.ts';
import { KeyRegistry } from './crypto/sim-crypto.ts';
import { witnessed } from './crypto/witness.ts';
import { found } from './founding.ts';
import { clockRate, type TraceOptions } from './options.ts';
import { Owner } from './owner.ts';
import { Truth } from './truth.ts';
import { type StepKind, wantsMemories, Workload } from './workload.ts';
import { type Onlooker, World } from './world.ts';

/** After the healing, everything must be well within so much virtual time. */
const SETTLE_MS_MAX: Millis = 3 * MINUTE;
const SETTLE_STEP_MS: Millis = 5 * SECOND;
/** The same for what the owner has to put in order. */
const OWNER_MS_MAX: Millis = 10 * MINUTE;

/** What became of a trace. */
export interface TraceResult {
  readonly options: TraceOptions;
  readonly hash: string;
  readonly violations: readonly Violation[];
  /** Steps done to the machines, by kind. */
  readonly steps: Readonly<Partial<Record<StepKind, number>>>;
  readonly outcomes: Outcomes;
  /** What the owner had to do. */
  readonly commands: Owner['counts'];
  readonly settleMs: Millis;
  /** Until every machine was a member again, from the first command on. */
  readonly ownerMs: Millis;
  readonly virtualMs: Millis;
  readonly machineSteps: number;
  readonly frames: number;
  readonly story: readonly string[];
}

/** Counted over all traces of a class. */
export interface Outcomes {
  /** Breaks that untouched machines hold against others at the end. */
  readonly breaks: Readonly<Record<string, number>>;
  readonly clonePairs: Readonly<Partial<Record<CloneOutcome, number>>>;
  /** Places at which two heads were signed; seen both by one untouched peer; convicted there. */
  readonly equivocations: number;
  readonly equivocationsCaught: number;
  readonly equivocationsProven: number;
  readonly writesLost: number;
  readonly framesHeld: number;
  readonly resets: number;
  readonly incarnations: number;
}

/** What may be chosen beside the trace itself. */
export interface TraceWish {
  /** The simulated one unless another is given. */
  readonly crypto?: CryptoPort | undefined;
  /** Whether the story also tells what the machines themselves have to say. */
  readonly events?: boolean;
}

/** Run one trace. */
export function runTrace(
  options: TraceOptions,
  { crypto = new KeyRegistry().port(), events = false }: TraceWish = {},
): TraceResult {
  const truth = new Truth();
  const memories = wantsMemories(options.profile);
  const world = new World({
    seed: options.seed,
    cryptoOf: (index) => witnessed(crypto, truth.witness(index)),
    memories,
    // Whoever is to do harm by what it says, or to ask a leader for a decision, has to be listened to: trust takes hours, a trace lasts minutes.
    levelFloor: options.profile === 'liar' || options.voters > 1 ? 2 : 0,
    rateOf: (index) => clockRate(options, index),
    timing: options.timing,
  });
  truth.watch(world);
  const scene: Scene = { world, truth };
  const checkers = CHECKERS.map((make) => make(scene));
  const violations: Violation[] = [];
  const watch = new Watch(world, checkers, violations);
  let workload: Workload | null = null;
  let settleMs: Millis = 0;
  let ownerMs: Millis = 0;
  let owner: Owner | null = null;
  let outcomes: Outcomes | null = null;
  try {
    world.onlookers.push(watch);
    const founded = found(world, options.nodes, options.voters);
    world.network.latencyMs = options.latencyMs;
    if (options.jitter) world.network.jitter = createRng(`jitter/${options.seed}`);
    workload = new Workload(world, founded, options);
    if (events) world.onlookers.push(teller(world, workload.story));
    for (let step = 0; step < options.steps && violations.length === 0; step += 1) {
      workload.step();
      watch.lookAtAll();
    }
    workload.heal();
    owner = new Owner(world, founded.tag, workload.story);
    settleMs = settle(world, owner, checkers, violations);
    watch.lookAtAll();
    outcomes = outcomesOf(scene);
    if (violations.length === 0) ownerMs = putInOrder(world, workload, owner, violations);
    watch.lookAtAll();
  } catch (error) {
    violations.push({
      checker: 'no-exception',
      text: error instanceof Error ? (error.stack ?? error.message) : String(error),
      at: world.now,
    });
  }
  return {
    options,
    hash: world.hash.value,
    violations,
    steps: workload?.counts ?? {},
    outcomes: outcomes ?? outcomesOf(scene),
    commands: owner?.counts ?? {},
    settleMs,
    ownerMs,
    virtualMs: world.now,
    machineSteps: world.hash.steps,
    frames: world.network.counts.frames,
    story: workload?.story ?? [],
  };
}

/** Every event of every machine that is more than information, in the order of the story. */
export function teller(world: World, story: string[]): Onlooker {
  return {
    onStep(machine, _input, effects) {
      for (const { severity, code, text } of effects.events)
        if (severity !== 'info')
          story.push(`${(world.now / 1_000).toFixed(3)} s      ${machine.name}: ${code}  ${text}`);
    },
  };
}

/** Wait until no checker misses anything; the time it took. Only a quorum that is lost in truth is mended meanwhile: nothing else ends that. */
function settle(world: World, owner: Owner, checkers: readonly Checker[], violations: Violation[]): Millis {
  const start = world.now;
  for (;;) {
    world.run(SETTLE_STEP_MS);
    const missing = checkers.flatMap((checker) => {
      const text = checker.pending?.();
      return text === undefined ? [] : [{ checker: checker.name, text, at: world.now }];
    });
    if (missing.length === 0) return world.now - start;
    if (world.now - start >= SETTLE_MS_MAX) {
      violations.push(...missing);
      return world.now - start;
    }
    owner.mender.mendQuorum();
  }
}

/** The owner does what the machines ask for, until all is as it was meant to be; the time it took. */
function putInOrder(world: World, workload: Workload, owner: Owner, violations: Violation[]): Millis {
  const start = world.now;
  for (let missing = unsettled(world, owner.voter); missing !== undefined; missing = unsettled(world, owner.voter)) {
    if (world.now - start >= OWNER_MS_MAX) {
      violations.push({ checker: 'all-is-settled', text: missing, at: world.now });
      break;
    }
    owner.act();
    world.run(SETTLE_STEP_MS);
    workload.lookAround();
  }
  return world.now - start;
}

function outcomesOf(scene: Scene): Outcomes {
  const { world, truth } = scene;
  const breaks: Record<string, number> = {};
  for (const machine of world.machines) {
    if (machine.tampered) continue;
    for (const node of machine.run?.view.nodes ?? [])
      for (const [breakClass, count] of Object.entries(node.trust?.breaks ?? {}))
        breaks[breakClass] = (breaks[breakClass] ?? 0) + count;
  }
  const pairs: Partial<Record<CloneOutcome, number>> = {};
  for (const { outcome } of clonePairs(scene)) pairs[outcome] = (pairs[outcome] ?? 0) + 1;
  const provable = provableEquivocations(scene);
  return {
    breaks,
    clonePairs: pairs,
    equivocations: truth.equivocations.length,
    equivocationsCaught: provable.length,
    equivocationsProven: provable.filter(({ proven }) => proven).length,
    writesLost: world.machines.reduce((sum, machine) => sum + machine.disk.lost, 0),
    framesHeld: world.network.counts.held,
    resets: world.network.counts.resets,
    incarnations: world.machines.reduce((sum, machine) => sum + machine.runs, 0),
  };
}
