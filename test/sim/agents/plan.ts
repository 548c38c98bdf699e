/** A seed's random plan. Each step has its own generator, so leaving one out changes no other. */
import type { Rng } from '#core/random/random.ts';
import { ACTIONS, type Choice } from './actions.ts';
import { FAULT_KINDS, type FaultKind, inject } from './faults.ts';
import { sleep } from './os/time.ts';
import { Owner } from './owner.ts';
import { checkRecovery, checkSurvival } from './recovery-check.ts';
import { watchStatus } from './status-check.ts';
import type { World } from './world.ts';

const STEPS = 6;
/** Of the runs: they end with the loss of a machine, as one more step. */
const LOSS_SHARE = 0.2;
const NODE_COUNTS = [1, 2, 2, 3, 3, 3, 3, 3, 3, 4];
/** Of the steps. A run without faults shows that every command works. */
const FAULT_SHARES = [0, 0.4, 0.5, 0.5, 0.6, 0.6, 0.6, 0.9];
const WEIGHTED_FAULTS: FaultKind[] = [
  ...FAULT_KINDS,
  'power-cut',
  'unplug',
  'unplug',
  'calls-fail',
  'power-cut-after-call',
];
const WEIGHTED_ACTIONS = [...Object.keys(ACTIONS), 'bad-update', 'bad-update', 'move', 'move'];

const pick = <Item>(rng: Rng, items: readonly Item[]): Item => items[Math.floor(rng.next() * items.length)]!;

/** Adds the number of each step to `begun`. */
export async function playPlan(world: World, only: readonly number[] | undefined, begun: number[]): Promise<void> {
  const planRng = world.rng.fork('plan');
  const faultShare = pick(planRng, FAULT_SHARES);
  // A run with few kinds repeats them, and so reaches states that a mix of all rarely does.
  const faultKinds = Array.from({ length: pick(planRng, [1, 2, 4, 20]) }, () => pick(planRng, WEIGHTED_FAULTS));
  const diskRng = world.rng.fork('disks');
  world.hasCard = () => pick(diskRng, [true, false]);
  const owner = await Owner.setUp(world, pick(planRng, NODE_COUNTS), 2);
  world.apps[1]!.intervalMs = 15_000;
  void watchStatus(world);
  const afterwards: Choice['afterwards'] = [];
  const faults: Promise<void>[] = [];
  let action: Promise<unknown> | undefined;
  for (let step = 1; step <= STEPS; step += 1) {
    if (only?.includes(step) === false) continue;
    const rng = world.rng.fork(`step ${step}`);
    const isFault = rng.next() < faultShare;
    // The owner does one thing at a time. Faults overlap with that, and with each other.
    if (!isFault) await action;
    await sleep(rng.next() ** 2 * (isFault ? 16_000 : 6_000));
    const app = rng.next() < 0.6 ? world.apps[0]! : pick(rng, world.apps);
    const anyMachine = pick(rng, world.members);
    const machine = rng.next() < 0.4 && app.holder?.isGone === false ? app.holder : anyMachine;
    const durationMs = Math.round(1_000 + rng.next() * (rng.next() < 0.1 ? 100_000 : 30_000));
    begun.push(step);
    if (isFault) faults.push(inject(world, pick(rng, faultKinds), machine, durationMs, rng));
    else action = ACTIONS[pick(rng, WEIGHTED_ACTIONS)]({ world, owner, app, machine, durationMs, rng, afterwards });
  }
  await Promise.all([...faults, action]);
  await checkRecovery(world, owner, afterwards);
  const rng = world.rng.fork('loss');
  const canLose = world.members.length > 1 && !world.faults.hasDestroyed && only?.includes(STEPS + 1) !== false;
  if (!canLose || rng.next() >= LOSS_SHARE) return;
  begun.push(STEPS + 1);
  await checkSurvival(world, owner, pick(rng, world.members));
  await checkRecovery(world, owner);
}
