/** Which mechanism this machine has for the strict sandbox. */
import { mkdirSync } from 'node:fs';
import type { GroupPlace } from '../group-places.ts';
import { PROTECT_PROC_VERSION } from '../systemd-run.ts';
import { confinementHere, hasProgram, systemdHasController } from '../this-machine.ts';
import type { StrictSandbox } from './strict-sandbox.ts';

export type Mechanism = { readonly hasMemoryController: boolean } & (
  | { readonly kind: 'systemd' }
  | { readonly kind: 'bubblewrap'; readonly places: readonly GroupPlace[] }
);

export interface MissingMechanism {
  readonly kind: 'none';
  readonly why: string;
  readonly next: string;
}

export function strictMechanism(here = confinementHere()): Mechanism | MissingMechanism {
  if (here.kind === 'none')
    return {
      ...here,
      next: here.next ?? 'Run the agent as root on a machine with systemd, or with bubblewrap and util-linux.',
    };
  if (here.kind === 'systemd' && here.version < PROTECT_PROC_VERSION)
    return {
      kind: 'none',
      why: `systemd ${String(here.version)} cannot hide other processes from a plugin`,
      next: `Upgrade to systemd ${String(PROTECT_PROC_VERSION)} or later, as in Debian 11.`,
    };
  if (here.kind !== 'systemd' && !hasProgram('bwrap'))
    return { kind: 'none', why: 'there is neither systemd nor bubblewrap', next: 'Run `apt install bubblewrap`.' };
  const has = (name: 'cpu' | 'memory' | 'pids'): boolean =>
    here.kind === 'systemd'
      ? systemdHasController(name)
      : here.places.some(({ controllers }) => controllers.includes(name));
  const missing = (['cpu', 'pids'] as const).filter((name) => !has(name));
  if (missing.length > 0)
    return {
      kind: 'none',
      why: `no control group can limit ${missing.join(' and ')}`,
      next: 'Mount /sys/fs/cgroup writable, with the cpu and pids controllers, and restart the agent.',
    };
  return here.kind === 'systemd'
    ? here
    : { kind: 'bubblewrap', places: here.places, hasMemoryController: has('memory') };
}

/** Opens the strict sandbox with this mechanism. The sandbox keeps its own files in `directory`. */
export async function openStrictSandbox(mechanism: Mechanism, directory: string): Promise<StrictSandbox> {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  if (mechanism.kind === 'systemd')
    return (await import('./systemd.ts')).openSystemd(mechanism.hasMemoryController, directory);
  return (await import('./bubblewrap.ts')).openBubblewrap(mechanism.places, mechanism.hasMemoryController, directory);
}
