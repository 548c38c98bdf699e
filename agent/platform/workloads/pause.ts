/** Pauses services for a short time, with the freezer of the fence's script. */
import { once } from 'node:events';
import { SECOND } from '#core/time/time.ts';
import { systemClock } from '../time/clock.ts';
import { type RootUnit, startRootUnit } from './root-unit.ts';
import { FENCE } from './shell/scripts.ts';

export interface Pause {
  /** Resolves when the services run again. */
  readonly ended: Promise<void>;
  end(): void;
}

/** The monotonic time at which each service's last pause has ended. Infinity while it lasts. */
const pausedUntil = new Map<string, number>();

/** Whether the service was paused at any time in the last `ms`. A health check that failed meanwhile does not count. */
export function wasPausedWithin(service: string, ms: number): boolean {
  return (pausedUntil.get(service) ?? -Infinity) >= systemClock.mono() - ms;
}

/** Pauses the services' processes on this node. They resume by themselves after `msMax`, or when the agent ends. */
export async function pauseServices(runDirectory: string, services: readonly string[], msMax: number): Promise<Pause> {
  const variables = [`SERVICES=${services.join(' ')}`, `SECONDS_MAX=${msMax / SECOND}`];
  const start = (mode: string): Promise<RootUnit> =>
    startRootUnit(['/usr/bin/env', ...variables, '/bin/bash', '-c', FENCE, 'fence', mode, runDirectory]);
  const { child, ended: exited } = await start('suspend');
  for (const service of services) pausedUntil.set(service, Infinity);
  const ended = exited
    .then(async (error) => {
      // A script that was killed has not resumed them.
      if (error !== undefined) await (await start('resume')).ended;
    })
    .finally(() => {
      for (const service of services) pausedUntil.set(service, systemClock.mono());
    });
  // The exit code reports every failure.
  child.stdin?.on('error', () => undefined);
  const isPaused = await Promise.race([once(child.stdout, 'data').then(() => true), ended.then(() => false)]);
  if (!isPaused) throw (await exited) ?? new Error('its script has ended');
  return { ended, end: () => void child.stdin?.end() };
}
