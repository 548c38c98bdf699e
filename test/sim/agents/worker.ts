/** A simulator process: it runs one job at a time, each in a new world. */
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Job, Outcome, Sizes } from './job.ts';
import { forgetFiles } from './os/files.ts';
import { refusedCalls } from './os/install.ts';
import { runningProcess } from './os/processes.ts';
import { now, runInVirtualTime, skippedMs } from './os/time.ts';
import { playPlan } from './plan.ts';
import { checkRemedyTests } from './remedy-tests.ts';
import { type Scenario, World } from './world.ts';
import { hasGlobalApp, playGlobalPlan } from './global-plan.ts';
import { playYear } from './year/year.ts';
import './quick-restic.ts';

async function runJob(job: Job, scenario: Scenario | undefined): Promise<Outcome> {
  const folder = mkdtempSync(join(process.argv[2]!, 'world-'));
  const world = new World(job.seed, folder, job.isVerbose === true);
  const { history } = world;
  const steps: number[] = [];
  const onCrash = (error): void => {
    if (runningProcess()?.isKilled !== true) history.fail('no-crash', error?.stack ?? String(error));
  };
  for (const event of ['unhandledRejection', 'uncaughtException']) process.removeAllListeners(event).on(event, onCrash);
  const playSeed = hasGlobalApp(job.seed) ? playGlobalPlan : playPlan;
  const sizes: Sizes[] = [];
  const play = (): Promise<void> => {
    if (job.days !== undefined) return playYear(world, job.seed, job.days, sizes);
    return scenario?.(world) ?? playSeed(world, job.steps, steps);
  };
  const playAndInspect = async (): Promise<void> => {
    const checkAtEnd = checkRemedyTests(world, job.scenario);
    await Promise.race([play().then(checkAtEnd), history.failed]);
    if (!history.hasFailed || job.isVerbose !== true) return;
    for (const line of ['status --verbose', ...world.apps.map(({ name }) => `volume show ${name}`)])
      await world.robonet(line);
  };
  await runInVirtualTime(world.main, playAndInspect, onCrash).catch((error) => history.fail('script', error.stack));
  for (const call of refusedCalls.splice(0)) history.fail('only-ports', call);
  const outcome = { job: { ...job, steps }, virtualMs: now() + skippedMs(), sizes, ...history.close() };
  world.close();
  forgetFiles();
  rmSync(folder, { recursive: true, force: true });
  return outcome;
}

export function serveJobs(groups: Record<string, Record<string, Scenario>>): void {
  const scenarios = new Map<string | undefined, Scenario>();
  for (const [group, named] of Object.entries(groups))
    for (const [name, scenario] of Object.entries(named)) scenarios.set(`${group}: ${name}`, scenario);
  process.on('disconnect', () => process.exit());
  process.on('message', (job: Job | 'scenarios') => {
    if (job === 'scenarios') return void process.send!([...scenarios.keys()]);
    runJob(job, scenarios.get(job.scenario)).then(
      (outcome) => process.send!(outcome),
      (error) => {
        console.error(error);
        process.exit(1);
      },
    );
  });
}
