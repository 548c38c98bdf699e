/**
 * Selects this machine's sandbox: a transient service under systemd, otherwise a separate user, in a control group if possible. A machine with neither
 * refuses commands.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { type GroupPlace, groupPlaces } from './group-places.ts';
import { PATH, type Sandbox } from './sandbox.ts';
import { SYSTEMD_VERSION_MIN, systemdVersion } from './systemd-run.ts';

const CAP_SETUID = 1n << 7n;

/** The sandbox without systemd. It is opened once per process, because opening it kills leftover commands. */
let ownUserSandbox: Promise<Sandbox> | undefined;

/** The sandbox mechanism that this machine offers, or why it has none. */
export type Confinement =
  | { readonly kind: 'systemd'; readonly version: number; readonly hasMemoryController: boolean }
  | { readonly kind: 'own-user'; readonly places: readonly GroupPlace[] }
  | { readonly kind: 'none'; readonly why: string; readonly next?: string };

/** Detects the available sandbox without changing anything. */
export function confinementHere(): Confinement {
  const version = existsSync('/run/systemd/system') ? systemdVersion() : undefined;
  const hasBus = existsSync('/run/dbus/system_bus_socket');
  if (version !== undefined && version >= SYSTEMD_VERSION_MIN && hasBus)
    return { kind: 'systemd', version, hasMemoryController: systemdHasController('memory') };
  const missing = ['setpriv', 'prlimit'].filter((program) => !hasProgram(program));
  if (mayBecomeOthers() && missing.length === 0) return { kind: 'own-user', places: groupPlaces() };
  if (version !== undefined && version < SYSTEMD_VERSION_MIN)
    return {
      kind: 'none',
      why: `systemd ${String(version)} is too old`,
      next: `Upgrade to systemd ${String(SYSTEMD_VERSION_MIN)} or later, as in Debian 10.`,
    };
  if (version !== undefined)
    return {
      kind: 'none',
      why: 'systemd runs without D-Bus',
      next: 'Run `apt install dbus` and `systemctl start dbus` on that node.',
    };
  const why =
    missing.length === 0
      ? 'the agent is not root'
      : `${missing.join(' and ')} of util-linux ${missing.length === 1 ? 'is' : 'are'} missing`;
  return { kind: 'none', why: `there is no systemd, and ${why}` };
}

/** Opens this machine's sandbox. Throws if it has none. */
export async function openSandbox(runDirectory: string): Promise<Sandbox> {
  const here = confinementHere();
  // The remedy is part of the message, because a refusal reaches the submitting node without its next step.
  if (here.kind === 'none')
    throw new Fault(
      ERROR_CODE.sandboxUnavailable,
      `this node cannot sandbox commands: ${here.why}${here.next === undefined ? '' : `. ${here.next}`}`,
    );
  if (here.kind === 'systemd')
    return (await import('./systemd-sandbox.ts')).openSystemdSandbox(runDirectory, here.hasMemoryController);
  ownUserSandbox ??= openOwnUserSandbox(here.places);
  return ownUserSandbox;
}

async function openOwnUserSandbox(places: readonly GroupPlace[]): Promise<Sandbox> {
  const [{ cgroupSandbox }, { openUserSandbox }] = await Promise.all([
    import('./cgroup-sandbox.ts'),
    import('./user-sandbox.ts'),
  ]);
  return cgroupSandbox(await openUserSandbox(), places);
}

export function hasProgram(name: string): boolean {
  return PATH.split(':').some((folder) => existsSync(join(folder, name)));
}

/**
 * Whether a cgroup controller is available. systemd silently ignores a limit whose controller is missing, and Raspberry
 * Pi OS boots without `memory`.
 */
export function systemdHasController(name: 'cpu' | 'memory' | 'pids'): boolean {
  const unified = '/sys/fs/cgroup/cgroup.controllers';
  if (existsSync(unified)) return readFileSync(unified, 'utf8').trim().split(' ').includes(name);
  // In cgroup version 1, only units with a CPU limit appear in that hierarchy.
  const place = name === 'cpu' ? '' : '.*\\.(service|scope|slice)$';
  return new RegExp(`^\\d+:${name}(,\\w+)?:${place}`, 'm').test(readFileSync('/proc/self/cgroup', 'utf8'));
}

export function mayBecomeOthers(): boolean {
  const [, rights = '0'] = /^CapEff:\s+([0-9a-f]+)$/m.exec(readFileSync('/proc/self/status', 'utf8')) ?? [];
  return process.getuid?.() === 0 && (BigInt(`0x${rights}`) & CAP_SETUID) !== 0n;
}
