/** The agent's side of listener.pl and start.pl in ../shell/sync-gate, which describe the files. */
import { existsSync, type FSWatcher, mkdirSync, readdirSync, rmSync, watch, writeFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { trySystemCall } from '#core/node/try-system-call.ts';
import { SECOND } from '#core/time/time.ts';
import { outputOf } from '../../sandbox/execution.ts';
import { invocationOf } from '../../sandbox/systemd-run.ts';
import { systemClock } from '../../time/clock.ts';
import { ServiceFolder } from '../container-folder.ts';
import { containerUnit } from '../container-arguments.ts';
import { readProc } from '../processes.ts';
import { TRANSIENT_UNITS, unitOf } from '../systemd-driver.ts';
import { type Gap, GAP_CAUSES, type GateState, type SyncGates } from './calls.ts';
import { findFileBeside, keptContainersOf, lastingGapOf, removeKeptContainers } from './ungated-data.ts';
import { gateContainers, ungateContainers } from '../container-gate.ts';
import { EXEMPT, GateSetup, hasPerl } from '../sync-gate-setup.ts';

const RECONNECT_MS = { first: 100, max: 10 * SECOND };

class Tally {
  syncs = 0;
  /** The newest ticket that the listener has reported as waiting, or 0. */
  waiting = 0;
  released = 0;
}

export class LinuxSyncGates implements SyncGates {
  readonly #runDirectory: string;
  readonly #setup: GateSetup;
  readonly #tallies = new Map<string, Tally>();
  readonly #watchers = new Map<string, FSWatcher>();
  readonly #listeners = new Set<(service: string) => void>();
  /** Defined from the first `attach` on. It is replaced when it closes. */
  #socket: Socket | undefined;
  #reconnectMs = RECONNECT_MS.first;

  constructor(runDirectory: string) {
    this.#runDirectory = runDirectory;
    this.#setup = new GateSetup(runDirectory);
  }

  async attach(service: string): Promise<void> {
    if (!hasPerl()) return;
    rmSync(join(this.#createFolder(service), EXEMPT), { force: true });
    await this.#setup.startListener();
    await gateContainers(this.#setup, service, this.#containersOf(service));
    this.#socket ??= this.#connect();
    if (!this.#watchers.has(service)) this.#watchGaps(service);
    if (this.state(service).waiting !== undefined) this.#notify(service);
  }

  exempt(service: string): void {
    if (!this.#setup.isAttached(service)) return;
    writeFileSync(join(this.#setup.folder, service, EXEMPT), '');
    ungateContainers(this.#containersOf(service));
  }

  hold(service: string): void {
    if (!existsSync(this.#heldFile(service))) writeFileSync(join(this.#createFolder(service), 'held'), '');
  }

  open(service: string): void {
    if (!existsSync(this.#heldFile(service))) return;
    rmSync(this.#heldFile(service), { force: true });
    // The listener would notice within a second.
    this.#send(service, 0);
  }

  release(service: string, ticket: number): void {
    const tally = this.#tallyOf(service);
    tally.released = Math.max(tally.released, ticket);
    this.#send(service, ticket);
  }

  state(service: string): GateState {
    const folder = join(this.#setup.folder, service);
    const files = existsSync(folder) ? readdirSync(folder) : [];
    const isHolding = files.includes('held');
    const { syncs, waiting, released } = this.#tallyOf(service);
    const gapOf = (): Gap | undefined =>
      hasPerl() ? (lastingGapOf(service) ?? this.#gapOf(service, files)) : { cause: 'unsupported' };
    return {
      isHolding,
      waiting: isHolding && waiting > released ? waiting : undefined,
      syncs,
      // Finding a gap reads several files for each container, and most callers do not need it.
      get gap() {
        return gapOf();
      },
    };
  }

  async isStopping(service: string): Promise<boolean> {
    const units = [unitOf(service), containerUnit(service, '*')];
    const { stdout } = await outputOf(['systemctl', 'list-units', '--no-legend', '--state=deactivating', ...units]);
    return stdout.trim() !== '';
  }

  readonly findFileBeside = findFileBeside;
  readonly keptContainers = keptContainersOf;
  readonly removeKeptContainers = removeKeptContainers;

  onChange(listener: (service: string) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Without a watch, as at the limit of inotify, the caller's next `state` finds a gap. */
  #watchGaps(service: string): void {
    const folder = join(this.#setup.folder, service);
    const onChange = (_event: string, name: string | null): void => {
      if (name !== 'held') this.#notify(service);
    };
    const watcher = trySystemCall(() => watch(folder, { persistent: false }, onChange));
    if (watcher === undefined) return;
    watcher.on('error', () => this.#watchers.delete(service));
    this.#watchers.set(service, watcher);
  }

  #gapOf(service: string, files: readonly string[]): Gap | undefined {
    const started = new Set<string>();
    for (const [kind, verdict, subject = '', run] of files.map((name) => name.split(' '))) {
      const cause = GAP_CAUSES.find((each) => each === verdict);
      if (kind === 'gap' && cause !== undefined) return { cause, container: subject || undefined };
      if (kind !== 'start' || invocationOf(subject) !== run) continue;
      if (cause !== undefined) return { cause, container: /\.([^_].*)\.service$/.exec(subject)?.[1] };
      started.add(subject);
    }
    return this.#findStartWithoutVerdict(service, started);
  }

  /** A unit that has no verdict yet will get one before its program runs, unless it lacks the script. */
  #findStartWithoutVerdict(service: string, started: ReadonlySet<string>): Gap | undefined {
    const cause = 'started-ungated';
    const folder = this.#containersOf(service);
    if (!folder.exists) {
      const unit = unitOf(service);
      if (started.has(unit)) return undefined;
      const definition = readProc(join(TRANSIENT_UNITS, unit));
      return definition === '' || definition.includes(this.#setup.startScript) ? undefined : { cause };
    }
    const ungated = folder.readPlan().containers.find(({ name }) => {
      const unit = containerUnit(service, name);
      if (started.has(unit)) return false;
      const pid = folder.read(`${name}.pid`) ?? '';
      return pid !== '' && readProc(`/proc/${pid}/cgroup`).includes(unit);
    });
    return ungated && { cause, container: ungated.name };
  }

  #connect(): Socket {
    const socket = connect(join(this.#setup.folder, 'agent.sock')).unref();
    createInterface(socket)
      .on('line', (line) => this.#onReport(line))
      .on('error', () => socket.destroy());
    socket.on('connect', () => {
      this.#reconnectMs = RECONNECT_MS.first;
      // The last release may have been lost with the earlier connection.
      for (const [service, { released }] of this.#tallies) this.#send(service, released);
    });
    socket.on('close', () => {
      // The listener reports again what waits.
      for (const tally of this.#tallies.values()) tally.waiting = 0;
      systemClock.after(this.#reconnectMs, () => void this.#reconnect()).unref();
      this.#reconnectMs = Math.min(2 * this.#reconnectMs, RECONNECT_MS.max);
    });
    return socket;
  }

  async #reconnect(): Promise<void> {
    await this.#setup.startListener().catch(() => false);
    this.#socket = this.#connect();
  }

  #onReport(line: string): void {
    const [service = '', newSyncs, ticket] = line.split(' ');
    const tally = this.#tallyOf(service);
    const hasNewCall = Number(ticket) > tally.waiting;
    tally.syncs += Number(newSyncs);
    tally.waiting = Number(ticket);
    if (hasNewCall) this.#notify(service);
  }

  #send(service: string, ticket: number): void {
    if (this.#socket?.writable === true) this.#socket.write(`${service} ${String(ticket)}\n`);
  }

  #notify(service: string): void {
    for (const listener of this.#listeners) listener(service);
  }

  #tallyOf(service: string): Tally {
    const tally = this.#tallies.get(service) ?? new Tally();
    this.#tallies.set(service, tally);
    return tally;
  }

  #createFolder(service: string): string {
    const folder = join(this.#setup.folder, service);
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    return folder;
  }

  #heldFile(service: string): string {
    return join(this.#setup.folder, service, 'held');
  }

  #containersOf(service: string): ServiceFolder {
    return new ServiceFolder(join(this.#runDirectory, 'containers', service));
  }
}
