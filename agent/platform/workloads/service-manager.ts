/** The port to systemd and Podman. Features reach it through `platform.workloads`. Its drivers load on first use. */
import { existsSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { MINUTE } from '#core/time/time.ts';
import type { MachineFolders, Port } from '../machine/machine.ts';
import { type Mechanism, type MissingMechanism, strictMechanism } from '../sandbox/strict/mechanism.ts';
import { type Confinement, confinementHere } from '../sandbox/this-machine.ts';
import type { ContainerDriver } from './container-driver.ts';
import type { ContainerEngine } from './containers.ts';
import type * as Podman from './podman.ts';
import type { Driver, Services } from './workloads.ts';
import { KeyedLock } from '../control/concurrency.ts';
import type { MonitorHost } from './container-checks.ts';

const SYSTEMD_HOMES = '/var/lib/robonet-services';
export const PODMAN_STORAGE = '/var/lib/containers/storage';
/**
 * The files that show that Podman is installed: one path of each inner list must exist. Netavark came with Podman 4.
 */
const PODMAN_FILES = [
  ['/usr/bin/podman', '/usr/local/bin/podman'],
  ['/usr/lib/podman/netavark', '/usr/libexec/podman/netavark'],
];
const QUERY_MS = 3 * MINUTE;
/**
 * The timeout for starting or stopping a service. It exceeds the longest stop timeout of a container, because a start
 * may have to stop some first.
 */
const CHANGE_MS = 15 * MINUTE;

export interface ServiceManager extends Services, ContainerEngine {
  /** Why this machine cannot confine a process, or null. */
  missingSandbox(): string | null;
  pluginSandbox(): Mechanism | MissingMechanism;
  /**
   * Makes Podman keep its images in this folder until the next boot, or with null in its default folder. Cheap if it
   * already does.
   */
  useStorage(folder: string | null): Promise<void>;
}

export const SERVICE_MANAGER: Port<ServiceManager> = {
  name: 'the service manager',
  deadlines: {
    start: CHANGE_MS,
    stop: CHANGE_MS,
    stopChanged: CHANGE_MS,
    stopFailing: CHANGE_MS,
    stopContainers: CHANGE_MS,
    restart: CHANGE_MS,
    close: CHANGE_MS,
    removeLeftovers: CHANGE_MS,
    inspect: QUERY_MS,
    adopt: QUERY_MS,
    logs: QUERY_MS,
    exec: QUERY_MS,
    ownsPort: QUERY_MS,
    probe: MINUTE,
    folders: QUERY_MS,
    isSystemStopping: QUERY_MS,
    isSystemRebooting: QUERY_MS,
    load: 61 * MINUTE,
    build: 245 * MINUTE,
    clearBuildCache: 61 * MINUTE,
    images: QUERY_MS,
    unload: QUERY_MS,
    useStorage: QUERY_MS,
    freeBytes: MINUTE,
    takenPorts: QUERY_MS,
    attach: MINUTE,
    runGuest: MINUTE,
    startJob: QUERY_MS,
    inspectJob: MINUTE,
    addressOf: MINUTE,
    hostPorts: MINUTE,
    setNetwork: QUERY_MS,
    guardsRelay: MINUTE,
    dockerNeighbours: MINUTE,
    followNameServers: QUERY_MS,
    upgradeRunning: QUERY_MS,
  },
  linux: (folders) => linuxServiceManager(new Drivers(folders)),
};

const hasSystemd = (): boolean => existsSync('/run/systemd/system');
const podman = (): Promise<typeof Podman> => import('./podman.ts');

function linuxServiceManager(drivers: Drivers): ServiceManager {
  // Each change of a service waits for the one before, also if that has passed its deadline.
  const changes = new KeyedLock();
  const stop = async (name: string, keepsContainers?: boolean): Promise<void> =>
    (await drivers.of(name)).stop(name, keepsContainers);
  const stopPart = (name: string, work: (driver: ContainerDriver) => Promise<void>): Promise<void> =>
    changes.run(name, () => (drivers.hasContainers(name) ? drivers.containers().then(work) : stop(name)));
  return {
    hasSystemd,
    pluginSandbox: () => strictMechanism(drivers.confinement()),
    missingSandbox: () => {
      const here = drivers.confinement();
      return here.kind === 'none' ? here.why : null;
    },
    isSystemStopping: async () => (await import('./shutdown.ts')).isSystemStopping(),
    isSystemRebooting: async () => (await import('./shutdown.ts')).isSystemRebooting(),
    start: (spec) =>
      changes.run(spec.name, async () => {
        const driver = await (spec.group === undefined ? drivers.commands() : drivers.containers());
        await driver.start(spec);
      }),
    stop: (name, keepsContainers) => changes.run(name, () => stop(name, keepsContainers)),
    stopChanged: (next) => stopPart(next.name, (driver) => driver.stopChanged(next)),
    stopFailing: (name) => stopPart(name, (driver) => driver.stopFailing(name)),
    stopContainers: (name, containers) => stopPart(name, (driver) => driver.stopContainers(name, containers)),
    inspect: async (name) => {
      const state = await (await drivers.of(name)).inspect(name);
      const isFrozen = state !== undefined && (await drivers.monitorHost()).wasFrozenWithin(name, 0);
      return isFrozen ? { ...state, isFrozen } : state;
    },
    onChange: (listener) => {
      drivers.listeners.add(listener);
      return () => drivers.listeners.delete(listener);
    },
    adopt: async () => (await drivers.commands()).adopt(),
    logs: async (...query) => (await drivers.commands()).logs(...query),
    exec: async (spec, ...command) => (await drivers.of(spec.name)).exec(spec, ...command),
    ownsPort: async (name, port) => (await drivers.of(name)).ownsPort(name, port),
    probe: async (request) => (await import('./port-probe.ts')).probe(request),
    folders: async () => (await drivers.commands()).folders(),
    homeOf: (name) => join(drivers.homes(), name),
    close: () => drivers.close(),

    isInstalled: () => hasSystemd() && PODMAN_FILES.every((paths) => paths.some((path) => existsSync(path))),
    images: async () => (await podman()).loadedImages(PODMAN_STORAGE),
    load: async (layout, digest) => (await podman()).loadImage(PODMAN_STORAGE, layout, digest),
    build: async (order) => (await import('./image-build.ts')).buildImage(PODMAN_STORAGE, order),
    clearBuildCache: async () => (await import('./image-build.ts')).clearBuildCache(PODMAN_STORAGE),
    unload: async (digest) => (await podman()).unloadImage(digest),
    useStorage: (folder) =>
      changes.run(PODMAN_STORAGE, async () => (await podman()).bindStorage(PODMAN_STORAGE, folder)),
    freeBytes: async () => {
      const { bavail, bsize } = await statfs([PODMAN_STORAGE, dirname(PODMAN_STORAGE)].find(existsSync) ?? '/var/lib');
      return bavail * bsize;
    },
    takenPorts: async (...query) => (await drivers.containers()).takenPorts(...query),
    attach: async (...command) => (await drivers.containers()).attach(...command),
    restart: async (...target) => (await drivers.containers()).restart(...target),
    runGuest: async (...command) => (await drivers.containers()).runGuest(...command),
    startJob: (service, job) => changes.run(service, async () => (await drivers.containers()).startJob(service, job)),
    inspectJob: async (...job) => (await drivers.containers()).inspectJob(...job),
    addressOf: async (...target) => (await drivers.containers()).addressOf(...target),
    hostPorts: async (service) => (await import('./listening.ts')).hostPortsIn(service, 'wildcard'),
    setNetwork: async (...change) => (await drivers.containers()).setNetwork(...change),
    guardsRelay: async (...query) => (await drivers.containers()).guardsRelay(...query),
    dockerNeighbours: async (service) => (await drivers.containers()).dockerNeighbours.of(service),
    followNameServers: async () => (await drivers.containers()).nameServers.follow(),
    upgradeRunning: async () => (await drivers.containers()).upgradeRunning(),
    removeLeftovers: async (services) => (await drivers.containers()).removeLeftovers(services),
  };
}

class Drivers {
  readonly listeners = new Set<(service: string) => void>();
  readonly #folders: MachineFolders;
  readonly #containerFolders: string;
  #confinement: Confinement | undefined;
  #monitorHost: Promise<MonitorHost> | undefined;
  #commands: Promise<Driver> | undefined;
  #containers: Promise<ContainerDriver> | undefined;

  constructor(folders: MachineFolders) {
    this.#folders = folders;
    this.#containerFolders = join(folders.runDirectory, 'containers');
  }

  confinement(): Confinement {
    if (this.#confinement === undefined || this.#confinement.kind === 'none') this.#confinement = confinementHere();
    return this.#confinement;
  }

  homes(): string {
    return this.#usesSystemd() ? SYSTEMD_HOMES : `${this.#folders.stateDirectory}-services`;
  }

  hasContainers(name: string): boolean {
    return existsSync(join(this.#containerFolders, name));
  }

  of(name: string): Promise<Pick<Driver, 'exec' | 'inspect' | 'ownsPort' | 'stop'>> {
    return this.hasContainers(name) ? this.containers() : this.commands();
  }

  containers(): Promise<ContainerDriver> {
    this.#containers ??= Promise.all([import('./container-driver.ts'), this.monitorHost()]).then(
      ([{ ContainerDriver }, host]) => new ContainerDriver(this.#containerFolders, host),
    );
    return this.#containers;
  }

  monitorHost(): Promise<MonitorHost> {
    this.#monitorHost ??= import('./fence.ts').then(({ FENCES, sinceBoot }) => {
      const fences = FENCES.linux(this.#folders);
      return {
        onChange: (service) => {
          for (const listener of this.listeners) listener(service);
        },
        wasFrozenWithin: (service, ms) => fences.wasFrozenSince(service, sinceBoot() - ms),
      };
    });
    return this.#monitorHost;
  }

  commands(): Promise<Driver> {
    this.#commands ??= this.#loadCommandDriver();
    return this.#commands;
  }

  async close(): Promise<void> {
    await (await this.#commands)?.close();
  }

  async #loadCommandDriver(): Promise<Driver> {
    const { runDirectory } = this.#folders;
    if (this.#usesSystemd()) return new (await import('./systemd-driver.ts')).SystemdDriver(runDirectory);
    const here = this.confinement();
    const { ProcessDriver } = await import('./process-driver.ts');
    return new ProcessDriver(this.homes(), runDirectory, here.kind === 'own-user' ? here.places : []);
  }

  /**
   * Whether services run as systemd units. It is true even while D-Bus is missing, so that existing units are found and
   * stopped.
   */
  #usesSystemd(): boolean {
    return this.confinement().kind !== 'own-user' && hasSystemd();
  }
}
