/** The list of this node's workloads. Everything that it starts is listed until it has ended. Sandboxes and drivers load on first use. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { Spawned } from '../sandbox/execution.ts';
import { type Confinement, confinementHere, openSandbox } from '../sandbox/this-machine.ts';
import type { Driver, Holding, Launch, StrictLaunch, WorkloadIdentity, Workloads } from './workloads.ts';
import type { ContainerDriver } from './container-driver.ts';
import { holdingsOf } from './holdings.ts';

const SYSTEMD_HOMES = '/var/lib/robonet-services';

interface Host {
  readonly stateDirectory: string;
  readonly runDirectory: string;
  readonly settings: { readonly tasks: boolean };
  isSelf(node: string): boolean;
  /** Calls the `drain` hook of every running feature. */
  hooks(node: string): Promise<readonly Holding[]>;
}

export class WorkloadRegistry implements Workloads {
  readonly #host: Host;
  readonly #tracked = new Set<WorkloadIdentity>();
  readonly #supervised = new Set<string>();
  /** Of the services that this agent has started. */
  readonly #principals = new Map<string, WorkloadIdentity['principal']>();
  #isAdopted = false;
  #confinement: Confinement | undefined;
  #launcher: Promise<Launch> | undefined;
  #driver: Promise<Driver> | undefined;
  #containers: Promise<ContainerDriver> | undefined;

  readonly services: Workloads['services'] = {
    start: async (spec) => {
      await (await (spec.group === undefined ? this.#loadDriver() : this.containers())).start(spec);
      this.#supervised.add(spec.name);
      this.#principals.set(spec.name, spec.principal);
    },
    inspect: async (name) => {
      const state = await (await this.#driverOf(name)).inspect(name);
      this.#supervised[state === undefined ? 'delete' : 'add'](name);
      return state;
    },
    stop: async (name) => {
      await (await this.#driverOf(name)).stop(name);
      this.#supervised.delete(name);
      this.#principals.delete(name);
    },
    stopChanged: async (next) =>
      this.#hasContainers(next.name) ? (await this.containers()).stopChanged(next) : this.services.stop(next.name),
    stopFailing: async (name) =>
      this.#hasContainers(name) ? (await this.containers()).stopFailing(name) : this.services.stop(name),
    adopt: async () => {
      const before = [...this.#supervised];
      const names = await (await this.#loadDriver()).adopt();
      for (const name of before) this.#supervised.delete(name);
      for (const name of names) this.#supervised.add(name);
      this.#isAdopted = true;
      return names;
    },
    logs: async (...query) => (await this.#loadDriver()).logs(...query),
    exec: async (spec, ...command) => (await this.#driverOf(spec.name)).exec(spec, ...command),
    ownsPort: async (name, port) => (await this.#driverOf(name)).ownsPort(name, port),
    folders: async () => (await this.#loadDriver()).folders(),
    close: async () => (await this.#driver)?.close(),
    homeOf: (name) => join(this.#homes(), name),
  };

  constructor(host: Host) {
    this.#host = host;
  }

  refusal(): string | null {
    const here = this.#here();
    if (here.kind === 'none') return `it has no sandbox: ${here.why}`;
    return this.#host.settings.tasks ? null : 'its setting `tasks` is false';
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
      throw new Fault('RN-TASK-004', `this node has no strict sandbox: ${mechanism.why}`, { next: mechanism.next });
    const sandbox = await openStrictSandbox(mechanism, directory);
    return (spec) => {
      const confined = sandbox(spec);
      return {
        ...this.#listed(spec, spawnConfined(confined, true)),
        limitCpu: (percent) => confined.limitCpu(percent),
      };
    };
  }

  containers(): Promise<ContainerDriver> {
    this.#containers ??= import('./container-driver.ts').then(
      ({ ContainerDriver }) => new ContainerDriver(this.#containerFolders()),
    );
    return this.#containers;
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

  #here(): Confinement {
    if (this.#confinement === undefined || this.#confinement.kind === 'none') this.#confinement = confinementHere();
    return this.#confinement;
  }

  /** Also while D-Bus is missing, so that units are found and stopped. */
  #usesSystemd(): boolean {
    return this.#here().kind !== 'own-user' && existsSync('/run/systemd/system');
  }

  #homes(): string {
    return this.#usesSystemd() ? SYSTEMD_HOMES : `${this.#host.stateDirectory}-services`;
  }

  #containerFolders(): string {
    return join(this.#host.runDirectory, 'containers');
  }

  #hasContainers(name: string): boolean {
    return existsSync(join(this.#containerFolders(), name));
  }

  #driverOf(name: string): Promise<Pick<Driver, 'exec' | 'inspect' | 'ownsPort' | 'stop'>> {
    return this.#hasContainers(name) ? this.containers() : this.#loadDriver();
  }

  #loadDriver(): Promise<Driver> {
    const load = async (): Promise<Driver> => {
      const { runDirectory } = this.#host;
      if (this.#usesSystemd()) return new (await import('./systemd-driver.ts')).SystemdDriver(runDirectory);
      const here = this.#here();
      return new (await import('./process-driver.ts')).ProcessDriver(
        this.#homes(),
        runDirectory,
        here.kind === 'own-user' ? here.places : [],
      );
    };
    this.#driver ??= load();
    return this.#driver;
  }
}
