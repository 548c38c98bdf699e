/** The list of this node's workloads. Everything that it starts is listed until it has ended. Sandboxes load on first use. */
import { TASKS_OFF } from './eligibility.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { Spawned } from '../sandbox/execution.ts';
import { openSandbox } from '../sandbox/this-machine.ts';
import type { Holding, Launch, StrictLaunch, WorkloadIdentity, Workloads } from './workloads.ts';
import { holdingsOf } from './holdings.ts';
import type { Machine } from '../machine/machine.ts';
import type { ContainerEngine } from './containers.ts';
import { SERVICE_MANAGER, type ServiceManager } from './service-manager.ts';
import type { DataDisk } from '../state/data-disk.ts';
import { ImageStorage } from './image-storage.ts';

interface Host {
  readonly dataDisk: DataDisk;
  readonly machine: Machine;
  readonly runDirectory: string;
  readonly settings: { readonly tasks: boolean };
  isSelf(node: string): boolean;
  /** Returns the holdings in the inventories of the running features. */
  hooks(node: string): Promise<readonly Holding[]>;
}

export class WorkloadRegistry implements Workloads {
  readonly containers: ContainerEngine;
  readonly imageStorage: ImageStorage;
  readonly #host: Host;
  readonly #manager: ServiceManager;
  readonly #tracked = new Set<WorkloadIdentity>();
  readonly #supervised = new Set<string>();
  /** The principal of each service that this agent has started, by service name. */
  readonly #principals = new Map<string, WorkloadIdentity['principal']>();
  #isAdopted = false;
  #launcher: Promise<Launch> | undefined;

  readonly services: Workloads['services'] = {
    start: async (spec) => {
      const start = (): Promise<void> => this.#manager.start(spec);
      if (spec.group === undefined) await start();
      else if (spec.volumes === undefined) await this.imageStorage.use(start);
      // A service with volumes must not wait for the end of a disk move, which changes their paths.
      else await this.imageStorage.attach().then(start);
      this.#supervised.add(spec.name);
      this.#principals.set(spec.name, spec.principal);
    },
    inspect: async (name) => {
      const state = await this.#manager.inspect(name);
      this.#supervised[state === undefined ? 'delete' : 'add'](name);
      return state;
    },
    stop: async (name, keepsContainers) => {
      await this.#manager.stop(name, keepsContainers);
      this.#supervised.delete(name);
      this.#principals.delete(name);
    },
    stopChanged: (next) => this.#manager.stopChanged(next),
    stopFailing: (name) => this.#manager.stopFailing(name),
    stopContainers: (name, containers) => this.#manager.stopContainers(name, containers),
    adopt: async () => {
      const before = [...this.#supervised];
      const names = await this.#manager.adopt();
      for (const name of before) this.#supervised.delete(name);
      for (const name of names) this.#supervised.add(name);
      this.#isAdopted = true;
      return names;
    },
    onChange: (listener) => this.#manager.onChange(listener),
    runGuest: (...command) => this.#manager.runGuest(...command),
    logs: (...query) => this.#manager.logs(...query),
    exec: (...command) => this.#manager.exec(...command),
    ownsPort: (name, port) => this.#manager.ownsPort(name, port),
    probe: (request) => this.#manager.probe(request),
    folders: () => this.#manager.folders(),
    close: () => this.#manager.close(),
    homeOf: (name) => this.#manager.homeOf(name),
    hasSystemd: () => this.#manager.hasSystemd(),
    isSystemStopping: () => this.#manager.isSystemStopping(),
    isSystemRebooting: () => this.#manager.isSystemRebooting(),
  };

  constructor(host: Host) {
    this.#host = host;
    this.#manager = host.machine.use(SERVICE_MANAGER);
    this.imageStorage = new ImageStorage(this.#manager, host.dataDisk);
    this.containers = {
      ...this.#manager,
      images: () => this.imageStorage.use(() => this.#manager.images()),
      load: (layout, digest) => this.imageStorage.use(() => this.#manager.load(layout, digest)),
      unload: (digest) => this.imageStorage.use(() => this.#manager.unload(digest)),
      removeLeftovers: (services) => this.imageStorage.use(() => this.#manager.removeLeftovers(services)),
    };
  }

  pluginSandbox(): ReturnType<Workloads['pluginSandbox']> {
    return this.#manager.pluginSandbox();
  }

  refusal(): string | null {
    const missing = this.#manager.missingSandbox();
    if (missing !== null) return `it has no sandbox: ${missing}`;
    return this.#host.settings.tasks ? null : TASKS_OFF;
  }

  launcher(): Promise<Launch> {
    const open = async (): Promise<Launch> => {
      const [sandbox, { spawnConfined }, { taskInContainer }] = await Promise.all([
        openSandbox(this.#host.runDirectory),
        import('../sandbox/execution.ts'),
        import('./podman.ts'),
      ]);
      return (spec) =>
        this.#listed(
          spec,
          spawnConfined(
            spec.container === undefined ? sandbox(spec) : taskInContainer(spec, spec.container),
            spec.hasInput,
          ),
        );
    };
    this.#launcher ??= open().catch((error: unknown) => {
      this.#launcher = undefined; // what is missing may be installed by the next time
      throw error;
    });
    return this.#launcher;
  }

  async strictLauncher(directory: string): Promise<StrictLaunch> {
    const [{ openStrictSandbox, strictMechanism }, { spawnConfined }] = await Promise.all([
      import('../sandbox/strict/mechanism.ts'),
      import('../sandbox/execution.ts'),
    ]);
    const mechanism = strictMechanism();
    if (mechanism.kind === 'none')
      throw new Fault(ERROR_CODE.sandboxUnavailable, `this node has no strict sandbox: ${mechanism.why}`, {
        next: mechanism.next,
      });
    const sandbox = await openStrictSandbox(mechanism, directory);
    return (spec) => {
      const confined = sandbox(spec);
      return {
        ...this.#listed(spec, spawnConfined(confined, true)),
        limitCpu: (percent) => confined.limitCpu(percent),
      };
    };
  }

  track<Result>(identity: WorkloadIdentity, work: Promise<Result>): Promise<Result> {
    // A copy, because a spec also holds secrets.
    const entry = { kind: identity.kind, name: identity.name, principal: identity.principal };
    const release = (): void => void this.#tracked.delete(entry);
    this.#tracked.add(entry);
    work.then(release, release);
    return work;
  }

  list(): readonly WorkloadIdentity[] {
    const all = [
      ...this.#tracked,
      ...[...this.#supervised].map(
        (name) => ({ kind: 'service', name, principal: this.#principals.get(name) }) as const,
      ),
    ];
    return [...new Map(all.map((each) => [`${each.kind}/${each.name}`, each])).values()];
  }

  async holdings(node: string): Promise<readonly Holding[]> {
    const isSelf = this.#host.isSelf(node);
    const unknown = (error: unknown): readonly Holding[] => [
      {
        kind: 'unknown',
        name: 'workloads',
        text: `what it holds cannot be determined: ${messageOf(error)}`,
        blocks: true,
        next: 'Run `robonet doctor` there.',
      },
    ];
    const added = await this.#host.hooks(node).catch(unknown);
    if (!isSelf) return added;
    // Units outlive the agent, and run even if their feature has failed.
    const failure =
      !this.#isAdopted || this.#supervised.size > 0 ? await this.services.adopt().then(() => [], unknown) : [];
    return holdingsOf(this.list(), [...added, ...failure]);
  }

  #listed(identity: WorkloadIdentity, spawned: Spawned): Spawned {
    void this.track(identity, spawned.exited);
    return spawned;
  }
}
