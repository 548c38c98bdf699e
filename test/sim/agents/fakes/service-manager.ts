/** systemd and Podman, in memory. */
import { AsyncResource } from 'node:async_hooks';
import { hostPortsOf, keepsVolumes, portLabel } from '#agent/platform/workloads/container-plan.ts';
import type { ContainerSpec } from '#agent/platform/workloads/container-spec.ts';
import type { Job } from '#agent/platform/workloads/containers.ts';
import type { ServiceManager } from '#agent/platform/workloads/service-manager.ts';
import type { ProbeRequest, ProbeResult, ProcessState, ServiceWorkload } from '#agent/platform/workloads/workloads.ts';
import type { FakeHost, VolumeFiles } from './host.ts';
import type { FakeProcess, ProcessHost } from './process.ts';
import { memoryFiles, type Program, type ProgramFactory } from './programs.ts';
import { FakeService } from './service.ts';

const HOMES = '/var/lib/robonet-services';

interface Surroundings<Running extends Program> {
  readonly createProgram: ProgramFactory<Running>;
  isFenceActive(service: string): boolean;
  isFrozen(service: string): boolean;
  /** All programs of the service have started anew. */
  onStart(service: string): void;
  /** The volume or other folder at a path of `AttachedVolumes`. */
  folderAt(path: string): VolumeFiles | undefined;
}

export class FakeServiceManager<Running extends Program> {
  readonly services = new Map<string, FakeService<Running>>();
  /** Digests. They outlive a boot. */
  readonly images = new Set<string>();
  /** The services whose containers a stop has kept. They outlive a boot. */
  readonly kept = new Set<string>();
  /** How long an inspection takes. */
  inspectMs = 1;
  /** Every job that was started, and how the next ones go. */
  readonly jobs: Job[] = [];
  jobOutcome = { durationMs: 1_000, code: 0, output: '' };
  isInstalled = true;
  isSystemStopping = false;
  isSystemRebooting = false;
  freeBytes = 20 * 1024 ** 3;
  readonly #host: FakeHost;
  readonly #surroundings: Surroundings<Running>;
  readonly #processHost: ProcessHost<Running>;
  /** By service and source: the volumes that were not attached. They outlive a boot. */
  readonly #localVolumes = new Map<string, VolumeFiles>();
  #listeners = new Set<(service: string) => void>();
  #starts = 0;

  constructor(host: FakeHost, surroundings: Surroundings<Running>) {
    this.#host = host;
    this.#surroundings = surroundings;
    this.#processHost = {
      after: (delayMs, work) => host.after(delayMs, work),
      createProgram: surroundings.createProgram,
      mount: (workload, spec) => this.#mount(workload, spec),
      onChange: (service) => this.#notify(service),
      isFrozen: surroundings.isFrozen,
    };
  }

  /** The port of a new agent. The earlier agent gets no more events. */
  open(): ServiceManager {
    const call = <Result>(name: string, typicalMs: number, effect: () => Result): Promise<Result> =>
      this.#host.call(`services.${name}`, typicalMs, effect);
    this.#listeners = new Set();
    return {
      hasSystemd: () => true,
      missingSandbox: () => null,
      pluginSandbox: () => ({ kind: 'systemd', hasMemoryController: true }),
      homeOf: (name) => `${HOMES}/${name}`,
      isSystemStopping: () => call('isSystemStopping', 5, () => this.isSystemStopping),
      isSystemRebooting: () => call('isSystemRebooting', 5, () => this.isSystemRebooting),
      start: (workload) => call('start', 100, () => this.#start(workload)),
      inspect: (name) => call('inspect', this.inspectMs, () => this.#inspect(name)),
      stop: (name, keepsContainers) =>
        call('stop', this.services.has(name) ? 500 : 10, () => {
          if (this.services.has(name)) this.kept[keepsContainers === true ? 'add' : 'delete'](name);
          this.end(name, 'stopped');
        }),
      stopChanged: (next) =>
        call('stopChanged', 500, () =>
          this.#stopPart(next.name, next.group && this.services.get(next.name)?.changedBy(next)),
        ),
      stopFailing: (name) =>
        call('stopFailing', 500, () => {
          const failing = this.services.get(name)?.failing;
          if (failing?.length !== 0) this.#stopPart(name, failing);
        }),
      stopContainers: (name, containers) =>
        call('stopContainers', 500, () => {
          const processes = this.services.get(name)?.processes.filter((each) => containers.includes(each.name));
          this.#stopPart(name, processes);
        }),
      restart: (name, container) => call('restart', 800, () => this.#restart(name, container)),
      startJob: (name, job) => call('startJob', 50, () => this.#startJob(name, job)),
      inspectJob: (name, job) => call('inspectJob', 1, () => this.services.get(name)?.jobs.get(job)),
      onChange: (listener) => {
        // The timer belongs to the agent, so a dead agent gets no event.
        const deliver = AsyncResource.bind((name: string) => void setImmediate(listener, name));
        this.#listeners.add(deliver);
        return () => this.#listeners.delete(deliver);
      },
      adopt: () => call('adopt', 10, () => [...this.services.keys()]),
      exec: ({ name }) =>
        call('exec', 100, () => {
          const program = this.services.get(name)?.processes.at(-1)?.program;
          return { code: program?.isHealthy() === true ? 0 : 1, output: '' };
        }),
      ownsPort: (name, port) => call('ownsPort', 1, () => (this.listenerOn(port)?.workload.name ?? name) === name),
      probe: (request) => call('probe', 2, () => this.#probe(request)),
      folders: () =>
        call('folders', 50, () => {
          const used = [...this.#localVolumes].filter(([, files]) => files.list().length > 0);
          const names = new Set(used.map(([key]) => key.slice(0, key.indexOf('/'))));
          return [...names].map((name) => ({ name, path: `${HOMES}/${name}`, bytes: 4_096 }));
        }),
      isInstalled: () => this.isInstalled,
      useStorage: async (folder) => {
        if (folder === null && this.processes().some(({ program }) => program !== undefined))
          throw new Error('a container still uses the storage');
      },
      freeBytes: () => call('freeBytes', 1, () => this.freeBytes),
      images: () => call('images', 50, () => [...this.images]),
      load: (_layout, digest) => call('load', 1_000, () => void this.images.add(digest)),
      unload: (digest) =>
        call('unload', 100, () => {
          const isUsed = this.processes().some(
            ({ name, workload }) => workload.group?.containers[name]?.image.digest === digest,
          );
          if (!isUsed) this.images.delete(digest);
        }),
      takenPorts: (name, wanted) =>
        call('takenPorts', 5, () =>
          hostPortsOf(wanted)
            .filter(({ port, protocol }) => (this.listenerOn(port, protocol)?.workload.name ?? name) !== name)
            .map(portLabel),
        ),
      addressOf: (name) => call('addressOf', 1, () => this.services.get(name)?.address),
      hostPorts: (name) =>
        call('hostPorts', 20, () =>
          (this.services.get(name)?.processes ?? []).flatMap(({ spec, program }) =>
            spec?.network === 'host' && program?.httpStatus !== null ? (program?.ports ?? []) : [],
          ),
        ),
      // The programs have no output, no shell and no network of their own.
      logs: () => call('logs', 20, () => []),
      runGuest: () => Promise.reject(new Error('a simulated container runs no commands')),
      attach: () => Promise.reject(new Error('a simulated container runs no commands')),
      build: () => Promise.reject(new Error('a simulated machine builds no images')),
      clearBuildCache: () => Promise.resolve(),
      setNetwork: () => Promise.resolve(),
      guardsRelay: () => Promise.resolve(false),
      dockerNeighbours: () => Promise.resolve([]),
      followNameServers: () => Promise.resolve(),
      upgradeRunning: () => Promise.resolve(),
      removeLeftovers: async (names) => {
        for (const name of this.kept) if (!names.includes(name)) this.kept.delete(name);
      },
      close: () => Promise.resolve(),
    };
  }

  processes(): readonly FakeProcess<Running>[] {
    return [...this.services.values()].flatMap(({ processes }) => processes);
  }

  /** Whether or not its clients are held. */
  listenerOn(port: number, wanted = 'tcp'): FakeProcess<Running> | undefined {
    return this.processes().find(({ program, spec, workload }) => {
      if (program === undefined || workload.isOffline === true) return false;
      if (spec === undefined || spec.network === 'host') return program.ports?.includes(port);
      return spec.ports?.some(
        ({ host = NaN, count = 1, protocol = 'tcp' }) => protocol === wanted && port >= host && port < host + count,
      );
    });
  }

  end(name: string, how: 'stopped' | 'killed'): void {
    const service = this.services.get(name);
    if (service === undefined) return;
    this.services.delete(name);
    service.stop(service.processes, this.#surroundings.isFrozen(name) ? 'killed' : how);
    this.#notify(name);
  }

  #notify(name: string): void {
    for (const listener of this.#listeners) listener(name);
  }

  #start(workload: ServiceWorkload): void {
    const { name, group, volumes } = workload;
    if (this.isSystemStopping) throw new Error('systemd-run failed: the system is shutting down');
    const earlier = this.services.get(name)?.workload;
    if (earlier !== undefined && (group === undefined || earlier.group === undefined))
      throw new Error(`systemd-run failed: the unit of ${name} already exists`);
    if (!keepsVolumes({ containers: [], ports: [], volumes: earlier?.volumes }, volumes)) this.end(name, 'stopped');
    if (volumes?.fence !== undefined && !this.#surroundings.isFenceActive(name))
      throw new Error(`systemd-run failed: unit ${volumes.fence} not found`);
    this.#starts += 1;
    const service = this.services.get(name) ?? new FakeService(this.#processHost, workload, this.#starts);
    const keepsProgram = service.processes.some(({ program }) => program !== undefined);
    service.start(workload);
    this.services.set(name, service);
    if (!keepsProgram) this.#surroundings.onStart(name);
  }

  #inspect(name: string): ProcessState | undefined {
    const service = this.services.get(name);
    if (service !== undefined && this.#surroundings.isFrozen(name)) return { ...service.inspect(), isFrozen: true };
    if (service?.failure === undefined) return service?.inspect();
    const error = new Error(service.failure);
    service.failure = undefined;
    throw error;
  }

  #stopPart(name: string, processes: readonly FakeProcess<Running>[] | undefined): void {
    const service = this.services.get(name);
    if (processes === undefined || service?.workload.group === undefined) this.end(name, 'stopped');
    else service.stop(processes);
  }

  #restart(name: string, container: string | undefined): void {
    const matching = this.services.get(name)?.processes.filter((each) => each.name === (container ?? each.name));
    const [process, other] = matching ?? [];
    if (process === undefined || other !== undefined) throw new Error('name one of its containers');
    if (process.state() === 'waiting') throw new Error(`container ${process.name} is about to start again already`);
    process.end('stopped');
    this.#killJobsIn(name, process.name);
    process.restarts = 0;
    process.launch();
  }

  /** As a program that keeps files in its own folder. */
  writeToHome(name: string): void {
    const files = memoryFiles();
    files.write('notes', 'text');
    this.#localVolumes.set(`${name}/home`, files);
  }

  #killJobsIn(name: string, container: string): void {
    const { jobs } = this.services.get(name)!;
    for (const job of this.jobs.filter((each) => each.container === container)) {
      const { at, end } = jobs.get(job.name) ?? {};
      if (at === job.at && end === undefined) jobs.set(job.name, { at, end: { code: 137, output: '' } });
    }
  }

  #startJob(name: string, job: Job): void {
    const service = this.services.get(name);
    const earlier = service?.jobs.get(job.name);
    if (service?.processes.find((each) => each.name === job.container)?.program === undefined)
      throw new Error(`container ${job.container} is not running`);
    if (earlier !== undefined && earlier.end === undefined) throw new Error('its last run has not ended');
    const { durationMs, ...end } = this.jobOutcome;
    this.jobs.push(job);
    service.jobs.set(job.name, { at: job.at });
    this.#host.after(durationMs, () => service.jobs.set(job.name, { at: job.at, end }));
  }

  #probe({ host, port, http }: ProbeRequest): ProbeResult {
    const inside = [...this.services.values()].find(({ address }) => address === host)?.processes.at(-1);
    const { program, workload } = inside ?? this.listenerOn(port) ?? {};
    if (workload !== undefined && this.#surroundings.isFrozen(workload.name)) return { failure: 'timed out' };
    if (program === undefined || program.httpStatus === null) return { failure: 'connection refused' };
    if (http?.isTls === true) return { failure: 'wrong version number' };
    return { failure: null, ...(http && { status: program.httpStatus ?? (program.isHealthy() ? 200 : 500) }) };
  }

  #mount({ name, volumes }: ServiceWorkload, spec: ContainerSpec | undefined): ReadonlyMap<string, VolumeFiles> {
    const filesOf = (source: string): VolumeFiles => {
      const path = volumes?.paths[source];
      const key = `${name}/${source}`;
      if (path === undefined && !this.#localVolumes.has(key)) this.#localVolumes.set(key, memoryFiles());
      const files = path === undefined ? this.#localVolumes.get(key) : this.#surroundings.folderAt(path);
      if (files === undefined) throw new Error(`${name} cannot start: ${path}: no such file or directory`);
      return files;
    };
    if (spec === undefined)
      return new Map(Object.keys(volumes?.paths ?? {}).map((source) => [source, filesOf(source)]));
    const mounts = (spec.mounts ?? []).filter((mount) => mount.type === 'volume');
    return new Map(mounts.map(({ source, target }) => [target, filesOf(source)]));
  }
}
