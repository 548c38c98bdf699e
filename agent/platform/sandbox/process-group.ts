/** A command that leads its own process group, and dies with the process that started it. */
import { systemClock } from '../time/clock.ts';
import { signalGroup } from './become.ts';
import type { Confined } from './sandbox.ts';

export function inProcessGroup(launch: Pick<Confined, 'argv' | 'cwd' | 'environment'>, graceMs: number): Confined {
  let leader: number | undefined;
  let killer: NodeJS.Timeout | undefined;
  return {
    ...launch,
    diesWithParent: true,
    started: (group) => {
      leader = group;
    },
    stop: (group) => {
      signalGroup(group, 'SIGTERM');
      killer ??= systemClock.after(graceMs, () => signalGroup(group, 'SIGKILL'));
    },
    cleanUp: () => {
      clearTimeout(killer);
      if (leader !== undefined) signalGroup(leader, 'SIGKILL');
    },
  };
}
