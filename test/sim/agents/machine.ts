/** One simulated Raspberry Pi: its boots, its fake ports, and the real agent on them. */
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { features } from '#agent/features.ts';
import { FOLDER_MOUNTS } from '#agent/features/deploy/volumes/folders/port.ts';
import { POOL_COPY } from '#agent/features/deploy/volumes/disk/pool-copy.ts';
import { EXECUTABLE } from '#agent/features/maintenance/update/install/executable.ts';
import { STICK } from '#agent/features/cluster/onboarding/installer/port.ts';
import { BOARD } from '#agent/features/maintenance/board/port.ts';
import { DIAGNOSTICS } from '#agent/features/maintenance/support/port.ts';
import { DISKS } from '#agent/features/maintenance/disks/port.ts';
import { volumeDisk } from '#agent/features/deploy/volumes/disk/port.ts';
import { BACKUP_DISK } from '#agent/features/maintenance/backups/target/backup-disk.ts';
import { settingsSchema } from '#agent/platform/config/settings.ts';
import { createMachine, type Port } from '#agent/platform/machine/machine.ts';
import { INTERIM_PROXY } from '#agent/features/deploy/ingress/interim-proxy.ts';
import { listenersPort } from '#agent/platform/workloads/ports.ts';
import { type Agent, startAgent } from '#agent/runtime/runtime.ts';
import type { Rng } from '#core/random/random.ts';
import { createMeshNode } from '#mesh/driver/create-mesh-node.ts';
import { stageBoard, stageFacts } from '#test/kit/stage-facts.ts';
import { RESTIC, type Restic } from '#agent/features/maintenance/backups/restic/port.ts';
import { fakeRestic } from './fakes/restic.ts';
import { fakeBackupDisk } from './fakes/backup-disk.ts';
import { NETWORK } from '#agent/features/maintenance/network/port.ts';
import { LOCKS } from '#agent/features/cluster/holds/port.ts';
import { SYSTEM_TIME } from '#agent/features/maintenance/time/port.ts';
import { FakeNetwork } from './fakes/network.ts';
import { FakeLocks } from './fakes/locks.ts';
import { FakeTime } from './fakes/time.ts';
import { FakeDisks } from './fakes/disks.ts';
import type { FakeHost, VolumeFiles } from './fakes/host.ts';
import { FakeSystem } from './fakes/system.ts';
import { simulateWorkers } from './fakes/workers.ts';
import { FakeVolumeDisk } from './fakes/volume-disk.ts';
import { FakeWorkloads } from './fakes/workloads.ts';
import type { History } from './history.ts';
import { FACTS_FOLDER } from './os/facts.ts';
import { endUnsyncedWrites } from './os/files.ts';
import { type Acceptor, Network, type NetworkHost } from './os/network.ts';
import { Process } from './os/processes.ts';
import { meshClock } from './mesh-clock.ts';
import { now, skippedMs, sleep, Timer } from './os/time.ts';
import { AppProgram } from './program.ts';
import { quickCrypto } from './quick-crypto.ts';
import { DISK_USE } from '#agent/features/deploy/services/disk-guard/disk-use.ts';
import { fakeDiskUse } from './fakes/disk-use.ts';
import { LIVE_FILES } from '#agent/features/maintenance/backups/live/port.ts';
import { FakeLiveFiles } from './fakes/live-files.ts';

const FOLDERS = { stateDirectory: '/var/lib/robonet', runDirectory: '/run/robonet' };
/** systemd's `TimeoutStopSec`. */
const STOP_MS = 30_000;
const SKEW_MS_MAX = 10_000;

/** Makes a call to a port in its own way, or returns undefined to leave it alone. */
export type CallFault = (name: string, effect: () => unknown) => Promise<unknown> | undefined;

export class SimMachine implements NetworkHost, FakeHost {
  readonly name: string;
  readonly address: string;
  readonly root: string;
  readonly disk = new FakeVolumeDisk(this);
  readonly drives = new FakeDisks(this, this.disk);
  readonly network = new FakeNetwork(this);
  readonly time = new FakeTime(this);
  readonly liveFiles = new FakeLiveFiles();
  readonly locks = new FakeLocks();
  readonly workloads: FakeWorkloads<AppProgram>;
  readonly system: FakeSystem;
  readonly callFaults = new Set<CallFault>();
  /** restic fails on their volumes. */
  readonly unreadableApps = new Set<string>();
  hasRestic = true;
  isOn = false;
  /** It was retired or destroyed, and never starts again. */
  isGone = false;
  bootedAt = 0;
  wallOffsetMs: number;
  /** Undefined until it has started, and once it stops. */
  agent: Agent | undefined;
  agentProcess: Process | undefined;
  onProgramStart: (program: AppProgram) => void = () => undefined;
  readonly #history: History;
  readonly #rng: Rng;
  #processes: Process[] = [];
  /** When the last call to a port ends. */
  #busyUntil = 0;
  #processCount = 0;
  #kernel!: Process;

  isAgentRestarting = false;

  constructor(index: number, folder: string, rng: Rng, history: History) {
    this.name = `${String.fromCharCode(97 + (index % 26))}${Math.floor(index / 26) || ''}`;
    const lastByte = (0x11 + index).toString(16);
    this.address = `10.77.0.${11 + index}`;
    this.root = join(folder, this.name);
    this.#rng = rng.fork(this.name);
    this.wallOffsetMs = Math.round(SKEW_MS_MAX * this.#rng.next());
    this.#history = history;
    this.system = new FakeSystem(this, this.#rng);
    simulateWorkers();
    const startProgram = (context): AppProgram => {
      const program = new AppProgram(this, context);
      this.onProgramStart(program);
      return program;
    };
    this.workloads = new FakeWorkloads(this, startProgram, ({ host, port }, request) =>
      this.agentProcess === undefined
        ? undefined
        : Network.current.exchange(host, port, Buffer.from(request))?.toString(),
    );
    this.disk.isInUse = () => this.programs().some(({ context }) => context.volumes.size > 0);
    stageBoard(join(this.root, 'facts'), 'raspberry-pi-4b');
    stageFacts(join(this.root, 'facts'), {
      '/proc/device-tree/serial-number': `10000000c0ffee${lastByte}\0`,
      '/sys/class/net/eth0/address': `dc:a6:32:00:00:${lastByte}\n`,
      '/sys/class/net/wlan0/address': `dc:a6:32:00:01:${lastByte}\n`,
    });
  }

  bootFromSsd(): void {
    stageFacts(join(this.root, 'facts'), {
      '/proc/mounts': '/dev/sda2 / ext4 rw 0 0\n',
      '/sys/block/sda/size': '500000000\n',
    });
  }

  /** No call to a port is in progress, and no command runs. */
  get isIdle(): boolean {
    const isCommand = (each: Process): boolean => !each.isKilled && each !== this.#kernel && each !== this.agentProcess;
    return this.#busyUntil < now() && !this.#processes.some(isCommand);
  }

  /** Those that can write now. */
  programs(service?: string): AppProgram[] {
    const running = this.workloads.manager.processes().flatMap(({ program }) => program ?? []);
    return running.filter(
      ({ context }) =>
        context.service === (service ?? context.service) && !this.workloads.fences.isFrozen(context.service),
    );
  }

  spawn(): Process {
    this.#processCount += 1;
    const process = new Process(this, this.#rng.fork(String(this.#processCount)), now(), skippedMs());
    this.#processes = [...this.#processes.filter(({ isKilled }) => !isKilled), process];
    return process;
  }

  powerOn(): void {
    if (this.isOn || this.isGone) return;
    this.isOn = true;
    this.bootedAt = now();
    this.#kernel = this.spawn();
    this.network.boot();
    for (const folder of ['/run', '/tmp', '/mnt']) rmSync(join(this.root, folder), { recursive: true, force: true });
    for (const folder of [FOLDERS.runDirectory, '/tmp']) mkdirSync(join(this.root, folder), { recursive: true });
    stageFacts(this.root, { '/proc/sys/kernel/random/boot_id': `boot-${this.#processCount}\n` });
    if (this.system.boot()) this.startAgent();
  }

  powerCut(): void {
    if (!this.isOn) return;
    this.isOn = false;
    this.killAgent();
    this.#kernel.run(() => {
      this.workloads.powerCut();
      this.disk.powerCut();
    });
    for (const process of this.#processes.splice(0)) process.kill();
    endUnsyncedWrites(this, this.#rng);
  }

  /** While it is off. The board and its other disks stay. */
  flashCard(): void {
    const { medium, logs } = this.disk;
    rmSync(join(this.root, '/var/lib'), { recursive: true });
    for (const contents of [medium.trees, medium.folders, medium.transfers, logs])
      for (const path of contents.keys()) if (path.startsWith('/var/lib')) contents.delete(path);
    // The agent finds the pools of an earlier installation without the port.
    for (const folder of medium.folders) mkdirSync(join(this.root, folder), { recursive: true });
    this.workloads.manager.images.clear();
    this.workloads.hostFolders.clear();
  }

  /** As `poweroff` does. `save` stands for what the apps do in their grace period. */
  async shutDown(save?: () => Promise<void>): Promise<void> {
    const kernel = this.#kernel;
    await this.#within(kernel, async () => {
      await this.workloads.shutDown(save);
      if (!kernel.isKilled) await this.stopAgent();
      await sleep(500);
    });
    if (kernel.isKilled) return;
    endUnsyncedWrites(this);
    this.powerCut();
  }

  /** The first half of a reboot. The machine then stays off until `powerOn`. */
  shutDownToReboot(): Promise<void> {
    this.workloads.manager.isSystemRebooting = this.isOn;
    return this.shutDown();
  }

  startAgent(): void {
    if (!this.isOn || this.agentProcess !== undefined) return;
    const process = this.spawn();
    this.agentProcess = process;
    const fatal = (error): void => {
      if (!process.isKilled) this.onFatal(error);
    };
    const start = async (): Promise<void> => {
      const agent = await startAgent({
        ...FOLDERS,
        features,
        settings: { ...settingsSchema.parse({}), discovery: false, facts: FACTS_FOLDER, name: this.name, source: null },
        createNode: (options) => createMeshNode({ ...options, crypto: quickCrypto(), clock: meshClock }),
        transport: Network.current.transport,
        machine: createMachine((port) => this.#open(port)),
        log: (level, text) => process.isKilled || this.#history.detail(`${this.name} ${level}: ${text}`),
        fatal,
      });
      if (!process.isKilled) this.agent = agent;
    };
    process.run(start).catch(fatal);
  }

  /** A scenario in which the agent is meant to exit replaces this. */
  onFatal(error): void {
    this.#history.fail('no-crash', `${this.name}: ${error.stack}`);
  }

  /** As for an upgrade. */
  async stopAgent(): Promise<void> {
    const { agent, agentProcess } = this;
    this.agent = undefined;
    if (agent !== undefined) await Promise.race([this.#within(agentProcess!, () => agent.stop()), sleep(STOP_MS)]);
    if (this.agentProcess === agentProcess) this.killAgent();
  }

  /** As `systemctl restart` does: the stopping agent knows that another follows, here after `pauseMs`. */
  async restartAgent(pauseMs: number): Promise<void> {
    this.isAgentRestarting = true;
    await this.stopAgent();
    this.isAgentRestarting = false;
    await sleep(pauseMs);
    this.startAgent();
  }

  killAgent(): void {
    this.agentProcess?.kill();
    this.agentProcess = undefined;
    this.agent = undefined;
  }

  /** Runs in the agent's process. Undefined if the agent does not run, or is killed meanwhile. */
  async inAgent<Result>(work: (agent: Agent) => Result): Promise<Awaited<Result> | undefined> {
    const { agent, agentProcess } = this;
    return agent && this.#within(agentProcess!, () => sleep(0).then(() => work(agent)));
  }

  /** Calls a method of the API with the agent's own rights. */
  api(method: string, input: object = {}, options?: { signal: AbortSignal }) {
    return this.inAgent(({ host }) => host.platformFor(features[0]!).api.call(method, input, options));
  }

  /** As root on this node, without an operator's key. `api` has the rights of the agent itself. */
  apiWithoutKey(method: string, input: object = {}) {
    return this.inAgent(({ host }) => {
      const platform = host.platformFor(features[0]!);
      return platform.as(platform.authority.ofClient(undefined, undefined)).api.call(method, input);
    });
  }

  async call<Result>(name: string, typicalMs: number, effect: () => Result): Promise<Result> {
    const delayMs = Math.ceil(typicalMs * (0.5 + this.#kernel.rng.next()));
    this.#busyUntil = Math.max(this.#busyUntil, now() + delayMs);
    await sleep(delayMs);
    for (const fault of this.callFaults) {
      const faulty = fault(name, effect);
      if (faulty !== undefined) return faulty as Promise<Result>;
    }
    return effect();
  }

  after(delayMs: number, work: () => void): () => void {
    const timer = new Timer(this.#kernel, Math.max(0, Math.ceil(delayMs)), work);
    return () => timer.cancel();
  }

  hasDeviceFile(path: string): boolean {
    return existsSync(join(this.root, FACTS_FOLDER, path));
  }

  volumeAt(path: string): VolumeFiles | undefined {
    return this.disk.volumeAt(path);
  }

  publishedPort(port: number): Acceptor | 'dropped' | undefined {
    if (this.workloads.manager.listenerOn(port) === undefined) return undefined;
    const program = this.workloads.reach(port, false);
    return program === undefined
      ? 'dropped'
      : { owner: this.#kernel, accept: (connection) => program.serve(connection, () => this.workloads.reach(port)) };
  }

  #within<Result>(process: Process, work: () => Promise<Result>): Promise<Result | undefined> {
    return new Promise((resolve, reject) => {
      const onKilled = (): void => resolve(undefined);
      if (process.isKilled) return onKilled();
      process.resources.add(onKilled);
      process
        .run(work)
        .finally(() => process.resources.delete(onKilled))
        .then(resolve, reject);
    });
  }

  #restic(): Restic {
    const isReadable = (path: string): boolean =>
      !this.unreadableApps.values().some((app) => path.includes(`/${app}.`));
    const volumeAt = (path: string): VolumeFiles | undefined => (isReadable(path) ? this.volumeAt(path) : undefined);
    return fakeRestic({ call: this.call.bind(this), volumeAt }, this.workloads.hostFolders, () => this.hasRestic);
  }

  #open<Calls extends object>(port: Port<Calls>): Calls {
    if (port === DISKS) return this.drives.connect();
    if (port === NETWORK) return this.network.connect();
    if (port === LOCKS) return this.locks.connect();
    if (port === SYSTEM_TIME) return this.time.connect();
    if ([BOARD, DIAGNOSTICS, EXECUTABLE, STICK].includes(port))
      return port.linux({ ...FOLDERS, stateDirectory: '/not-installed' });
    // A simulated machine has no mounts.
    if (port === FOLDER_MOUNTS) return { isSupported: () => false };
    if (port === POOL_COPY) return this.drives.poolCopy();
    if (port === volumeDisk) return this.disk.connect();
    if (port === BACKUP_DISK) return fakeBackupDisk(this);
    if (port === LIVE_FILES) return this.liveFiles.connect(this, this.workloads.hostFolders);
    if (port === RESTIC) return this.#restic();
    if (port === DISK_USE) return fakeDiskUse(this, this.disk, (name) => this.workloads.manager.end(name, 'killed'));
    // The simulated interim proxy serves nothing.
    if (port === INTERIM_PROXY)
      return { isRunning: () => false, isNeeded: async () => this.isAgentRestarting, start: async () => undefined };
    if (port === listenersPort) {
      const sockets = listenersPort.linux(FOLDERS);
      const ready = (name: string): Promise<void> => this.call(`listeners.${name}`, 20, () => undefined);
      return {
        open: (binding) => ready('open').then(() => sockets.open(binding)),
        probe: (binding) => ready('probe').then(() => sockets.probe(binding)),
      };
    }
    const fake = this.workloads.open(port) ?? this.system.open(port);
    if (fake === undefined) this.#history.fail('only-ports', `${port.name} has no fake`);
    return fake!;
  }
}
