/** Runs each container of a service as a transient unit that is bound to the service's own unit (docs/internals/containers.md). */
import { hash, randomBytes, randomInt } from 'node:crypto';
import { existsSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { MINUTE } from '#core/time/time.ts';
import { KeyedLock } from '../control/concurrency.ts';
import { outputOf, type Spawned, spawnConfined } from '../sandbox/execution.ts';
import { invocationOf, systemdRun } from '../sandbox/systemd-run.ts';
import { systemdHasController } from '../sandbox/this-machine.ts';
import { containerUnit, podmanName } from './container-arguments.ts';
import { withheldContainers } from './container-devices.ts';
import { execThroughRuntime } from './container-exec.ts';
import { hasCompleted, markFinished } from './container-exits.ts';
import { networkFiles, guestFiles, serviceFiles } from './container-files.ts';
import { guardsListeners } from './container-relay.ts';
import { ServiceFolder } from './container-folder.ts';
import { inspectJob, startJob } from './container-jobs.ts';
import { ContainerMonitor } from './container-monitor.ts';
import {
  isAddressLeaked,
  isNetworkDamaged,
  networkScript,
  NETWORKS_FOLDER,
  serviceOfNetwork,
} from './container-network.ts';
import {
  hostPortsOf,
  isKept,
  keepsVolumes,
  ONE_OFF_HOSTS,
  type Plan,
  planOf,
  portLabel,
  specsOf,
  usesIpv6,
} from './container-plan.ts';
import { journalRegistrations, upgradeRemoval } from './migrations.ts';
import { awaitStarts, bindTo, hasEnded, launchErrorOf, showUnits, starterUnit, stopUnits } from './container-units.ts';
import type { ContainerGroup, ExecOptions, Job, JobState, ServiceNetwork } from './containers.ts';
import { DockerNeighbours } from './docker-neighbours.ts';
import { isInTheWay, listenersOf } from './listening.ts';
import { NameServers } from './name-servers.ts';
import { execInContainer, runAsRoot, temporaryContainer } from './podman.ts';
import { resultOf } from './probes.ts';
import { isSystemStopping } from './shutdown.ts';
import { DESCRIPTION_PREFIX, run, unitOf } from './systemd-driver.ts';
import { gateContainers } from './container-gate.ts';
import { GateSetup } from './sync-gate-setup.ts';
import { inTerminal } from './terminal.ts';
import {
  type CommandResult,
  type Driver,
  type GuestWorkload,
  PARTLY_STOPPED,
  type ProcessState,
  type ServiceWorkload,
} from './workloads.ts';
import { rootShells } from './root-shell.ts';
import type { MonitorHost } from './container-checks.ts';

const UNFINISHED = 'unfinished';
const digestOf = (network?: ServiceNetwork): string => hash('sha256', JSON.stringify(network ?? null));

/**
 * Starts, inspects and stops the containers of services. Every step can be interrupted: while the file `waiting` exists
 * and no starter runs, the next `start` continues.
 */
export class ContainerDriver implements Pick<Driver, 'exec' | 'inspect' | 'ownsPort' | 'start' | 'stop'> {
  readonly nameServers: NameServers;
  readonly dockerNeighbours = new DockerNeighbours();
  readonly #root: string;
  readonly #host: MonitorHost;
  /** The monitor of each service, by service name. */
  readonly #monitors = new Map<string, ContainerMonitor>();
  /** The removals that `removeLeftovers` has in progress, by service name. A start waits for its service's removal. */
  readonly #removals = new Map<string, Promise<unknown>>();
  /** `inspect` stops a service that it finds ended, also while another stop is deleting its folder. */
  readonly #stops = new KeyedLock();
  #oneOffs = randomInt(ONE_OFF_HOSTS.count);

  /** `root` holds a folder for each service. */
  constructor(root: string, host: MonitorHost) {
    this.#host = host;
    this.#root = root;
    this.nameServers = new NameServers(root);
  }

  /** Starts the containers that do not run with these settings already. */
  async start(service: ServiceWorkload): Promise<void> {
    const { name, version, volumes } = service;
    const group = service.group as ContainerGroup;
    const folder = this.#folderOf(name);
    await this.#removals.get(name);
    if (folder.exists) {
      const running = folder.readPlan();
      const keepsNetwork = usesIpv6(running.containers) === usesIpv6(Object.values(specsOf(group)));
      await (keepsNetwork && keepsVolumes(running, volumes) ? this.stopChanged(service) : this.stop(name, true));
    }
    const previous = folder.exists ? folder.readPlan() : undefined;
    const plan = planOf(service, group, previous);
    const hasMemoryController = systemdHasController('memory');
    const files = serviceFiles(
      { service, group, plan, folder: folder.path, hasMemoryController },
      peerRecordsIn(folder),
    );
    const kept = previous === undefined ? [] : await this.#takeOver(service, previous);
    const skipped = service.finished?.filter((each) => !kept.includes(each)) ?? [];
    const finished = [...kept, ...skipped];
    const missing = plan.containers.map((each) => each.name).filter((each) => !finished.includes(each));
    const settled = [...finished, ...(service.unstarted ?? [])];
    const withheld = withheldContainers(specsOf(group), service.missingDevices, settled);
    const startable = missing.filter(
      (each) => !settled.includes(each) && !withheld.some(({ container }) => container === each),
    );
    folder.writeText('waiting', 'its containers are starting');
    folder.remove(['failure', 'peers.applied', ...missing.flatMap((each) => [`${each}.exit`, `${each}.error`])]);
    for (const each of skipped) markFinished(each, folder);
    folder.install(files);
    folder.writePlan({ ...plan, withheld });
    await gateContainers(new GateSetup(dirname(this.#root)), name, folder);
    const launch = (
      unit: string,
      description: string,
      command: readonly string[],
      more: readonly string[],
    ): Promise<string> => {
      const properties = ['LogLevelMax=notice', ...bindTo(volumes?.fence), ...more];
      return run(systemdRun({ name: unit, description, mode: 'supervised', properties, command }));
    };
    if (previous === undefined) {
      folder.writeText('peers.applied', digestOf(service.network));
      const down = `ExecStopPost=${folder.script('start', 'down').join(' ')}`;
      await launch(unitOf(name), DESCRIPTION_PREFIX + version, ['/bin/true'], ['RemainAfterExit=yes', down]);
    }
    this.#monitorOf(name).watchStart(service.isResumed === true);
    const up = folder.script('start', 'up', ...startable);
    await launch(starterUnit(name), `roboNet start of service ${name}`, up, bindTo(unitOf(name)));
  }

  /**
   * Returns the service's state, and starts the health checks that are due. Throws, once, if a container could not be
   * started.
   */
  async inspect(service: string): Promise<ProcessState | undefined> {
    const folder = this.#folderOf(service);
    const state = await this.#monitorOf(service).observe();
    const failure = folder.read('failure');
    const down = state?.containers?.filter((each) => each.state === 'restarting' || each.state === 'failed') ?? [];
    const errors = [failure, ...down.map(({ name }) => folder.read(`${name}.error`))];
    // The app is not at fault, so it starts again at once, on a new network.
    const needsNewNetwork = errors.some((error) => isAddressLeaked(error ?? ''));
    if (needsNewNetwork || (!failure && state === undefined)) {
      await this.stop(service);
      return undefined;
    }
    if (!failure) return state;
    const plan = folder.readPlan();
    if (plan.version === undefined || isNetworkDamaged(failure)) await this.stop(service);
    else folder.writePlan({ ...plan, version: PARTLY_STOPPED });
    folder.remove(['failure']);
    throw new Error(failure);
  }

  stop(service: string, keepsContainers = false): Promise<void> {
    return this.#stops.run(service, () => this.#stop(service, keepsContainers));
  }

  async #stop(service: string, keepsContainers: boolean): Promise<void> {
    const folder = this.#folderOf(service);
    upgradeRemoval(service, folder);
    if (keepsContainers && folder.exists) await this.#preventRemoval(service);
    await stopUnits([unitOf(service)]);
    await stopUnits(folder.readPlan().containers.map(({ name }) => containerUnit(service, name)));
    // The unit may have failed to start, or its own run of the script may have been killed.
    const needsRemoval = folder.readPlan().version !== undefined && folder.read('removed') === undefined;
    // A shutdown keeps the containers. systemd would also refuse the removal's unit, and the fence waits for this stop.
    if (needsRemoval && !(await isSystemStopping()))
      await runAsRoot('removal of containers', folder.script('start', 'down'));
    this.#monitors.get(service)?.close();
    this.#monitors.delete(service);
    folder.delete();
  }

  async stopChanged(next: ServiceWorkload): Promise<void> {
    const { name: service, group } = next;
    const folder = this.#folderOf(service);
    if (group === undefined || !(await this.#canStopPartly(service))) return this.stop(service);
    const changed = folder.readPlan().containers.flatMap((each) => (isKept(each, next) ? [] : each.name));
    await this.#stopContainers(service, changed);
    const removed = changed.filter((name) => !Object.hasOwn(group.containers, name));
    for (const name of removed) await runAsRoot('removal of a container', folder.script(`${name}.sh`, 'remove'));
    const plan = folder.readPlan();
    folder.writePlan({ ...plan, containers: plan.containers.filter(({ name }) => !removed.includes(name)) });
  }

  async stopFailing(service: string): Promise<void> {
    const { failing } = this.#monitorOf(service);
    if (failing === undefined || !(await this.#canStopPartly(service))) await this.stop(service);
    else if (failing.length > 0) await this.#stopContainers(service, failing);
  }

  async stopContainers(service: string, names: readonly string[]): Promise<void> {
    await ((await this.#canStopPartly(service)) ? this.#stopContainers(service, names) : this.stop(service));
  }

  addressOf(service: string, container: string): string | undefined {
    const folder = this.#folderOf(service);
    const hostNumber = folder.readPlan().containers.find(({ name }) => name === container)?.hostNumber;
    return hostNumber === undefined ? undefined : folder.read('gateway')?.replace(/\d+$/, String(hostNumber));
  }

  guardsRelay(service: string, port: number): boolean {
    return guardsListeners(this.#folderOf(service).read('firewall.loaded') ?? '', port);
  }

  async setNetwork(service: string, network: ServiceNetwork): Promise<void> {
    const folder = this.#folderOf(service);
    if (folder.read('peers.applied') === digestOf(network) || folder.readPlan().version === undefined) return;
    folder.writeText('peers.applied', UNFINISHED);
    folder.write(networkFiles(service, folder.readPlan(), network, peerRecordsIn(folder)));
    await rootShells.run(['timeout', '120', ...folder.script('firewall.sh')]);
    await rootShells.run(['timeout', '120', ...folder.script('start', 'peers')]);
    // A start may have written other peers meanwhile.
    if (folder.read('peers.applied') === UNFINISHED) folder.writeText('peers.applied', digestOf(network));
  }

  async removeLeftovers(services: readonly string[]): Promise<void> {
    const files = existsSync(NETWORKS_FOLDER) ? readdirSync(NETWORKS_FOLDER) : [];
    for (const service of files.flatMap((name) => serviceOfNetwork(name) ?? [])) {
      if (services.includes(service) || this.#folderOf(service).exists) continue;
      const removal = runAsRoot('removal of containers', ['/bin/sh', '-c', networkScript(service, 'remove_service')]);
      this.#removals.set(service, removal);
      await removal.finally(() => this.#removals.delete(service));
    }
  }

  async upgradeRunning(): Promise<void> {
    const services = existsSync(this.#root) ? readdirSync(this.#root) : [];
    for (const service of services) upgradeRemoval(service, this.#folderOf(service));
    for (const service of services)
      if (existsSync(join(NETWORKS_FOLDER, `robonet-${service}.json`)))
        await runAsRoot('update of a firewall', ['/bin/sh', '-c', networkScript(service, 'add_sandbox_chain')]);
    for (const command of services.flatMap((service) => journalRegistrations(this.#folderOf(service))))
      await runAsRoot('registration of mounted files', command);
  }

  /** Runs a command in the service's container that starts last. */
  exec({ name }: ServiceWorkload, command: readonly string[], timeoutMs: number): Promise<CommandResult> {
    const child = this.attach(name, this.#folderOf(name).readPlan().containers.at(-1)?.name, command);
    child.stdin?.end();
    return resultOf(child, timeoutMs);
  }

  /** Always true, because Podman itself binds a published port. */
  ownsPort(): Promise<boolean> {
    return Promise.resolve(true);
  }

  async takenPorts(service: string, wanted: ContainerGroup): Promise<readonly string[]> {
    const folder = this.#folderOf(service);
    // The ports of a service that so far ran without containers are not known.
    if (!folder.exists && invocationOf(unitOf(service)) !== '') return [];
    const own = folder.readPlan().ports;
    const listeners = listenersOf('self');
    const taken = hostPortsOf(wanted).filter((port) => listeners.some((listener) => isInTheWay(listener, port)));
    return taken.map(portLabel).filter((label) => !own.includes(label));
  }

  attach(
    service: string,
    container: string | undefined,
    command: readonly string[],
    options: ExecOptions = {},
  ): Spawned {
    const name = this.#find(service, container);
    if (options.oneOff === true) return this.#runOnce(service, name, command, options);
    if (command.length === 0 && options.archive === undefined) throw new Error('give a command');
    // Podman also copies the files of a container that has exited.
    const canCopy = options.archive !== undefined && this.#folderOf(service).read(`${name}.pid`) !== undefined;
    if (!canCopy && !this.#monitorOf(service).isAlive(name)) throw new Error(`container ${name} is not running`);
    const target = podmanName(service, name);
    const isPlain = [options.user, options.terminal, options.archive].every((option) => option === undefined);
    const direct = isPlain ? execThroughRuntime(this.#folderOf(service), name, target, command) : undefined;
    return spawnConfined(direct ?? execInContainer(target, command, options), true);
  }

  async restart(service: string, container: string | undefined): Promise<void> {
    const name = this.#find(service, container);
    const unit = containerUnit(service, name);
    const folder = this.#folderOf(service);
    const { restarting } = this.#monitorOf(service);
    this.#requireStarted(service, name);
    restarting.add(name);
    try {
      await stopUnits([unit]);
      // systemd keeps a stopped unit while another is ordered after it.
      const isLoaded = (await showUnits([unit]))[0]?.['LoadState'] === 'loaded';
      if (isLoaded) await outputOf(['systemctl', 'reset-failed', unit]);
      folder.remove([`${name}.exit`, `${name}.error`]);
      const launch = isLoaded ? ['systemctl', 'start', unit] : folder.script(`${name}.sh`, 'launch');
      const { code, stderr } = await outputOf(launch, 10 * MINUTE);
      if (code === 0) return;
      throw new Error(
        `container ${name} cannot start: ${launchErrorOf(`${stderr}\n${folder.read(`${name}.error`) ?? ''}`)}`,
      );
    } finally {
      restarting.delete(name);
    }
  }

  runGuest({ name, twin, workload }: GuestWorkload, command: readonly string[], options: ExecOptions): Spawned {
    const folder = this.#folderOf(workload.name);
    const plan = folder.readPlan();
    if (folder.read('gateway') === undefined) throw new Error(`${workload.name} is starting or moving`);
    const service = { ...workload, volumes: { paths: { ...workload.volumes?.paths, ...plan.volumes?.paths } } };
    const hasMemoryController = systemdHasController('memory');
    const context = {
      service,
      group: workload.group as ContainerGroup,
      plan,
      folder: folder.path,
      hasMemoryController,
    };
    const hostNumber = plan.containers.find((each) => each.name === twin)?.hostNumber;
    folder.write(guestFiles(context, { name, isPermanent: false, hostNumber }));
    return this.#runOnce(workload.name, name, command, options);
  }

  async startJob(service: string, job: Job): Promise<void> {
    const container = this.#find(service, job.container);
    if (!this.#monitorOf(service).isAlive(container)) throw new Error(`container ${container} is not running`);
    await startJob(service, this.#folderOf(service), job);
  }

  inspectJob(service: string, name: string): JobState | undefined {
    return inspectJob(service, this.#folderOf(service), name);
  }

  #runOnce(service: string, name: string, command: readonly string[], { user = '', terminal }: ExecOptions): Spawned {
    const folder = this.#folderOf(service);
    const { version, volumes, containers, unstarted = [] } = folder.readPlan();
    if (version === undefined)
      throw new Error(`an earlier release started ${service}; run \`robonet app restart ${service}\` first`);
    const isUnstarted = unstarted.includes(name) || !containers.some((each) => each.name === name);
    const isPrepared = folder.read(`${name}.hosts`) !== undefined;
    const hasFinishedBefore = !isPrepared && folder.read(`${name}.exit`) !== undefined;
    if (!isUnstarted && !isPrepared && !hasFinishedBefore)
      throw new Error(`container ${name} has not been started yet`);
    this.#oneOffs = (this.#oneOffs + 1) % ONE_OFF_HOSTS.count;
    const id = `_run-${randomBytes(4).toString('hex')}`;
    const container = podmanName(service, id);
    const hostNumber = String(ONE_OFF_HOSTS.first + this.#oneOffs);
    const action = isUnstarted || hasFinishedBefore ? 'alone' : 'once';
    const words = folder.script(`${name}.sh`, action, container, hostNumber, user, terminal?.term ?? '', ...command);
    const unit = {
      name: containerUnit(service, id),
      description: `roboNet one-off container of service ${service}`,
      properties: ['TimeoutStopSec=10s', ...bindTo(unitOf(service)), ...bindTo(volumes?.fence)],
      command: terminal === undefined ? words : inTerminal(words, terminal),
    };
    return spawnConfined(temporaryContainer(container, unit), true);
  }

  /**
   * Throws if the container waits for a hardware device or is stopped for an update. It must not write while its
   * volumes are saved.
   */
  #requireStarted(service: string, name: string): void {
    const { version, containers, withheld = [], unstarted = [] } = this.#folderOf(service).readPlan();
    if (unstarted.includes(name)) throw new Error(`container ${name} is stopped`);
    const device = withheld.find(({ container }) => container === name)?.device;
    if (device !== undefined) throw new Error(`container ${name} waits for the device ${device}`);
    if (version !== undefined && containers.find((each) => each.name === name)?.fingerprint === undefined)
      throw new Error(`container ${name} is about to start again already`);
  }

  /** Returns the containers of the previous plan that need no new start. */
  async #takeOver(next: ServiceWorkload, previous: Plan): Promise<readonly string[]> {
    const folder = this.#folderOf(next.name);
    const kept = previous.containers.filter((each) => isKept(each, next));
    if (kept.length === 0) return [];
    const units = await showUnits(kept.map(({ name }) => containerUnit(next.name, name)));
    return kept.flatMap((container, index) => {
      const { name, isPermanent } = container;
      const unit = units[index] ?? {};
      folder.writeText(`${name}.restarts`, unit['NRestarts'] ?? '0');
      const isRepeated = previous.version !== next.version && next.repeated?.includes(name) === true;
      const isDone = !isPermanent && !isRepeated && hasCompleted(container, folder);
      return isDone || !hasEnded(unit) ? name : [];
    });
  }

  /**
   * Replaces the script that the service's unit runs when it stops. If the stop is interrupted, `waiting` makes the
   * next start write that script again.
   */
  async #preventRemoval(service: string): Promise<void> {
    const folder = this.#folderOf(service);
    await stopUnits([starterUnit(service)]);
    await awaitStarts(folder.readPlan().containers.map(({ name }) => containerUnit(service, name)));
    folder.writeText('waiting', 'its containers are stopping');
    // Without the file `removed`, the stop would run the script a second time.
    folder.writeText('start', networkScript(service, 'suspend_service; : >"${0%/*}/removed"'));
  }

  async #canStopPartly(service: string): Promise<boolean> {
    const [{ SubState, Job = '' } = {}] = await showUnits([unitOf(service)]);
    return SubState === 'exited' && Job === '' && this.#folderOf(service).readPlan().version !== undefined;
  }

  async #stopContainers(service: string, names: readonly string[]): Promise<void> {
    const folder = this.#folderOf(service);
    await stopUnits([starterUnit(service)]);
    folder.writeText('waiting', 'its containers are restarting');
    const plan = folder.readPlan();
    const containers = plan.containers.map((each) =>
      names.includes(each.name) ? { ...each, fingerprint: undefined } : each,
    );
    folder.writePlan({ ...plan, containers });
    const units = names.toReversed().map((name) => containerUnit(service, name));
    await awaitStarts(units);
    await stopUnits(units);
    folder.remove(names.map((name) => `${name}.exit`));
  }

  #find(service: string, container: string | undefined): string {
    const names = this.#folderOf(service)
      .readPlan()
      .containers.map(({ name }) => name);
    const found = container === undefined && names.length === 1 ? names[0] : names.find((name) => name === container);
    if (found !== undefined) return found;
    throw new Error(
      names.length === 0
        ? `service ${service} has no containers on this node; it may be starting or moving`
        : `name one of its containers: ${names.join(', ')}`,
    );
  }

  #folderOf(service: string): ServiceFolder {
    return new ServiceFolder(join(this.#root, service));
  }

  #monitorOf(service: string): ContainerMonitor {
    const monitor = this.#monitors.get(service) ?? new ContainerMonitor(service, this.#folderOf(service), this.#host);
    this.#monitors.set(service, monitor);
    return monitor;
  }
}

/** Returns the records of the service's former peers, followed by those of its present peers. */
function peerRecordsIn(folder: ServiceFolder): string {
  return ['peers.former', 'peers.records'].map((name) => folder.read(name) ?? '').join('\n');
}
