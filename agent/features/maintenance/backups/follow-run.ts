/** Starts a scheduled backup, and waits for its result. A result counts only if it was recorded after the start. */
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { SECOND } from '#core/time/time.ts';
import type { Destination, Failure } from './contract.ts';
import type { DrillResult } from './drill.ts';

type RunResult =
  | { readonly failure: Failure }
  | { readonly good: NonNullable<Destination['lastGood']>; readonly drills: readonly DrillResult[] };

interface Options {
  readonly drill: boolean;
  readonly progress?: (text: string) => void;
  /** Ends the wait, but not the run. */
  readonly signal?: AbortSignal;
}

const NO_RESULT: Failure = { cause: 'the run ended without a result', next: 'Run it again.' };

export async function followRun(
  api: ApiCaller,
  { host, path }: Pick<Destination, 'host' | 'path'>,
  { drill, progress, signal }: Options,
): Promise<RunResult> {
  const place = { node: host, path };
  const isRunning = async (): Promise<boolean> =>
    (await api.call('backups.run', { ...place, dryRun: true }, signal && { signal })).isRunning;
  const read = async (): Promise<Destination | undefined> =>
    (await api.call('backups.list', {})).find((each) => each.host === host && each.path === path);

  while (await isRunning()) {
    progress?.('Waiting for the run that is under way…');
    await systemClock.sleep(SECOND, { signal });
  }
  const before = await read();
  const drilledAt = new Map((await api.call('backups.apps', {})).map((app) => [app.name, app.drill?.at]));
  const newDrills = async (): Promise<DrillResult[]> =>
    (await api.call('backups.apps', {})).flatMap(({ name, drill: last }) =>
      last === null || last.at === drilledAt.get(name) ? [] : [{ name, ok: last.ok, text: last.text }],
    );

  await api.call('backups.run', { ...place, drill });
  for (let hasEnded = false; !hasEnded;) {
    const isDrilling = drill && (await read())?.lastGood?.at !== before?.lastGood?.at;
    progress?.(
      isDrilling ? `Starting each app from the backup: ${(await newDrills()).length} done…` : `Backing up to ${path}…`,
    );
    hasEnded = !(await isRunning());
    // After the end, this lets the last record reach the node that answers.
    await systemClock.sleep(SECOND, { signal });
  }

  const { lastGood: good = null, lastFailure: failure = null } = (await read()) ?? {};
  if (failure !== null && failure.at !== before?.lastFailure?.at) return { failure };
  if (good === null || good.at === before?.lastGood?.at) return { failure: NO_RESULT };
  const drills = await newDrills();
  const expected = drill ? await api.call('services.definitions', {}) : [];
  const missed = expected
    .filter(({ name, spec }) => spec.containers !== undefined && good.apps?.includes(name) === true)
    .filter(({ name }) => !drills.some((each) => each.name === name))
    .map(({ name }) => ({ name, ok: false, text: 'the drill ended before it had checked this app' }));
  return { good, drills: [...drills, ...missed] };
}
