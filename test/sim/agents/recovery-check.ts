/** The end of a run: once the faults have ended, every app serves at its name, or `status` says why not. */
import type { App } from './app.ts';
import { visit } from './browser.ts';
import { sleep } from './os/time.ts';
import type { Owner } from './owner.ts';
import type { World } from './world.ts';

const RECOVERY_MS = 180_000;
const RECONNECT_MS = 15_000;

/** Null if a client can reach it by its name, and write to it. */
export async function outageOf(world: World, app: App): Promise<string | null> {
  return world.serves(app) ? visit(app.name) : 'it takes no writes';
}

async function checkExplained(world: World, app: App, outage: string): Promise<void> {
  for (const machine of world.members) {
    const { out } = await world.robonet('status', machine);
    const { problems } = await machine.api('status.checked');
    const isExplained = problems.some(
      (problem) => problem.severity !== 'notice' && JSON.stringify(problem).includes(app.name),
    );
    const text = `${app.name} does not serve (${outage}), and ${machine.name} says:\n${out}`;
    if (!isExplained) world.history.fail('outage-is-explained', text);
    if (!world.faults.hasDestroyed) world.history.fail('recovers-by-itself', text);
  }
}

export async function checkRecovery(
  world: World,
  owner: Owner,
  chores: readonly (() => Promise<unknown>)[] = [],
): Promise<void> {
  world.history.note('the faults have ended');
  const uncertain = world.apps.filter(({ wanted }) => wanted === 'unknown');
  if (chores.length + uncertain.length > 0) await sleep(RECONNECT_MS);
  for (const chore of chores) await chore();
  for (const app of uncertain) await owner.deploy(app);
  const apps = world.apps.filter(({ wanted }) => wanted === 'running');
  let outages: (string | null)[] = [];
  const allServe = async (): Promise<boolean> => {
    outages = await Promise.all(apps.map((app) => outageOf(world, app)));
    return outages.every((outage) => outage === null);
  };
  // A lease that is about to end must not count as a recovery.
  await world.until(async () => (await allServe()) && (await sleep(12_000).then(allServe)), RECOVERY_MS, 2_000);
  for (const [index, app] of apps.entries()) {
    const outage = outages[index];
    if (outage === null) await world.data.checkStated(app, app.holder!, app.lost);
    else await checkExplained(world, app, outage!);
  }
}
