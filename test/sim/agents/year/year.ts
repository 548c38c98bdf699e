/** A seed's household over many days, and the checks of what it keeps. */
import type { Rng } from '#core/random/random.ts';
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';
import type { Sizes } from '../job.ts';
import type { World } from '../world.ts';
import { dateOf, today } from './calendar.ts';
import { Household } from './household.ts';
import { checkLevel, COMPARED_DAYS, measure } from './sizes.ts';

const MEASURED_DAYS = [40, ...COMPARED_DAYS];
/** No incident lasts into these days before a measurement. */
const QUIET_DAYS = 2;
const INCIDENTS_PER_YEAR = 16;
const SETTLE_MS = 20 * SECOND;
/** These notices follow from an outage, and are meant to stay until the owner acts. */
const OWNER_STEPS = { MESH_BLACKOUT: 'alerts acknowledge blackout', SERVICES_UNEVEN: 'app spread' };

interface Setting {
  readonly world: World;
  readonly household: Household;
  readonly rng: Rng;
  /** At least 1. The incident ends on the day after these. */
  readonly daysMax: number;
}

const between = (rng: Rng, low: number, high: number): number => low + Math.floor(rng.next() * (high - low + 1));
const pick = <Item>(rng: Rng, items: readonly Item[]): Item => items[between(rng, 0, items.length - 1)]!;

function outage(
  { household, rng, daysMax }: Setting,
  machines: World['machines'],
  hasOldClock: boolean,
): Promise<void> {
  const days = between(rng, 1, Math.min(daysMax, 9));
  const clockWrongMs = hasOldClock ? between(rng, MINUTE, 3 * HOUR) : 0;
  return household.outage(machines, days, rng.next() < 0.5, clockWrongMs);
}

/** They come in this order, and then again. */
const INCIDENTS: readonly ((setting: Setting) => Promise<void>)[] = [
  ({ world, household, rng, daysMax }) =>
    household.failBackups(pick(rng, world.apps), between(rng, 1, Math.min(daysMax, 3)), between(rng, 2, 5)),
  (setting) => outage(setting, setting.world.machines, true),
  async ({ household, rng }) => {
    for (let count = between(rng, 1, 4); count > 0; count -= 1) await household.backUpByHand();
  },
  (setting) => outage(setting, [pick(setting.rng, setting.world.machines)], setting.rng.next() < 0.7),
];

async function checkStatus(world: World): Promise<void> {
  const { problems: standing } = await world.terminal()!.api('status.checked');
  for (const { code } of standing) if (code in OWNER_STEPS) await world.must(OWNER_STEPS[code]);
  let text = '';
  const isClean = async (): Promise<boolean> => {
    const reports = await Promise.all(world.machines.map((machine) => machine.api('status.checked')));
    const problems = reports.flatMap((report) => report.problems);
    text = [...new Set(problems.map((problem) => `${problem.code}: ${problem.text}`))].join('\n');
    return problems.length === 0;
  };
  if (!(await world.until(isClean, SETTLE_MS, 2 * SECOND)))
    return world.history.fail('status-ends-clean', `on ${dateOf(today())}:\n${text}`);
  await world.must('status');
}

/** Adds to `sizes` as it goes, so that a failed run shows them too. */
export async function playYear(world: World, seed: number, days: number, sizes: Sizes[]): Promise<void> {
  const rng = world.rng.fork('year');
  const household = await Household.setUp(world, seed % 2 === 0 ? 1 : 3);
  await world.must('status accept ALERT_RECEIVER_MISSING --yes');
  // A short run has each kind of incident too.
  const pauseDays = Math.min(365 / INCIDENTS_PER_YEAR, days / (4 * INCIDENTS.length));
  let incidentDay = between(rng, 1, pauseDays);
  let incidents = 0;
  let updates = 0;
  for (const end of [...MEASURED_DAYS.filter((day) => day < days), days]) {
    while (today() < end) {
      await household.nextDay();
      if (today() >= 7 * updates + 1) {
        await household.update(world.apps[updates % world.apps.length]!);
        updates = Math.ceil(today() / 7);
      }
      const daysMax = Math.min(end - QUIET_DAYS - 1 - today(), Math.ceil(pauseDays));
      if (today() < incidentDay || daysMax < 1) continue;
      await INCIDENTS[incidents % INCIDENTS.length]!({ world, household, rng, daysMax });
      incidents += 1;
      incidentDay = today() + between(rng, 1, 1.6 * pauseDays);
    }
    for (const machine of world.machines) sizes.push(await measure(world, machine));
    await checkStatus(world);
  }
  await household.generations.check();
  checkLevel(world, sizes);
  await household.generations.restoreOldest(household.owner, world.apps[0]!);
}
