/** The colonize appliance as the command line sees it: its executable, service and log. */
import { execFile, spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import * as z from 'zod';
import { UNIT_NAME } from '#agent/platform/host/paths.ts';
import { hasSystemd } from '#agent/service/service.ts';
import { Fault } from '#core/errors/fault.ts';
import { MINUTE } from '#core/time/time.ts';
import { APPLIANCE_OPTIONS_PATH, APPLIANCE_UNIT_NAME, PACKAGED_APPLIANCE } from '#provisioner/watch/unit.ts';
import { type ApplianceFacts, OWN_UNIT_PATH } from './plan.ts';

/** Ignores the caller's PATH, because root runs this at every boot. */
const PLACES = [PACKAGED_APPLIANCE.executable, '/usr/local/bin/provision'];
const SERVICE_ENVIRONMENT = { HOME: '/root', PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin' };
const ANSWER_MS = 2 * MINUTE;
const REPORTS_SHOWN = 20;
const failureSchema = z.object({ error: z.object({ message: z.string(), next: z.string() }) });

/** The service's current state. */
export function applianceFacts(): ApplianceFacts {
  const ownUnit = textAt(OWN_UNIT_PATH);
  const isPackaged = existsSync(PACKAGED_APPLIANCE.unit);
  const holds = (question: string): boolean =>
    (isPackaged || ownUnit !== null) &&
    hasSystemd() &&
    spawnSync('systemctl', [question, APPLIANCE_UNIT_NAME], { timeout: ANSWER_MS }).status === 0;
  return {
    ownUnit,
    options: textAt(APPLIANCE_OPTIONS_PATH),
    isPackaged,
    isEnabled: holds('is-enabled'),
    isActive: holds('is-active'),
  };
}

/** Finds a `provision` executable for the service. Throws if there is none or the role would not survive a reboot. */
export function findProvision(): string {
  if (!hasSystemd())
    throw new Fault('RN-AGENT-042', 'the colonize role needs systemd, which this machine does not have', {
      next: "Start `provision --watch` from this machine's init system instead.",
    });
  if (spawnSync('systemctl', ['is-enabled', UNIT_NAME], { timeout: ANSWER_MS }).status !== 0)
    throw new Fault('RN-AGENT-042', 'the agent is not installed as a service, so it would not start after a reboot', {
      next: 'Run `sudo robonet agent install` first.',
    });
  const found = PLACES.find((path) => existsSync(path));
  if (found !== undefined) return found;
  throw new Fault('RN-AGENT-042', `provision was not found at ${PLACES.join(' or ')}`, {
    next: `Install the package robonet-provision, or: sudo install provision-linux-${process.arch} /usr/local/bin/provision`,
  });
}

/** Runs one scan that adopts nothing, in the service's folder and environment, so that the user sees errors directly. */
export async function tryOptions(executable: string, words: readonly string[], signal: AbortSignal): Promise<void> {
  const options = { cwd: '/', env: SERVICE_ENVIRONMENT, timeout: ANSWER_MS, signal };
  const said = await new Promise<string | null>((resolve) => {
    execFile(executable, ['--watch', '--once', '--dry-run', '--json', ...words], options, (error, stdout, stderr) => {
      resolve(error === null ? null : `${stdout}${stderr}`.trim() || error.message);
    }).stdin?.end();
  });
  signal.throwIfAborted();
  if (said === null) return;
  const line = said.split('\n').findLast((each) => /^\{.*\}$/.test(each));
  const failure = failureSchema.safeParse(JSON.parse(line ?? 'null')).data?.error;
  throw new Fault(
    'RN-AGENT-042',
    `provision --watch failed with these options: ${failure?.message ?? said}`,
    failure === undefined ? {} : { next: failure.next },
  );
}

/** The last lines of its journal. */
export function lastReports(): readonly string[] {
  const words = [
    '--quiet',
    '--no-hostname',
    '--output=short-iso',
    `--lines=${String(REPORTS_SHOWN)}`,
    `--unit=${APPLIANCE_UNIT_NAME}`,
  ];
  const { status, stdout } = spawnSync('journalctl', words, { encoding: 'utf8', timeout: ANSWER_MS });
  return status === 0 ? stdout.split('\n').filter((line) => line !== '') : [];
}

function textAt(path: string): string | null {
  return existsSync(path) ? readFileSync(path, 'utf8') : null;
}
