/** The systemd units of a service with containers. */
import { Mutex } from 'async-mutex';
import { SECOND } from '#core/time/time.ts';
import { systemClock } from '../time/clock.ts';
import { containerUnit } from './container-arguments.ts';
import { mayBeLoaded, run } from './systemd-driver.ts';

/** The output of `systemctl show`. */
export type Unit = Readonly<Partial<Record<string, string>>>;

const UNIT_NOT_LOADED = 5;
const START_MS_MAX = 30 * SECOND;
const START_CHECK_MS = SECOND / 4;
const PROPERTIES = 'LoadState,SubState,Job,Description,MainPID,ExecMainPID,NRestarts,ActiveEnterTimestampMonotonic';

/**
 * Returns the name of the unit that starts a service's containers. The fence kills it by this name, which no container
 * can have.
 */
export const starterUnit = (service: string): string => containerUnit(service, '_start');

export const bindTo = (unit: string | undefined): readonly string[] =>
  unit === undefined ? [] : [`BindsTo=${unit}`, `After=${unit}`];

/**
 * Whether a unit has ended. It may still be loaded, because systemd keeps it while another unit is ordered after it.
 */
export function hasEnded({ LoadState, SubState, Job = '' }: Unit): boolean {
  return LoadState !== 'loaded' || ((SubState === 'dead' || SubState === 'failed') && Job === '');
}

/** Whether a service's unit is stopping. Its stop job waits until the containers have ended. */
export function isStopping({ SubState = '', Job = '' }: Unit): boolean {
  return (SubState === 'exited' && Job !== '') || /^(?:stop|final)/.test(SubState);
}

/** The last line that is neither a warning of Podman nor systemd's advice. */
export const launchErrorOf = (output: string): string =>
  output.split('\n').findLast((line) => !/^$|level=warning|^Job for|^See /.test(line)) ?? '';

/**
 * One query runs at a time. systemd runs its jobs only while it has no request to serve, so on a busy node the
 * overlapping polls of many services would delay the very stops and starts that they wait for.
 */
const queries = new Mutex();

export async function showUnits(names: readonly string[]): Promise<readonly Unit[]> {
  const shown = await queries.runExclusive(() => run(['systemctl', 'show', `--property=${PROPERTIES}`, ...names]));
  return shown
    .split('\n\n')
    .map((block) =>
      Object.fromEntries([...block.matchAll(/^(\w+)=(.*)$/gm)].map(([, key = '', value]) => [key, value])),
    );
}

/**
 * Waits a limited time for units to finish starting. A container whose start is interrupted would be removed, together
 * with its own files.
 */
export async function awaitStarts(names: readonly string[]): Promise<void> {
  const deadline = systemClock.mono() + START_MS_MAX;
  while (names.some(mayBeLoaded) && systemClock.mono() < deadline) {
    const units = await showUnits(names);
    if (!units.some(({ SubState }) => SubState === 'start')) return;
    await systemClock.sleep(START_CHECK_MS);
  }
}

export async function stopUnits(names: readonly string[]): Promise<void> {
  if (names.some(mayBeLoaded))
    await run(['systemctl', 'stop', ...names], { acceptedCode: UNIT_NOT_LOADED, timeoutMs: 0 });
}
