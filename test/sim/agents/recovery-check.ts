/** The end of a run: once the faults have ended, every app serves at its name, by itself or by the advice of `status`, and the warnings end. */
import { type App, HEAD_FILE, writesMissingFrom } from './app.ts';
import { AdviceFollower, newestCopyOf } from './advice.ts';
import type { SimMachine } from './machine.ts';
import { outageOf, survivedBy } from './status-check.ts';
import { now, sleep } from './os/time.ts';
import type { Owner } from './owner.ts';
import type { World } from './world.ts';

const RECOVERY_MS = 180_000;
const RECONNECT_MS = 15_000;
const FAILOVER_MS = 90_000;
/** The owner leaves the mesh to itself for this long. */
const PATIENCE_MS = 50_000;
const WARNING_MS = 300_000;
/** They report what has really happened, or an open request, and stay until the owner acts. */
const LASTING_CODES =
  /^(?:SERVICE_STALLED|SERVICE_ADDRESS_CHANGED|STATE_LOST|BACKUP_FAILED|BACKUP_INCOMPLETE|RESTORE_INCOMPLETE|APPROVAL_WANTED)$/;

interface Warnings {
  readonly machine: SimMachine;
  readonly text: string;
}

async function checkExplained(world: World, app: App, outage: string, canReturn: boolean): Promise<void> {
  for (const machine of world.members) {
    const { out } = await world.robonet('status', machine);
    const { problems } = await machine.api('status.checked');
    const isExplained = problems.some(
      (problem) => problem.severity !== 'notice' && JSON.stringify(problem).includes(app.name),
    );
    const text = `${app.name} does not serve (${outage}), and ${machine.name} says:\n${out}`;
    if (!isExplained) world.history.fail('outage-is-explained', text);
    if (!world.faults.hasDestroyed) world.history.fail('recovers-by-itself', text);
    if (canReturn) world.history.fail('advice-recovers', text);
  }
}

/** A restore at the same time can hide a loss from the clients. The former holder's snapshot still shows it. */
function hasLostWrites(world: World, app: App): boolean {
  const kept = world.members
    .flatMap(({ disk }) => disk.stored(app.name))
    .filter(({ name }) => name.endsWith('-unreplicated'));
  const heads = kept.flatMap(({ volumes }) =>
    [...volumes.values()].map((files) => app.writes[Number(files.get(HEAD_FILE))]),
  );
  return app.lost.length > 0 || heads.some((head) => writesMissingFrom(head, app.head).length > 0);
}

/** The problems of the first node that has any, other than notices and losses that are real or that nobody can rule out. */
async function warnings(world: World): Promise<Warnings | undefined> {
  const isRealLoss = ({ code, service }): boolean =>
    code === 'VOLUME_CHANGES_LOST' &&
    (world.faults.hasDestroyed || world.apps.some((app) => app.name === service && hasLostWrites(world, app)));
  for (const machine of world.members) {
    const { problems = [] } = (await machine.api('status.checked')) ?? {};
    const standing = problems.filter((problem) => problem.severity !== 'notice' && !isRealLoss(problem));
    const lines = standing.map(({ code, text, next }) => `${code} on ${machine.name}: ${text}. ${next}`);
    if (lines.length > 0) return { machine, text: lines.join('\n') };
  }
  return undefined;
}

/** Destroys a machine. The apps that `status` says survive that must serve again by themselves. */
export async function checkSurvival(world: World, owner: Owner, machine: SimMachine): Promise<void> {
  const promised: App[] = [];
  for (const app of world.apps) if ((await survivedBy(app, machine)).includes(machine.name)) promised.push(app);
  const end = world.faults.begin([machine]);
  world.faults.hasDestroyed = true;
  owner.discard(machine);
  await sleep(RECONNECT_MS);
  end();
  for (const app of promised)
    if (!(await world.until(async () => (await outageOf(world, app)) === null, FAILOVER_MS, 2_000)))
      world.history.fail('no-false-ok', `${app.name} did not survive the failure of ${machine.name}`);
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
  const endedAt = now();
  const follower = new AdviceFollower(world);
  // A dismissed loss could no longer be compared with the truth.
  const needsOwner = ({ code }): boolean =>
    world.faults.hasDestroyed ? code !== 'VOLUME_CHANGES_LOST' : LASTING_CODES.test(code);
  const canReturn = (app: App): boolean =>
    !world.faults.hasDestroyed || owner.backups.has(app) || newestCopyOf(world, app) !== undefined;
  const hasRecovered = async (): Promise<boolean> => {
    // A lease that is about to end must not count as a recovery.
    if (await allServe()) return sleep(12_000).then(allServe);
    if (!world.faults.hasDestroyed || now() - endedAt < PATIENCE_MS) return false;
    await follower.step(needsOwner);
    return apps.every((app, index) => outages[index] === null || !canReturn(app));
  };
  await world.until(hasRecovered, world.faults.hasDestroyed ? 2 * RECOVERY_MS : RECOVERY_MS, 3_000);
  for (const [index, app] of apps.entries()) {
    const outage = outages[index];
    if (outage === null) await world.data.checkStated(app, app.holder!, app.lost);
    else await checkExplained(world, app, outage!, canReturn(app));
  }
  let standing: Warnings | undefined;
  const isQuiet = async (): Promise<boolean> => {
    standing = await warnings(world);
    if (standing !== undefined) await follower.step(needsOwner, standing.machine);
    return standing === undefined;
  };
  // A machine that a scenario has left off is a cause that has not ended.
  const isWhole = outages.every((outage) => outage === null) && world.members.every(({ isOn }) => isOn);
  const leftMs = world.faults.hasDestroyed ? WARNING_MS : WARNING_MS - (now() - endedAt);
  if (isWhole && !(await world.until(isQuiet, leftMs, 6_000))) world.history.fail('warnings-end', standing!.text);
  follower.checkCopies();
}
