/**
 * Updates packages with apt. The update runs outside the agent, because it may replace the agent's own package; the restarted agent then reads the result here.
 */
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { withVariables } from '#agent/platform/sandbox/become.ts';
import { systemdRun } from '#agent/platform/sandbox/systemd-run.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import { hasPackageLists } from '#core/node/package-lists.ts';
import { SECOND } from '#core/time/time.ts';
import { ACTION_LIMITS as LIMITS } from './public/limits.ts';
import { lastLine, type Machine } from './machine.ts';
import { pause, type Performer } from './performer.ts';

const NAMES_SHOWN = 5;
const POLL_MS = SECOND / 2;
const START_MS_MAX = 30 * SECOND;
/** Takes the default answer to package prompts, and keeps configuration files that the owner changed. */
const APT = [
  '-q',
  '-y',
  '-o',
  'DPkg::Lock::Timeout=600',
  '-o',
  'Dpkg::Options::=--force-confdef',
  '-o',
  'Dpkg::Options::=--force-confold',
];
/** Without the error mode, apt exits with 0 when a source is unreachable. The log is parsed, so it must be in English. */
const SCRIPT = `export LC_ALL=C.UTF-8 LANGUAGE=; cd "$1" && shift && echo $$ >pid && { apt-get -q update -o APT::Update::Error-Mode=any && apt-get "$@"; } >log 2>&1 </dev/null; echo $? >code.new && mv code.new code`;
const SILENT = { DEBIAN_FRONTEND: 'noninteractive' };

function commandOf(packages: readonly string[]): readonly string[] {
  return packages.length === 0
    ? ['upgrade', '--with-new-pkgs']
    : ['install', '--only-upgrade', '--no-remove', '--', ...packages];
}

/** `folder` holds the progress files and is cleared at boot. */
export function updatePackages({ run, hasSystemd }: Machine, folder: string): Performer {
  const read = (name: string): string | null =>
    existsSync(join(folder, name)) ? readFileSync(join(folder, name), 'utf8').trim() : null;
  const follow = async (): Promise<string> => {
    const beganAt = systemClock.mono();
    for (;;) {
      const code = read('code');
      const log = read('log') ?? '';
      if (code === '0') return outcomeOf(log);
      if (code !== null)
        throw new Fault(
          'RN-ACT-003',
          `apt exited with code ${code}: ${log.split('\n').find((line) => line.startsWith('E:')) ?? lastLine(log)}`,
        );
      const pid = read('pid');
      const ageMs = systemClock.mono() - beganAt;
      // Reads the exit code again: the update may have finished between the two checks.
      if ((pid === null ? ageMs > START_MS_MAX : !existsSync(`/proc/${pid}`)) && read('code') === null)
        throw new Fault('RN-ACT-003', 'the package update was interrupted');
      if (ageMs > LIMITS.packagesMsMax) throw new Fault('RN-ACT-003', 'the updates are still being installed');
      await pause(POLL_MS);
    }
  };
  const aptGet = async (words: readonly string[]): Promise<string> =>
    (await run(['apt-get', ...words], LIMITS.lookMsMax)).text;
  return {
    look: async (packages) => {
      const { code, text } = await run(
        ['apt-get', '-s', '-o', 'Debug::NoLocking=1', ...commandOf(packages)],
        LIMITS.lookMsMax,
      );
      if (code === null) return { can: false, text: 'apt is not installed' };
      if (code !== 0) return { can: false, text: lastLine(text) };
      const count = text.split('\n').filter((line) => line.startsWith('Inst ')).length;
      if (count === 0 && !(await hasPackageLists(aptGet)))
        return { can: true, text: 'updates are unknown until the package lists are fetched' };
      return { can: true, text: `${String(count)} update${count === 1 ? '' : 's'} available` };
    },
    act: async (packages) => {
      rmSync(folder, { recursive: true, force: true });
      mkdirSync(folder, { mode: 0o700 });
      const work = ['/bin/sh', '-c', SCRIPT, 'sh', folder, ...APT, ...commandOf(packages)];
      const start = hasSystemd
        ? systemdRun({
            name: 'robonet-packages',
            description: 'updates of packages',
            mode: 'detached',
            variables: SILENT,
            command: work,
          })
        : ['/bin/sh', '-c', 'setsid "$@" >/dev/null 2>&1 </dev/null &', 'sh', ...withVariables(SILENT), ...work];
      const { code, text } = await run(start, START_MS_MAX);
      if (code !== 0) throw new Fault('RN-ACT-003', lastLine(text));
      return follow();
    },
    after: follow,
  };
}

function outcomeOf(log: string): string {
  const count = Number(/^(\d+) upgraded/m.exec(log)?.[1] ?? 0);
  const keptBack =
    /^The following packages have been kept back:\n((?: .*\n)+)/m.exec(log)?.[1]?.trim().split(/\s+/) ?? [];
  let words =
    count + keptBack.length === 0 ? 'nothing to update' : `${String(count)} package${count === 1 ? '' : 's'} updated`;
  if (keptBack.length > 0)
    words += `; ${keptBack.length} kept back: ${keptBack.slice(0, NAMES_SHOWN).join(', ')}${keptBack.length > NAMES_SHOWN ? ', …' : ''}`;
  return existsSync('/run/reboot-required') ? `${words}; a reboot is required` : words;
}
