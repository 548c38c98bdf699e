/** A wall clock of an agent's own: the hosts of the LAN share one kernel, so libfaketime stands between. The monotonic clock is left alone. */
import { copyFile, mkdir, rename, writeFile } from 'node:fs/promises';
import { machine } from 'node:os';
import { type Millis, SECOND } from '#core/time/time.ts';
import type { Host } from '../lab/host/host.ts';
import { shell } from './plugins.ts';

const LIBRARY = '/srv/libfaketimeMT.so.1';
const OFFSET = '/srv/clock-offset';
/** The library looks at the offset again when more than so many whole seconds have passed. */
const CACHE_SECONDS = 0;
const INSTALLED_LIBRARY = `/usr/lib/${machine()}-linux-gnu/faketime/libfaketimeMT.so.1`;

const variables = (cacheSeconds: number): readonly string[] => [
  `LD_PRELOAD=${LIBRARY}`,
  `FAKETIME_TIMESTAMP_FILE=${OFFSET}`,
  `FAKETIME_CACHE_DURATION=${cacheSeconds}`,
  'FAKETIME_DONT_FAKE_MONOTONIC=1',
  'NO_FAKE_STAT=1',
];

/** An alteration for a host with systemd: its agent's wall clock follows {@link setClock}. */
export async function followOwnClock(root: string): Promise<void> {
  await copyFile(INSTALLED_LIBRARY, `${root}${LIBRARY}`);
  await writeFile(`${root}${OFFSET}`, '+0\n');
  await mkdir(`${root}/etc/systemd/system/robonet.service.d`);
  await writeFile(
    `${root}/etc/systemd/system/robonet.service.d/clock.conf`,
    `[Service]\nUnsetEnvironment=\nEnvironment=${variables(1).join(' ')}\n`,
  );
}

/** The agent starts again, with a clock that {@link setClock} sets. It ends with its host. */
export async function restartWithOwnClock(host: Host): Promise<void> {
  await host.check(['robonet', 'agent', 'stop']);
  await startWithOwnClock(host, 0);
}

/** Starts the agent with a wall clock that is `aheadMs` ahead of the real one. File times are left as they are. */
export async function startWithOwnClock(host: Host, aheadMs: Millis): Promise<void> {
  await copyFile(INSTALLED_LIBRARY, host.path(LIBRARY));
  await setClock(host, aheadMs);
  await host.check([
    'sh',
    '-c',
    'setsid -f env "$@" robonet agent </dev/null >>/var/lib/robonet/agent.log 2>&1',
    'start',
    ...variables(CACHE_SECONDS),
  ]);
}

/** Within a second the agent's wall clock is so far ahead of the real one. */
export async function setClock(host: Host, aheadMs: Millis): Promise<void> {
  await writeFile(host.path(`${OFFSET}.new`), `${aheadMs < 0 ? '' : '+'}${aheadMs / SECOND}\n`);
  await rename(host.path(`${OFFSET}.new`), host.path(OFFSET));
}

/** Runs a script whose commands have the clock of {@link followOwnClock}. */
export function shellWithOwnClock(host: Host, script: string): Promise<string> {
  return shell(host, `export ${variables(1).join(' ')}\n${script}`);
}
