/** A seed's random plan. Each step has its own generator, so leaving one out changes no other. */
import type { Rng } from '#core/random/random.ts';
import { ACTIONS, type Choice } from './actions.ts';
import { watchAvailability } from './availability-check.ts';
import { FAULT_KINDS, type FaultKind, inject } from './faults.ts';
import { sleep } from './os/time.ts';
import { Owner } from './owner.ts';
import { checkRecovery, checkSurvival } from './recovery-check.ts';
import { watchStatus } from './status-check.ts';
import type { World } from './world.ts';
import { playRunaway } from './runaway.ts';

const STEPS = 6;
/** Of the runs: they end with the loss of a machine, as one more step. */
const LOSS_SHARE = 0.1;
/** Of the runs: they have one long fault, and one step after it. More is promised for a fault that comes alone. */
const LONE_FAULT_SHARE = 0.25;
/** Of the runs: an app fills its disk after the faults, as one more step. */
const RUNAWAY_SHARE = 0.06;
/** Of the owner's steps. It is drawn apart from the others, so that most seeds with known results keep their plan. */
const DISK_CHANGE_SHARE = 0.06;
/** Of the busy app. With 0 it syncs more often than any disk's budget allows. */
const SYNC_INTERVALS_MS = [0, 1_000, 5_000, 5_000, Infinity];
const NODE_COUNTS = [1, 1, 2, 2, 2, 3, 3, 3, 3, 3, 3, 4];
/** Of the steps. A run without faults shows that every command works. */
const FAULT_SHARES = [0, 0.4, 0.5, 0.5, 0.5, 0.5, 0.6, 0.6, 0.6, 0.7, 1, 1];
const WEIGHTED_FAULTS: FaultKind[] = [
  ...FAULT_KINDS,
  'power-cut',
  'unplug',
  'unplug',
  'calls-fail',
  'power-cut-after-call',
];
const WEIGHTED_ACTIONS = [
  ...Object.keys(ACTIONS).filter((kind) => kind !== 'change-disk'),
  'bad-update',
  'bad-update',
  'move',
  'move',
];

export const pick = <Item>(rng: Rng, items: readonly Item[]): Item => items[Math.floor(rng.next() * items.length)]!;

interface Step {
  readonly number: number;
  readonly isFault: boolean;
  readonly kind: string;
  readonly waitMs: number;
  readonly durationMs: number;
  /** Otherwise it concerns any machine. */
  readonly isOnHolder: boolean;
  readonly rng: Rng;
}

export interface Plan {
  readonly nodes: number;
  readonly steps: readonly Step[];
}

export function planOf(seedRng: Rng): Plan {
  const planRng = seedRng.fork('plan');
  const faultShare = pick(planRng, FAULT_SHARES);
  // A run with few kinds repeats them, and so reaches states that a mix of all rarely does.
  const faultKinds = Array.from({ length: pick(planRng, [1, 2, 4, 20]) }, () => pick(planRng, WEIGHTED_FAULTS));
  const steps: Step[] = [];
  for (let number = 1; number <= STEPS; number += 1) {
    const rng = seedRng.fork(`step ${number}`);
    const isFault = rng.next() < faultShare;
    // A fault after a command comes while that runs. One after a fault comes during the failover, or after it.
    const waitMsMax = isFault && steps.at(-1)?.isFault === true ? 30_000 : 5_000;
    const kind = pick(rng, isFault ? faultKinds : WEIGHTED_ACTIONS);
    const changesDisk = !isFault && seedRng.fork(`disk ${number}`).next() < DISK_CHANGE_SHARE;
    steps.push({
      number,
      isFault,
      kind: changesDisk ? 'change-disk' : kind,
      waitMs: rng.next() ** 2 * waitMsMax,
      durationMs: Math.round(1_000 + rng.next() * (rng.next() < 0.1 ? 100_000 : 25_000)),
      isOnHolder: rng.next() < 0.5,
      rng,
    });
  }
  const nodes = pick(planRng, NODE_COUNTS);
  if (planRng.next() >= LONE_FAULT_SHARE) return { nodes, steps };
  const durationMs = Math.round(10_000 + planRng.next() * 40_000);
  const fault = { ...steps[0]!, isFault: true, kind: faultKinds[0]!, durationMs };
  return { nodes, steps: [fault, { ...steps[1]!, waitMs: durationMs + steps[1]!.waitMs }] };
}

/** Adds the number of each step to `begun`. */
export async function playPlan(world: World, only: readonly number[] | undefined, begun: number[]): Promise<void> {
  const { nodes, steps } = planOf(world.rng);
  const diskRng = world.rng.fork('disks');
  world.hasCard = () => pick(diskRng, [true, false]);
  const owner = await Owner.setUp(world, nodes, 2);
  world.apps[0]!.syncIntervalMs = pick(world.rng.fork('syncs'), SYNC_INTERVALS_MS);
  Object.assign(world.apps[1]!, { intervalMs: 15_000, syncIntervalMs: 0 });
  void watchStatus(world);
  void watchAvailability(world);
  const afterwards: Choice['afterwards'] = [];
  const faults: Promise<void>[] = [];
  let action: Promise<unknown> | undefined;
  for (const { number, isFault, kind, waitMs, durationMs, isOnHolder, rng } of steps) {
    if (only?.includes(number) === false) continue;
    // The owner does one thing at a time. Faults overlap with that, and with each other.
    if (!isFault) await action;
    await sleep(waitMs);
    const app = rng.next() < 0.6 ? world.apps[0]! : pick(rng, world.apps);
    const anyMachine = pick(rng, world.members);
    const machine = isOnHolder && app.holder?.isGone === false ? app.holder : anyMachine;
    begun.push(number);
    if (isFault) faults.push(inject(world, kind, machine, durationMs, rng));
    else action = ACTIONS[kind]({ world, owner, app, machine, durationMs, rng, afterwards });
  }
  await Promise.all([...faults, action]);
  await checkRecovery(world, owner, afterwards);
  const runawayRng = world.rng.fork('runaway');
  const runaway = pick(runawayRng, world.apps);
  if (runawayRng.next() < RUNAWAY_SHARE && world.serves(runaway) && only?.includes(STEPS + 2) !== false) {
    begun.push(STEPS + 2);
    await playRunaway(world, runaway);
    await checkRecovery(world, owner);
  }
  const rng = world.rng.fork('loss');
  const canLose = world.members.length > 1 && !world.faults.hasDestroyed && only?.includes(STEPS + 1) !== false;
  if (!canLose || rng.next() >= LOSS_SHARE) return;
  begun.push(STEPS + 1);
  await checkSurvival(world, owner, pick(rng, world.members));
  await checkRecovery(world, owner);
}
