/** A seed's plan for a global app beside an ordinary one: the same faults, and an owner who updates, labels and adds nodes. */
import { inject } from './faults.ts';
import { GlobalApp } from './global-app.ts';
import { now, sleep } from './os/time.ts';
import { Owner } from './owner.ts';
import { pick, planOf } from './plan.ts';
import { checkRecovery } from './recovery-check.ts';
import { watchStatus } from './status-check.ts';
import type { World } from './world.ts';

const CATCH_UP_MS = 180_000;

export const hasGlobalApp = (seed: number): boolean => seed % 10 === 7;

async function update({ world, app }, behaviour): Promise<void> {
  const startedAt = now();
  const { code, err } = await app.deploy(behaviour);
  if (behaviour !== 'good' && code === 0) world.history.fail('update-is-undone', 'a bad release was called healthy');
  if (behaviour === 'good' && code !== 0 && !world.faults.explains(startedAt))
    world.history.fail('command-succeeds', err);
}

const ACTIONS = [
  (choice) => update(choice, 'good'),
  (choice) => update(choice, 'good'),
  (choice) => update(choice, 'exits'),
  (choice) => update(choice, 'hangs'),
  ({ owner, machine, rng }) => owner.run(`node label ${machine.name} room=${pick(rng, ['attic', 'cellar'])}`),
  ({ world, owner }) => (world.members.length < 4 ? owner.addNode() : owner.backUp()),
  ({ owner }) => owner.run('app stop sensor').then(() => owner.run('app start sensor')),
];

export async function playGlobalPlan(world: World, only: readonly number[] | undefined, begun: number[]) {
  const { nodes, steps } = planOf(world.rng);
  const owner = await Owner.setUp(world, nodes, 1);
  const app = new GlobalApp(world);
  await update({ world, app }, 'good');
  void watchStatus(world);
  const faults: Promise<void>[] = [];
  let action: Promise<unknown> | undefined;
  for (const { number, isFault, kind, waitMs, durationMs, rng } of steps) {
    if (only?.includes(number) === false) continue;
    if (!isFault) await action;
    await sleep(waitMs);
    const machine = pick(rng, world.members);
    begun.push(number);
    if (isFault) faults.push(inject(world, kind, machine, durationMs, rng));
    else action = pick(rng, ACTIONS)({ world, owner, app, machine, rng });
  }
  await Promise.all([...faults, action]);
  const hasCaughtUp = async (): Promise<boolean> => {
    const [view] = (await world.terminal()?.api('services.list', { name: 'sensor' })) ?? [];
    if (view?.spec.replicas === 0) await world.robonet('app start sensor');
    const releases = new Set(app.releases().split(','));
    return !releases.has('-') && (view?.stalled != null || (view?.state === 'healthy' && releases.size === 1));
  };
  if (!(await world.until(hasCaughtUp, CATCH_UP_MS, 3_000)))
    world.history.fail('catches-up', `${app.releases()}\n${(await world.robonet('app list')).out}`);
  await checkRecovery(world, owner);
}
