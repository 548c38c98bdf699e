/** Which executable the service runs, and how this program is copied there. */
import { chmodSync, existsSync, lstatSync, mkdirSync, readFileSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { UNIT_PATH } from '#agent/platform/host/paths.ts';
import { selfCommand } from '#agent/platform/host/self-command.ts';
import { supervisorPid } from '#agent/service/supervisor-pid.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { replaceFile } from '#core/node/disk.ts';
import { executablePath, packagedExecutablePath, packagedUnitPath } from '#provisioner/target/paths.ts';
import { unitExecutable } from '#provisioner/plan/unit.ts';

/**
 * The path at which the executable is installed if the usual path is a symbolic link, which belongs to a package
 * manager such as npm.
 */
const ALTERNATIVE_PATH = '/usr/local/sbin/robonet';

/** The executable of the existing service, or else the place where a new one is installed. */
export function serviceExecutable(): string {
  const current = currentExecutable();
  if (current !== undefined) return current;
  if (existsSync(packagedUnitPath)) return packagedExecutablePath;
  return lstatSync(executablePath, { throwIfNoEntry: false })?.isSymbolicLink() === true
    ? ALTERNATIVE_PATH
    : executablePath;
}

/** Returns the command that the service runs. A program that runs from source cannot be copied, so it runs in place. */
export function serviceCommand(): readonly string[] {
  return buildIdentity.packaged ? [serviceExecutable()] : selfCommand();
}

/** Whether `path` holds this very program. */
export function isThisProgram(path: string): boolean {
  if (path === selfCommand()[0]) return true;
  return (
    statSync(path, { throwIfNoEntry: false })?.size === statSync(process.execPath).size &&
    readFileSync(path).equals(readFileSync(process.execPath))
  );
}

/** Copies this program to `path`, atomically and durably. */
export function copyThisProgram(path: string): void {
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
    replaceFile(path, readFileSync(process.execPath), 0o755);
    chmodSync(path, 0o755);
  } catch (error) {
    throw new Fault(ERROR_CODE.systemctlFailed, `${path} could not be written: ${messageOf(error)}`, {
      cause: error,
      next: `Check that ${dirname(path)} is writable and has 100 MB free.`,
    });
  }
}

function currentExecutable(): string | undefined {
  if (existsSync(UNIT_PATH)) {
    const path = unitExecutable(readFileSync(UNIT_PATH, 'utf8'));
    // The unit hides these folders from the service, so it cannot run from there.
    return path === undefined || /^\/(home|root|tmp)\//.test(path) ? undefined : path;
  }
  const pid = existsSync('/run/systemd/system') ? undefined : supervisorPid();
  const [program, verb] = pid === undefined ? [] : readFileSync(`/proc/${String(pid)}/cmdline`, 'utf8').split('\0');
  return verb === 'agent' && program?.startsWith('/') === true ? program : undefined;
}
