/** The port to apt and dpkg. Each change first repairs an interrupted dpkg, and waits for the one before. */
import { hash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { hasPackageLists } from '#core/node/package-lists.ts';
import { MINUTE } from '#core/time/time.ts';
import type { MachineFolders, Port } from '../machine/machine.ts';
import { outputOf } from '../sandbox/execution.ts';
import { runAsRoot } from '../workloads/root-script.ts';
import { cardKind } from './card-kind.ts';
import { SYSTEM_LIMITS as LIMITS } from './limits.ts';
import { findOutdated, keptBackIn, type Outdated } from './outdated.ts';
import { SYSTEM_SCRIPT } from './shell/scripts.ts';
import { UpgradeJob } from './upgrade-job.ts';

export interface Download {
  /** The number of packages that the update replaces. */
  readonly count: number;
  /** The packages that are not updated, because that would remove another package. */
  readonly keptBack: readonly string[];
  /** An earlier installation could not be finished. */
  readonly isUnfinished: boolean;
  /** The address and suite of each source that could not be refreshed, and was left out. */
  readonly skippedSources: readonly string[];
  /** A hash of the names and versions of the packages that the update installs. */
  readonly digest: string;
}

/** Installs and updates packages with apt. In the update methods, an empty list of names means all packages. */
export interface Packages {
  hasApt(): boolean;
  /** Returns the given packages that are neither installed nor provided by an installed package. */
  missing(names: readonly string[]): Promise<string[]>;
  /**
   * Installs packages without removing any. With `asConfigured`, the system's settings decide about recommended
   * packages.
   */
  install(names: readonly string[], options?: { readonly asConfigured: boolean }): Promise<void>;
  repair(): Promise<void>;
  /** Counts the available updates according to the current package lists. Null if that cannot be determined. */
  countUpdates(names: readonly string[]): Promise<number | null>;
  outdated(): Promise<Outdated>;
  /** Refreshes the package lists and downloads the updates. Fails if no list can be refreshed. */
  download(names: readonly string[]): Promise<Download>;
  /**
   * Removes old kernels and installs the downloaded updates. Returns the packages that refused this machine and were
   * left out.
   * The installation outlives the agent: until the next `download` or boot, another call reports on the same run. On a
   * system that can undo updates, call `SystemUndo.save` first.
   */
  upgrade(names: readonly string[]): Promise<readonly string[]>;
  isUpgrading(): boolean;
  needsReboot(): boolean;
}

/**
 * Returns the apt-get arguments for an update. A plain upgrade would leave out a new kernel, which is a new package.
 */
const upgradeArguments = (names: readonly string[]): readonly string[] =>
  names.length === 0 ? ['upgrade', '--with-new-pkgs'] : ['install', '--only-upgrade', '--no-remove', '--', ...names];

/**
 * Hashes the names and new versions in apt's lists of new and upgraded packages, whose lines look like `lamp (1 => 2)`.
 */
function digestOf(log: string): string {
  const lists =
    log.match(/(?<=^The following (?:NEW packages will be installed|packages will be upgraded):\n)(?: .*\n)+/gm) ?? [];
  const packages = lists.flatMap((list) =>
    list
      .replaceAll(/[^\s(]+ => /g, '')
      .trim()
      .split(/\n */),
  );
  return hash('sha256', packages.sort().join('\n'));
}

function aptError(code: number | null, log: string): Error {
  const lines = log.trim().split('\n');
  const failed = /^dpkg: error processing package (\S+)/m.exec(log)?.[1];
  const complaint = lines.find((line) => line.startsWith('E:')) ?? lines.at(-1) ?? '';
  const cause = failed === undefined ? complaint : `${failed} could not be configured`;
  const text = `apt exited with code ${String(code)}: ${cause}`;
  const isOffline = /failure resolving|Could not (?:resolve|connect)|Unable to connect|is unreachable/.test(cause);
  return new Error(isOffline ? `it cannot reach its package server, and may have no internet (${text})` : text);
}

/**
 * Implements `Packages` with apt. `variables` are environment variables as NAME=VALUE; `APT_CONFIG` and similar ones
 * make apt work on another tree.
 */
export function aptPackages(folders: MachineFolders, variables: readonly string[] = []): Packages {
  const kind = cardKind(folders);
  const job = new UpgradeJob(join(folders.runDirectory, 'packages'));
  const environment = ['/usr/bin/env', 'LC_ALL=C.UTF-8', 'LANGUAGE=', ...variables];
  const script = [...environment, '/bin/sh', '-euc', SYSTEM_SCRIPT, 'sh', '', kind, 'in_turn'];
  const hasApt = (): boolean => existsSync('/usr/bin/apt-get');
  const query = async (...command: readonly string[]): Promise<string> => {
    if (!hasApt()) throw new Error('it has no apt');
    const { code, stdout, stderr } = await outputOf([...environment, ...command], MINUTE);
    if (code !== 0) throw aptError(code, stdout + stderr);
    return stdout;
  };
  const change = async (...call: readonly string[]): Promise<string> => {
    const words = [...script, 'on_card', ...call];
    const output = await runAsRoot({ script: String.raw`set +e; "$@" 2>&1; printf '\n%s' $?`, words });
    const end = output.lastIndexOf('\n');
    const code = Number(output.slice(end));
    if (code !== 0) throw aptError(code, output.slice(0, end));
    return output;
  };
  return {
    hasApt,
    missing: async (names) => {
      if (names.length === 0) return [];
      const listing = await query('dpkg-query', '-W', '-f', '${db:Status-Status} ${Package}, ${Provides}\\n');
      const entries = (listing.match(/(?<=^installed ).*/gm) ?? []).flatMap((line) => line.split(', '));
      const installed = new Set(entries.map((entry) => entry.split(' ')[0]));
      return names.filter((name) => !installed.has(name));
    },
    install: async (names, { asConfigured } = { asConfigured: false }) => {
      await change('install_packages', ...(asConfigured ? [] : ['--no-install-recommends']), '--', ...names);
    },
    repair: async () => {
      if (hasApt()) await change('repair');
    },
    countUpdates: async (names) => {
      // apt may refuse to plan before the repair.
      if (/^.[HUF]/m.test(await query('dpkg-query', '-W', '-f', '${db:Status-Abbrev}\\n'))) return null;
      const plan = await query('apt-get', '-s', '-o', 'Debug::NoLocking=1', ...upgradeArguments(names));
      const count = plan.match(/^Inst /gm)?.length ?? 0;
      return count > 0 || (await hasPackageLists((words) => query('apt-get', ...words))) ? count : null;
    },
    outdated: () => findOutdated(),
    download: async (names) => {
      const log = await change('download', '--verbose-versions', ...upgradeArguments(names));
      await job.forget();
      return {
        skippedSources: log.match(/(?<=^Skipped source: ).+/gm) ?? [],
        digest: digestOf(log),
        count: Number(/^(\d+) upgraded/m.exec(log)?.[1] ?? 0),
        keptBack: keptBackIn(log.replaceAll(/ \(.*\)$/gm, '')),
        isUnfinished: /^\d+ not fully installed/m.test(log),
      };
    },
    upgrade: async (names) => {
      const step = kind === 'other' ? 'upgrade' : 'guarded_upgrade';
      const { code, log } = await job.run([...script, step, ...upgradeArguments(names)]);
      if (code !== 0) throw aptError(code, log);
      return log.match(/(?<=^Refused package: ).+/gm) ?? [];
    },
    isUpgrading: () => job.isRunning(),
    needsReboot: () => existsSync('/run/reboot-required'),
  };
}

export const PACKAGES: Port<Packages> = {
  name: 'apt',
  deadlines: {
    missing: 2 * MINUTE,
    countUpdates: 4 * MINUTE,
    outdated: 4 * MINUTE,
    install: LIMITS.stepMsMax,
    repair: LIMITS.stepMsMax,
    download: LIMITS.stepMsMax,
    upgrade: LIMITS.stepMsMax,
  },
  linux: (folders) => aptPackages(folders),
};
