/** The properties that the transient units of tasks and services share. */
import { chmodSync, existsSync, realpathSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import {
  deviceNodes,
  DYNAMIC_UIDS,
  findAccount,
  grantedGroups,
  loginVariables,
  passwdWith,
  SANDBOX_USER,
} from './accounts.ts';
import { memoryOf, type SandboxCommand } from './sandbox.ts';
import type { TransientUnit } from './systemd-run.ts';

export const ISOLATION = [
  'DynamicUser=yes',
  // From systemd 257 on, the default is a tmpfs that counts against the memory limit.
  'PrivateTmp=yes',
  'PrivateDevices=yes',
  // Any client of the system bus can read every unit's arguments and environment.
  'InaccessiblePaths=-/run/dbus',
  'ProtectProc=invisible',
  'ProtectKernelTunables=yes',
  'ProtectKernelModules=yes',
  'ProtectKernelLogs=yes',
  'ProtectControlGroups=yes',
  'ProtectClock=yes',
  'RestrictNamespaces=yes',
  'RestrictRealtime=yes',
  'LockPersonality=yes',
  'CapabilityBoundingSet=',
  'SystemCallArchitectures=native',
  'SystemCallFilter=@system-service',
  'SystemCallErrorNumber=EPERM',
];

interface Unit extends Pick<SandboxCommand, 'environment' | 'grant' | 'memoryBytes' | 'secrets'> {
  /** The sandbox user's home folder, and the file from `writePasswd` that names it. */
  readonly home: string;
  readonly passwdFile: string;
  /**
   * The environment file for the secrets, because any user can read a unit's own variables. It is written only if there
   * are secrets; the caller removes it.
   */
  readonly secretsFile: string;
  readonly hasMemoryController: boolean;
  readonly properties: readonly string[];
  /** Another path that leads to a granted folder. */
  readonly aliasOf?: (folder: string) => string;
}

/**
 * Returns the systemd properties and variables of a sandboxed unit. A command under a granted account keeps the
 * resource limits, but is not isolated.
 */
export function sandboxedUnit(unit: Unit): Pick<TransientUnit, 'properties' | 'variables'> {
  const { grant = {}, secrets = {}, home, aliasOf = String } = unit;
  const account = grant.user === undefined ? undefined : findAccount(grant.user);
  const properties = [
    ...(account === undefined ? isolation(unit) : [`User=${account.name}`, 'PrivateTmp=yes']),
    ...(grant.write ?? []).map((path) => `BindPaths=-"${aliasOf(path)}"`),
    ...grantedGroups(grant).map((gid) => `SupplementaryGroups=${String(gid)}`),
    `WorkingDirectory=${home}`,
    `MemoryMax=${String(memoryOf(unit))}`,
    ...(unit.hasMemoryController ? [] : [`LimitDATA=${String(memoryOf(unit))}`]),
    'MemorySwapMax=0',
    'LimitCORE=0',
    ...unit.properties,
  ];
  if (Object.keys(secrets).length > 0) {
    const lines = Object.entries(secrets).map(([name, value]) => `${name}="${value.replace(/["\\`$]/g, '\\$&')}"\n`);
    writeFileSync(unit.secretsFile, lines.join(''), { mode: 0o600 });
    properties.push(`EnvironmentFile=${unit.secretsFile}`);
  }
  return { properties, variables: { ...loginVariables(account ?? { name: SANDBOX_USER, home }), ...unit.environment } };
}

function isolation({ grant = {}, passwdFile, aliasOf = String }: Unit): readonly string[] {
  const { devices = [], write = [], workdir } = grant;
  const readOnly = workdir === undefined || write.some((path) => `${workdir}/`.startsWith(`${path}/`)) ? [] : [workdir];
  return [
    ...ISOLATION,
    // Only the tmpfs variant can hold the mount point of a granted folder.
    `ProtectHome=${write.length + readOnly.length === 0 ? 'yes' : 'tmpfs'}`,
    `BindReadOnlyPaths=-${passwdFile}:/etc/passwd`,
    ...readOnly.map((path) => `BindReadOnlyPaths=-"${aliasOf(path)}"`),
    ...devices.flatMap(deviceBindings),
    ...deviceNodes(grant).map((path) => `DeviceAllow=${path} rw`),
  ];
}

/**
 * Returns the systemd properties that expose a device. A colon separates the fields of `BindPaths`, so for a link with
 * a colon, its folder and its target are mounted instead.
 */
export function deviceBindings(path: string): readonly string[] {
  if (!path.includes(':')) return [`BindPaths=-${path}`];
  if (!existsSync(path)) return [];
  return [`BindReadOnlyPaths=-${dirname(path)}`, `BindPaths=-${realpathSync(path)}`];
}

/**
 * Writes a passwd file that names every uid that systemd may choose. Without libnss-systemd, a dynamic user has no
 * name.
 */
export function writePasswd(file: string, home: string): void {
  const uids = Array.from(
    { length: DYNAMIC_UIDS.last - DYNAMIC_UIDS.first + 1 },
    (_, index) => DYNAMIC_UIDS.first + index,
  );
  writeFileSync(`${file}.new`, passwdWith(uids, home));
  chmodSync(`${file}.new`, 0o644);
  renameSync(`${file}.new`, file);
}
