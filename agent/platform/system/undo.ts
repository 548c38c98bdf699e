/**
 * The port that undoes a package update on a roboNet system image or Raspberry Pi OS
 * (docs/internals/system-updates.md).
 */
import { existsSync, readFileSync } from 'node:fs';
import { MINUTE, SECOND } from '#core/time/time.ts';
import type { MachineFolders, Port } from '../machine/machine.ts';
import { runAsRoot } from '../workloads/root-script.ts';
import { cardKind } from './card-kind.ts';
import { SYSTEM_LIMITS as LIMITS } from './limits.ts';
import { BOOT_HOOK, PROBE_SCRIPT, SYSTEM_SCRIPT } from './shell/scripts.ts';

const STATE_FILE = '/var/lib/robonet-system/state';
const STATES = [
  'none',
  'saved',
  'installing',
  'pending',
  'trial',
  'undoing',
  'undone',
  'interrupted',
  'stuck',
] as const;
export type UndoState = (typeof STATES)[number];

/**
 * How much of a package update can be undone. `bootable`: everything, provided that the new kernel starts. `programs`:
 * all but the kernel and the boot files.
 */
export type Protection = 'full' | 'bootable' | 'programs' | 'none';
const PROTECTIONS = { pc: 'full', pi: 'bootable', 'pi-os': 'programs', other: 'none' } as const;

export const SYSTEM_PARTS = ['address', 'router', 'dns', 'containers'] as const;
export type SystemPart = (typeof SYSTEM_PARTS)[number];

/**
 * Saves a copy of the system before a package update, and restores it on request. If the protection is `none`, only
 * `protection` and `state` may be called.
 */
export interface SystemUndo {
  protection(): Protection;
  state(): UndoState;
  /** The space that is missing for the copy and an update. Not positive if there is enough. */
  shortage(): Promise<{ readonly systemBytes: number; readonly bootBytes: number }>;
  /** Copies the system, without `dataPaths`. A boot is a trial only while the file `judge` exists. Returns the protection that it achieved. */
  save(judge: string, dataPaths: readonly string[]): Promise<Protection>;
  works(part: SystemPart): Promise<boolean>;
  /** Cancels the deadline for confirming the update. The next boot is still a trial. */
  postpone(): Promise<void>;
  keep(): Promise<void>;
  /** Makes the next boot restore the saved copy of the system. */
  undo(): Promise<void>;
}

/**
 * Escapes a path for use as an rsync pattern. rsync reads a backslash as an escape only in a pattern that has a
 * wildcard.
 */
const asPattern = (path: string): string => (/[*?[]/.test(path) ? path.replaceAll(/[*?[\\]/g, String.raw`\$&`) : path);

function linux(folders: MachineFolders): SystemUndo {
  const kind = cardKind(folders);
  const run = (...call: readonly string[]): Promise<string> =>
    runAsRoot({ script: SYSTEM_SCRIPT, words: ['', kind, ...call] });
  return {
    protection: () => PROTECTIONS[kind],
    state: () => {
      const word = kind !== 'other' && existsSync(STATE_FILE) ? readFileSync(STATE_FILE, 'utf8').trim() : '';
      return STATES.find((state) => state === word) ?? 'none';
    },
    shortage: async () => {
      const [systemBytes = 0, bootBytes = 0] = (await run('shortage')).split('\n').map((line) => Number(line) * 1024);
      return { systemBytes, bootBytes };
    },
    save: async (judge, dataPaths) => {
      const seconds = String(LIMITS.verdictMsMax / SECOND);
      const output = await run(
        'in_turn',
        'save',
        SYSTEM_SCRIPT,
        BOOT_HOOK,
        seconds,
        judge,
        ...dataPaths.map(asPattern),
      );
      return kind === 'pc' && !output.endsWith('kernel\n') ? 'bootable' : PROTECTIONS[kind];
    },
    works: (part) =>
      runAsRoot({ script: PROBE_SCRIPT, words: [part] }).then(
        () => true,
        () => false,
      ),
    postpone: async () => {
      await run('stop_deadline');
    },
    keep: async () => {
      await run('keep');
    },
    undo: async () => {
      await run('undo');
    },
  };
}

export const SYSTEM_UNDO: Port<SystemUndo> = {
  name: 'the copy of the system',
  deadlines: {
    shortage: 2 * MINUTE,
    save: LIMITS.stepMsMax,
    works: 5 * MINUTE,
    postpone: 5 * MINUTE,
    keep: 5 * MINUTE,
    undo: 5 * MINUTE,
  },
  linux,
};
