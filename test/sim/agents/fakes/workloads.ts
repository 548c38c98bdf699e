/** The fakes that run one machine's apps, connected to each other. */
import { HOST_PATHS } from '#agent/features/deploy/services/data/host-paths.ts';
import { VOLUME_EDITOR } from '#agent/features/deploy/services/data/volume-editor.ts';
import type { Port } from '#agent/platform/machine/machine.ts';
import { FENCES, sinceBoot } from '#agent/platform/workloads/fence.ts';
import { type Kill, MEMORY_WATCH, type MemoryWatch } from '#agent/platform/workloads/memory-watch.ts';
import { OUTSIDE_TRAFFIC, type OutsideTraffic, type TrafficState } from '#agent/platform/workloads/outside-traffic.ts';
import { type Hold, PORT_HOLDS, type PortHolds } from '#agent/platform/workloads/port-hold.ts';
import { SERVICE_MANAGER } from '#agent/platform/workloads/service-manager.ts';
import { SYNC_GATES } from '#agent/platform/workloads/sync-gate/port.ts';
import { fakeHostPaths, fakeVolumeEditor } from './app-files.ts';
import { type AskPromiser, FakeFences } from './fences.ts';
import type { FakeHost } from './host.ts';
import { memoryFiles, type Program, type ProgramFactory } from './programs.ts';
import { FakeServiceManager } from './service-manager.ts';
import { FakeSyncGates } from './sync-gates.ts';

interface Traffic {
  state: TrafficState;
  /** The containers outside the group. */
  readonly others: readonly string[];
  hasOccurred: boolean;
  hasReachedOthers: boolean;
}

export class FakeWorkloads<Running extends Program = Program> {
  readonly manager: FakeServiceManager<Running>;
  readonly fences: FakeFences;
  readonly gates: FakeSyncGates;
  readonly hostFolders = new Map<string, Uint8Array>();
  readonly #host: FakeHost;
  /** By service. Null if rules were asked for, but none is in place. */
  readonly #holds = new Map<string, Hold | null>();
  readonly #traffic = new Map<string, Traffic>();
  #kills: readonly Kill[] = [];

  constructor(host: FakeHost, createProgram: ProgramFactory<Running>, askPromiser?: AskPromiser) {
    this.#host = host;
    this.fences = new FakeFences(
      host,
      {
        isRunning: (service) => this.manager.services.has(service),
        kill: (service) => this.manager.end(service, 'killed'),
      },
      askPromiser,
    );
    this.gates = new FakeSyncGates(host, {
      runOf: (service) => this.manager.services.get(service),
      isFrozen: (service) => this.fences.isFrozen(service),
    });
    this.manager = new FakeServiceManager(host, {
      createProgram,
      isFenceActive: (service) => this.fences.isActiveNow(service),
      isFrozen: (service) => this.fences.isFrozen(service),
      onStart: (service) => this.gates.onStart(service),
      // The copy in a drill starts on empty volumes.
      folderAt: (path) => (this.hostFolders.has(path) ? memoryFiles() : host.volumeAt(path)),
    });
  }

  /** For `createMachine`. Undefined for a port that is not one of these. */
  open<Calls extends object>(port: Port<Calls>): Calls | undefined {
    const fakes = new Map<unknown, () => object>([
      [SERVICE_MANAGER, () => this.manager.open()],
      [FENCES, () => this.fences],
      [SYNC_GATES, () => this.gates.connect()],
      [PORT_HOLDS, () => this.#portHolds()],
      [OUTSIDE_TRAFFIC, () => this.#outsideTraffic()],
      [MEMORY_WATCH, () => this.#memoryWatch()],
      [HOST_PATHS, () => fakeHostPaths(this.#host, this.hostFolders)],
      [VOLUME_EDITOR, () => fakeVolumeEditor(this.#host)],
    ]);
    return fakes.get(port)?.() as Calls | undefined;
  }

  /** The program that a client's new TCP connection to this port of the machine reaches. */
  reach(port: number, sendsData = true): Running | undefined {
    const process = this.manager.listenerOn(port);
    if (process === undefined || this.fences.isFrozen(process.workload.name)) return undefined;
    const isHeld = [...this.#holds].some(
      ([service, hold]) =>
        hold !== null &&
        (hold.published.some((each) => each.port === port) ||
          (hold.usesHostNetwork && service === process.workload.name && hold.others?.includes(process.name) !== true)),
    );
    if (!isHeld && sendsData) this.exchange(process.workload.name, process.name);
    return isHeld ? undefined : process.program;
  }

  /** A container tries to exchange data with the outside, or with its service's container `peer`. Returns whether that passes. */
  exchange(service: string, container = '', peer?: string): boolean {
    const traffic = this.#traffic.get(service);
    const isInGroup = (name: string | undefined): boolean => name !== undefined && !traffic?.others.includes(name);
    if (traffic === undefined || isInGroup(container) === isInGroup(peer)) return true;
    traffic.hasOccurred = true;
    traffic.hasReachedOthers ||= peer !== undefined;
    return traffic.state !== 'paused';
  }

  /** As the memory guard does. */
  killForMemory(service: string): void {
    const process = this.manager.services.get(service)?.processes.find(({ program }) => program !== undefined);
    if (process === undefined) return;
    const container = process.spec && process.name;
    this.#kills = [
      ...this.#kills,
      { at: sinceBoot(), process: service, service, container, isAtLimit: false, isByGuard: true },
    ];
    process.crash();
  }

  /** Stops the services once `save` has ended, and resolves when the fences have ended. Then stop the agent, and call `powerCut`. */
  async shutDown(save?: () => Promise<void>): Promise<void> {
    this.manager.isSystemStopping = true;
    for (const name of this.manager.services.keys()) this.gates.stopping.add(name);
    if (save !== undefined) await save();
    for (const name of this.manager.services.keys()) this.manager.end(name, 'stopped');
    return this.fences.shutDown();
  }

  powerCut(): void {
    for (const name of this.manager.services.keys()) this.manager.end(name, 'killed');
    this.manager.isSystemStopping = false;
    this.manager.isSystemRebooting = false;
    this.fences.powerCut();
    this.gates.powerCut();
    this.#holds.clear();
    this.#traffic.clear();
    this.#kills = [];
  }

  #portHolds(): PortHolds {
    const holds = this.#holds;
    return {
      isActive: (service) => holds.has(service),
      apply: async (service, hold) => {
        if (JSON.stringify(holds.get(service)) === JSON.stringify(hold)) return;
        if (!holds.has(service)) holds.set(service, null);
        await this.#host.call('holds.apply', 20, () => holds.set(service, hold));
      },
      release: async (service) => {
        if (holds.has(service)) await this.#host.call('holds.release', 20, () => holds.delete(service));
      },
    };
  }

  #outsideTraffic(): OutsideTraffic {
    const traffic = this.#traffic;
    const change = (name: string, effect: () => unknown) => this.#host.call(name, 20, () => void effect());
    return {
      stateOf: (service) => traffic.get(service)?.state ?? 'unwatched',
      pause: (service, others) =>
        change('traffic.pause', () =>
          traffic.set(service, {
            state: 'paused',
            others: others?.names ?? [],
            hasOccurred: false,
            hasReachedOthers: false,
          }),
        ),
      resume: async (service) => {
        const own = traffic.get(service);
        if (own?.state === 'paused') await change('traffic.resume', () => Object.assign(own, { state: 'counted' }));
      },
      unwatch: async (service) => {
        if (traffic.has(service)) await change('traffic.unwatch', () => traffic.delete(service));
      },
      hasOccurred: (service) =>
        this.#host.call('traffic.hasOccurred', 10, () => traffic.get(service)?.hasOccurred ?? true),
      hasReachedOthers: (service) =>
        this.#host.call('traffic.hasReachedOthers', 10, () => traffic.get(service)?.hasReachedOthers ?? true),
    };
  }

  #memoryWatch(): MemoryWatch {
    return {
      startGuard: () => Promise.resolve(),
      guardKills: () => this.#kills,
      kernelKills: () => this.#host.call('memory.kernelKills', 1, () => []),
    };
  }
}
