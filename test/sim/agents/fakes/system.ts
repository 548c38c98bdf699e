/** apt, the copy of the system, reboots and the watchdog. The system is the list of the updates that it has installed. */
import { PACKAGES, type Packages } from '#agent/platform/system/packages.ts';
import { POWER, type Power } from '#agent/platform/system/power.ts';
import { SYSTEM_LIMITS } from '#agent/platform/system/limits.ts';
import { type Protection, SYSTEM_UNDO, type SystemUndo, type UndoState } from '#agent/platform/system/undo.ts';
import { type RestartCause, WATCHDOG, type Watchdog } from '#agent/platform/system/watchdog.ts';
import { type Host, Process } from '../os/processes.ts';
import { now, sleep } from '../os/time.ts';
import type { FakeHost } from './host.ts';

type SimMachine = FakeHost & Host & { powerOn(): void; powerCut(): void; shutDown(): Promise<void> };

const BOOT_MS = 8_000;
const INSTALL_MS = 6_000;

export interface Update {
  readonly name: string;
  /** `network` and `apps` take effect through a scenario's own faults, which ask `isBroken`. */
  readonly breaks?: 'dpkg' | 'kernel' | 'agent' | 'network' | 'address' | 'containers' | 'apps';
  /** What it breaks then shows only after the reboot. */
  readonly needsReboot?: boolean;
}

export class FakeSystem {
  /** With any but `none`, the machine is a card. */
  protection: Protection = 'none';
  repository: readonly Update[] = [];
  installed: readonly Update[] = [];
  failingSources: readonly string[] = [];
  missingBytes = 0;
  state: UndoState = 'none';
  boots = 0;
  /** dpkg is running, or was interrupted. */
  isHalfInstalled = false;
  readonly #machine: SimMachine;
  readonly #firmware: Process;
  #copy: readonly Update[] = [];
  #booted: readonly Update[] = [];
  #job: 'none' | 'running' | 'done' | 'failed' = 'none';
  #stopDeadline = (): void => undefined;
  #hasWatchdog = false;
  /** How this boot will have ended, and how the previous one did. */
  #end: RestartCause | undefined;
  #previousEnd: RestartCause | undefined;

  constructor(machine: SimMachine, rng) {
    this.#machine = machine;
    this.#firmware = new Process(machine, rng, 0);
  }

  isBroken(part: Update['breaks']): boolean {
    return this.installed.some((each) => each.breaks === part && (!each.needsReboot || this.#booted.includes(each)));
  }

  /** As `at_boot` does. Returns whether the agent can start. */
  boot(): boolean {
    this.boots += 1;
    this.#job = 'none';
    this.#previousEnd = this.#end;
    this.#end = 'unknown';
    if (this.state === 'pending') {
      this.state = 'trial';
      this.#startDeadline();
    } else if (['installing', 'trial', 'undoing'].includes(this.state)) {
      this.installed = this.#copy;
      this.isHalfInstalled = false;
      this.state = this.state === 'installing' ? 'interrupted' : 'undone';
    }
    this.#booted = this.installed;
    if (this.isBroken('kernel') && this.protection === 'full') this.#machine.after(10_000, () => this.#reset());
    return !this.isBroken('kernel') && !this.isBroken('agent');
  }

  hang(): void {
    this.#end = 'watchdog';
    this.#machine.powerCut();
    if (this.#hasWatchdog) this.#reset(SYSTEM_LIMITS.watchdogMs);
  }

  /** Undefined for a port that is not one of these. */
  open(port): object | undefined {
    if (port === PACKAGES) return this.#packages();
    if (port === SYSTEM_UNDO) return this.#undo();
    if (port === POWER) return this.#power();
    return port === WATCHDOG ? this.#watchdog() : undefined;
  }

  #reset(delayMs = BOOT_MS): void {
    void this.#firmware.run(async () => {
      this.#machine.powerCut();
      await sleep(delayMs);
      this.#machine.powerOn();
    });
  }

  #startDeadline(): void {
    this.#stopDeadline = this.#machine.after(SYSTEM_LIMITS.verdictMsMax, () => this.#reset());
  }

  #updates(names: readonly string[]): Update[] {
    const isWanted = ({ name }) => names.length === 0 || names.includes(name);
    return this.repository.filter((each) => isWanted(each) && !this.installed.includes(each));
  }

  #startJob(names: readonly string[]): void {
    const isCard = this.protection !== 'none';
    if (isCard && !['saved', 'pending'].includes(this.state)) throw new Error('the copy of the system is missing');
    if (isCard) this.state = 'installing';
    this.#job = 'running';
    this.isHalfInstalled = true;
    this.#machine.after(INSTALL_MS, () => {
      this.installed = [...this.installed, ...this.#updates(names)];
      this.isHalfInstalled = this.isBroken('dpkg');
      this.#job = this.isHalfInstalled ? 'failed' : 'done';
      if (isCard && this.#job === 'done') this.state = 'pending';
      if (isCard) this.#startDeadline();
    });
  }

  #packages(): Packages {
    const query = (name, effect) => this.#machine.call(`packages.${name}`, 100, effect);
    const change = (name, effect) =>
      this.#machine.call(`packages.${name}`, 1_000, () => {
        this.isHalfInstalled = this.isBroken('dpkg');
        return effect();
      });
    const missing = (names) => names.filter((name) => !this.installed.some((each) => each.name === name));
    const awaitJob = async () => {
      while (this.#job === 'running') await sleep(250);
    };
    return {
      hasApt: () => true,
      missing: async (names) => (names.length === 0 ? [] : query('missing', () => missing(names))),
      install: (names) =>
        change('install', () => {
          this.installed = [...this.installed, ...missing(names).map((name) => ({ name }))];
        }),
      repair: () => change('repair', () => undefined),
      countUpdates: (names) => query('countUpdates', () => this.#updates(names).length),
      outdated: () =>
        query('outdated', () => {
          const count = this.#updates([]).length;
          return count > 0 ? { kind: 'some', count, securityCount: 0 } : { kind: 'none', refreshedAt: Date.now() };
        }),
      download: async (names) => {
        await awaitJob();
        return change('download', () => {
          this.#job = 'none';
          const updates = this.#updates(names);
          return {
            count: updates.length,
            keptBack: [],
            isUnfinished: this.isHalfInstalled,
            skippedSources: this.failingSources,
            digest: updates.map(({ name }) => name).join(),
          };
        });
      },
      upgrade: async (names) => {
        await query('upgrade', () => this.#job === 'none' && this.#startJob(names));
        await awaitJob();
        if (this.#job === 'failed') throw new Error('apt exited with code 100');
        return [];
      },
      isUpgrading: () => this.#job === 'running',
      needsReboot: () => this.installed.some((each) => each.needsReboot && !this.#booted.includes(each)),
    };
  }

  #undo(): SystemUndo {
    const call = (name, effect) => this.#machine.call(`undo.${name}`, 100, effect);
    return {
      protection: () => this.protection,
      state: () => this.state,
      shortage: () => call('shortage', () => ({ systemBytes: this.missingBytes, bootBytes: 0 })),
      save: () =>
        call('save', () => {
          if (this.state !== 'pending') {
            this.#copy = this.installed;
            this.state = 'saved';
          }
          return this.protection;
        }),
      works: (part) => call('works', () => !this.isBroken(part)),
      postpone: () => call('postpone', () => this.#stopDeadline()),
      keep: () =>
        call('keep', () => {
          this.state = 'none';
          this.#stopDeadline();
        }),
      undo: () =>
        call('undo', () => {
          this.state = 'undoing';
        }),
    };
  }

  #power(): Power {
    const shutDown = async (action) => {
      await sleep(100);
      this.#end = undefined;
      await (action === 'reboot' ? this.#machine.shutDownToReboot() : this.#machine.shutDown());
      if (action === 'reboot') this.#reset();
    };
    return {
      bootId: () => String(this.boots),
      uptimeMs: () => now() - this.#machine.bootedAt,
      missingProgram: async () => undefined,
      request: (action) =>
        this.#machine.call('power.request', 20, () => void this.#firmware.run(() => shutDown(action))),
    };
  }

  #watchdog(): Watchdog {
    return {
      isManaged: () => this.protection !== 'none',
      enable: () =>
        this.#machine.call('watchdog.enable', 100, () => {
          const cause = this.#hasWatchdog ? this.#previousEnd : undefined;
          this.#hasWatchdog = true;
          return cause;
        }),
      ensureRestartDriver: () => Promise.resolve(),
    };
  }
}
