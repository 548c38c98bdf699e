/** The agent's side of shell/fence.sh, which describes the files. */
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { refusalOf } from '../sandbox/group-places.ts';
import { KeyedLock } from '../control/concurrency.ts';
import { outputOf } from '../sandbox/execution.ts';
import { invocationOf, listUnits, systemdRun, type TransientUnit } from '../sandbox/systemd-run.ts';
import { systemClock } from '../time/clock.ts';
import type { FenceDevices, Fences, Promiser } from './fence-calls.ts';
import { readProc } from './processes.ts';
import { FENCE } from './shell/scripts.ts';

const UNIT = 'robonet-fence.service';
const POLL_MS = 100;
const FILE_POLL_MS = 10;
const END_MS_MAX = 30_000;
const TICK_MS = 10;
/** A deadline that is later than any that an agent writes. */
const NEVER = '999999999999999999';

export class LinuxFences implements Fences {
  readonly #runDirectory: string;
  readonly #folder: string;
  /** Each service's deadline in 10 ms ticks, as in the lease table. A service without a lease has no entry. */
  readonly #deadlines: Map<string, number>;
  readonly #lock = new KeyedLock();
  #flush: NodeJS.Immediate | undefined;
  /** The last write of the table failed, as when /run is full. */
  #isTableStale = false;
  #starting: Promise<void> | undefined;

  constructor(runDirectory: string) {
    this.#runDirectory = runDirectory;
    this.#folder = join(runDirectory, 'fence');
    const rows = readProc(join(this.#folder, 'leases')).matchAll(/^(\S+) (\d+)$/gm);
    this.#deadlines = new Map(rows.map(([, service = '', ticks]) => [service, Number(ticks)]));
  }

  unitOf(service: string): string {
    return `robonet-fence-${service}.service`;
  }

  isStopping(service: string): boolean {
    return existsSync(`${this.#leaseOf(service)}.stopping`) && readProc(this.#markerOf(service)) === '';
  }

  isActive(service: string): Promise<boolean> {
    return isUnitActive(this.unitOf(service));
  }

  wasFrozenSince(service: string, sinceBootMs: number): boolean {
    const path = join(this.#folder, `${service}.frozen`);
    // It is empty while the fence writes it.
    return existsSync(path) && TICK_MS * Number(readProc(path) || NEVER) >= sinceBootMs;
  }

  setDeadline(service: string, sinceBootMs: number): void {
    const ticks = Math.floor(Math.min(sinceBootMs, Number.MAX_SAFE_INTEGER) / TICK_MS);
    const earlier = this.#deadlines.get(service) ?? 0;
    if ((this.#ownDeadline(service) ?? ticks) !== ticks) replaceFile(this.#leaseOf(service), String(ticks));
    if (ticks === earlier && !this.#isTableStale) return;
    if (ticks === 0 && existsSync(this.#markerOf(service))) writeFileSync(this.#markerOf(service), 'revoked');
    if (ticks === 0) this.#deadlines.delete(service);
    else this.#deadlines.set(service, ticks);
    if (ticks < earlier || this.#isTableStale) this.#writeTable();
    // The renewals of a round share one write. If that fails, the next call throws.
    else this.#flush ??= setImmediate(() => refusalOf(() => this.#writeTable()));
  }

  renewedUntil(service: string): number {
    const path = `${this.#leaseOf(service)}.renewed`;
    return existsSync(path) ? TICK_MS * Number(readProc(path)) : 0;
  }

  setPromisers(service: string, promisers: readonly Promiser[], leaseMs: number): void {
    const path = `${this.#leaseOf(service)}.standbys`;
    if (promisers.length === 0) return rmSync(path, { force: true });
    const lines = promisers.map(({ host, port, tokens }) => `${host}/${String(port)} ${tokens.flat().join(' ')}`);
    replaceFile(path, `${String(process.pid)} ${String(leaseMs / TICK_MS)}`, ...lines);
  }

  setDevices(service: string, { files, needsAll }: FenceDevices, leaseMs: number): void {
    const path = `${this.#leaseOf(service)}.devices`;
    if (files.length === 0) return rmSync(path, { force: true });
    replaceFile(path, `${needsAll ? 'all' : 'any'} ${String(leaseMs / TICK_MS)}`, ...files);
  }

  adopt(service: string, mount: string): Promise<void> {
    return this.#lock.run(service, () => this.#adopt(service, mount));
  }

  start(service: string, mount: string): Promise<void> {
    return this.#lock.run(service, async () => {
      const marker = this.#markerOf(service);
      const lease = this.#leaseOf(service);
      await this.#adopt(service, mount);
      await this.#startProcess(mount);
      if (existsSync(marker)) {
        if (readProc(marker) === '' && (await this.isActive(service))) return;
        await this.#end(service);
      }
      for (const path of [lease, `${lease}.stopping`]) rmSync(path, { force: true });
      await startUnit({
        name: this.unitOf(service),
        description: `roboNet fence of ${service}`,
        properties: [
          'Type=oneshot',
          'RemainAfterExit=yes',
          `BindsTo=${UNIT}`,
          `After=${UNIT}`,
          `ExecStop=/bin/touch ${lease}.stopping`,
        ],
        command: ['/bin/touch', marker],
      });
    });
  }

  revoke(service: string): Promise<void> {
    this.setDeadline(service, 0);
    return this.#lock.run(service, () => this.#end(service));
  }

  /**
   * Moves a service from the fence of an earlier release to the current one. The earlier fence process must stay,
   * because the service is bound to it, so it gets a deadline that never comes.
   */
  async #adopt(service: string, mount: string): Promise<void> {
    if (this.#ownDeadline(service) === undefined) return;
    if (!(await this.isActive(service))) return rmSync(this.#leaseOf(service), { force: true });
    await this.#startProcess(mount);
    const ticks = this.#ownDeadline(service) ?? 0;
    this.setDeadline(service, TICK_MS * ticks);
    this.#writeTable();
    writeFileSync(this.#markerOf(service), '', { flag: 'a' });
    if (ticks > 0) replaceFile(this.#leaseOf(service), NEVER);
  }

  async #end(service: string): Promise<void> {
    const marker = this.#markerOf(service);
    if (existsSync(marker)) writeFileSync(marker, 'revoked');
    if (existsSync(marker) && (await isUnitActive(UNIT))) {
      this.#wakeProcess();
      await awaitEnd(service, () => !existsSync(marker), FILE_POLL_MS);
    }
    for (const pattern of [
      this.unitOf(service),
      `robonet-service-${service}.service`,
      `robonet-container-${service}.*`,
    ])
      await awaitEnd(pattern, async () => (await listUnits(pattern)).length === 0);
    for (const path of [marker, this.#leaseOf(service), `${this.#leaseOf(service)}.stopping`])
      rmSync(path, { force: true });
  }

  /** Ends the fence's pause between two rounds. If that fails, the pause ends by itself. */
  #wakeProcess(): void {
    // Unlike opening a pipe only for writing, this never waits for a reader.
    refusalOf(() => writeFileSync(join(this.#folder, 'pipe'), '\n', { flag: 'r+' }));
  }

  #startProcess(mount: string): Promise<void> {
    const start = async (): Promise<void> => {
      if (await isUnitActive(UNIT)) return;
      const script = join(this.#folder, 'fence.sh');
      replaceFile(script, FENCE);
      await startUnit({
        name: UNIT,
        description: 'roboNet fence',
        properties: [
          'After=robonet.service dbus.service',
          `RequiresMountsFor=${mount}`,
          `ExecStopPost=/bin/bash ${script} end-all ${this.#runDirectory}`,
          'KillMode=mixed',
          'TimeoutStopSec=60s',
          'OOMScoreAdjust=-1000',
          'Slice=-.slice',
          'MemoryMin=8M',
          'CPUWeight=1000',
        ],
        command: ['/bin/bash', script, 'watch', this.#runDirectory],
      });
    };
    this.#writeTable();
    this.#starting ??= start().finally(() => {
      this.#starting = undefined;
    });
    return this.#starting;
  }

  #writeTable(): void {
    clearImmediate(this.#flush);
    this.#flush = undefined;
    this.#isTableStale = true;
    mkdirSync(this.#folder, { recursive: true });
    replaceFile(join(this.#folder, 'leases'), String(process.pid), ...[...this.#deadlines].map((row) => row.join(' ')));
    this.#isTableStale = false;
  }

  /**
   * Returns the deadline from a service's own fence file. Undefined if there is none, or it has been adopted.
   */
  #ownDeadline(service: string): number | undefined {
    const text = existsSync(this.#leaseOf(service)) ? readProc(this.#leaseOf(service)).trim() : NEVER;
    return text === NEVER ? undefined : Number(text);
  }

  #leaseOf(service: string): string {
    return join(this.#runDirectory, `${this.unitOf(service)}.lease`);
  }

  #markerOf(service: string): string {
    return join(this.#folder, `${service}.guarded`);
  }
}

function replaceFile(path: string, ...lines: readonly string[]): void {
  writeFileSync(`${path}.new`, `${lines.join('\n')}\n`, { mode: 0o600 });
  renameSync(`${path}.new`, path);
}

/** Whether a unit has not ended. One with an invocation has not, and that takes no process to find out. */
async function isUnitActive(unit: string): Promise<boolean> {
  return invocationOf(unit) !== '' || (await listUnits(unit)).length > 0;
}

async function startUnit(unit: Omit<TransientUnit, 'mode'>): Promise<void> {
  const { code, stderr } = await outputOf(systemdRun({ ...unit, mode: 'supervised' }));
  if (code !== 0) throw new Error(`the fence did not start: ${stderr.trim()}`);
}

async function awaitEnd(name: string, hasEnded: () => Promise<boolean> | boolean, pollMs = POLL_MS): Promise<void> {
  for (let polls = 0; !(await hasEnded()); polls += 1) {
    if (polls * pollMs >= END_MS_MAX) throw new Error(`${name} does not stop`);
    await systemClock.sleep(pollMs);
  }
}
