/** The provisioning node's systemd service as the command line sees it: its executable, state and log. */
import { execFile, spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import * as z from 'zod';
import { REPORTS_SHOWN } from '#agent/features/cluster/onboarding/public/limits.ts';
import { UNIT_NAME } from '#agent/platform/host/paths.ts';
import { hasSystemd } from '#agent/service/service.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { MINUTE } from '#core/time/time.ts';
import { APPLIANCE_OPTIONS_PATH, APPLIANCE_UNIT_NAME, PACKAGED_APPLIANCE } from '#provisioner/watch/unit.ts';
import { commandFor } from '#core/node/npm-package.ts';
import { type ApplianceFacts, OWN_UNIT_PATH } from './plan.ts';

/**
 * The paths at which `provision` is looked for. The caller's PATH is ignored, because root runs this program at every
 * boot.
 */
const PLACES = [PACKAGED_APPLIANCE.executable, '/usr/local/bin/provision'];
const SERVICE_ENVIRONMENT = { HOME: '/root', PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin' };
const ANSWER_MS = 2 * MINUTE;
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

/**
 * Returns the path of the `provision` that a local systemd service can run. Returns undefined if there is none, or if
 * the agent is not enabled at boot.
 */
export function findProvision(): string | undefined {
  const isInstalled =
    hasSystemd() && spawnSync('systemctl', ['is-enabled', UNIT_NAME], { timeout: ANSWER_MS }).status === 0;
  return isInstalled ? PLACES.find((path) => existsSync(path)) : undefined;
}

/** Writes the agents of this computer's `provision` into the folder. Without that program the folder stays empty. */
export function exportAgents(folder: string): void {
  const [executable, ...first] = commandFor('provision');
  spawnSync(executable, [...first, '--export-agents', folder], { timeout: ANSWER_MS });
}

/**
 * Checks options for `provision --watch` with one scan that changes nothing, and throws if it fails. By default it runs
 * in the service's environment, so that the user sees errors directly.
 */
export async function tryOptions(
  [executable = '', ...first]: readonly string[],
  words: readonly string[],
  signal: AbortSignal,
  env: NodeJS.ProcessEnv = SERVICE_ENVIRONMENT,
): Promise<void> {
  const options = { cwd: '/', env, timeout: ANSWER_MS, signal };
  const said = await new Promise<string | null>((resolve) => {
    execFile(
      executable,
      [...first, '--watch', '--once', '--dry-run', '--json', ...words],
      options,
      (error, stdout, stderr) => {
        resolve(error === null ? null : `${stdout}${stderr}`.trim() || error.message);
      },
    ).stdin?.end();
  });
  signal.throwIfAborted();
  if (said === null) return;
  const line = said.split('\n').findLast((each) => /^\{.*\}$/.test(each));
  const failure = failureSchema.safeParse(JSON.parse(line ?? 'null')).data?.error;
  throw new Fault(
    ERROR_CODE.colonizeRoleRefused,
    `provision --watch failed with these options: ${failure?.message ?? said}`,
    failure === undefined ? {} : { next: failure.next },
  );
}

/** Returns the last lines of the provisioning service's journal. */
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
