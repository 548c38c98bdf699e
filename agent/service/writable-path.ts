/** The agent's unit makes the whole file system read-only. A drop-in exempts a disk that the owner has chosen. */
import { createHash } from 'node:crypto';
import { existsSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { UNIT_PATH } from '#agent/platform/host/paths.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { systemctl } from './plan.ts';
import { hasSystemd, isServiceRunning, perform, requireRoot, restartService } from './service.ts';

/**
 * Lets the agent write to the disk that holds this folder, from its next start; `restarts` makes that now. Needs root unless it was done
 * before. Does nothing where systemd does not run the agent.
 */
export async function allowAgentWrites(folder: string, restarts: boolean, note: (text: string) => void): Promise<void> {
  if (!hasSystemd() || !(await isServiceRunning())) return;
  const mountPoint = mountPointOf(realpathSync(folder));
  if (/[\p{Cc}"\\]/u.test(mountPoint))
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      'the path of the disk has a quote, a backslash or a control character',
    );
  const { path, text } = dropInFor(mountPoint);
  if (!existsSync(path)) {
    requireRoot();
    await perform(
      [{ kind: 'make-directory', path: dirname(path) }, { kind: 'write-unit', path, text }, systemctl('daemon-reload')],
      () => undefined,
    );
  }
  if (!restarts) return;
  note(`restarting the agent, so that it may write to ${mountPoint}`);
  await restartService();
}

export function dropInFor(mountPoint: string): { readonly path: string; readonly text: string } {
  return {
    path: join(`${UNIT_PATH}.d`, `disk-${createHash('sha256').update(mountPoint).digest('hex').slice(0, 8)}.conf`),
    text: `# Written by robonet for a data disk. The agent also starts without the disk.\n[Service]\nReadWritePaths="-${mountPoint.replaceAll('%', '%%')}"\n`,
  };
}

/**
 * Returns the mount point of the disk that holds a path. Exempting a folder below it would add a mount, which would
 * keep the disk in use after it is unmounted.
 */
function mountPointOf(path: string): string {
  const parent = dirname(path);
  return parent === '/' || statSync(parent).dev !== statSync(path).dev ? path : mountPointOf(parent);
}
