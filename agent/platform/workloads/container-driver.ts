/** Runs each container of a service as a transient unit that is bound to the service's own unit (docs/internals/containers.md). */
import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { systemClock } from '../time/clock.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import type { ContainerEngine, ContainerGroup, ContainerStatus, ExecOptions } from './containers.ts';
import { outputOf, type Spawned, spawnConfined } from '../sandbox/execution.ts';
import { listUnits, systemdRun } from '../sandbox/systemd-run.ts';
import { systemdHasController } from '../sandbox/this-machine.ts';
import type { CommandResult, Driver, ProcessState, ServiceWorkload } from './workloads.ts';
import { podmanName } from './container-arguments.ts';
import {
  bindTo,
  containerUnit,
  hasEnded,
  hostPortsOf,
  launchErrorOf,
  type Plan,
  portLabel,
  serviceFiles,
} from './container-files.ts';
import { isInTheWay, listenersOf, whyUnreachable } from './listening.ts';
import { execInContainer, installPodman, loadedImages, loadImage, runAsRoot, unloadImage } from './podman.ts';
import { resultOf } from './probes.ts';
import { DESCRIPTION_PREFIX, run, unitOf } from './systemd-driver.ts';

/** Time between checks of a container that has not passed one yet. */
const FIRST_CHECKS_MS = 2 * SECOND;
/** A container that exits at once never counts as running. */
const UPTIME_MS_MIN = 2 * SECOND;
const UNIT_NOT_LOADED = 5;

type Unit = Readonly<Partial<Record<string, string>>>;

/** The checks of one process of a container. */
interface Checks {
  readonly pid: string;
  readonly since: number;
  dueAt: number;
  failures: number;
  state: 'starting' | 'healthy' | 'unhealthy';
}

export class ContainerDriver
  implements ContainerEngine, Pick<Driver, 'exec' | 'inspect' | 'ownsPort' | 'start' | 'stop'>
{
  readonly install = installPodman;
  readonly images = loadedImages;
  readonly load = loadImage;
  readonly unload = unloadImage;
  readonly #root: string;
  /** By unit. */
  readonly #checks = new Map<string, Checks>();
  /** The units that `restart` is replacing. */
  readonly #restarting = new Set<string>();

  /** `root` holds a folder for each service. */
  constructor(root: string) {
    this.#root = root;
  }

  async start(spec: ServiceWorkload): Promise<void> {
    const folder = join(this.#root, spec.name);
    const files = serviceFiles(spec, spec.group as ContainerGroup, {
      folder,
      hasMemoryController: systemdHasController('memory'),
    });
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    for (const { path, mode, content } of files) {
      const target = join(folder, path);
      mkdirSync(content === null ? target : dirname(target), { recursive: true });
      if (content !== null) writeFileSync(target, content, 'base64');
      // The agent's umask hides files from a container's other users.
      for (let parent = dirname(target); parent.length > folder.length; parent = dirname(parent))
        chmodSync(parent, 0o755);
      chmodSync(target, content === null ? mode | 0o700 : mode);
    }
    const script = ['/bin/sh', join(folder, 'start')];
    const properties = [
      'RemainAfterExit=yes',
      'LogLevelMax=notice',
      `ExecStopPost=${script.join(' ')} down`,
      ...bindTo(spec.volumes?.fence),
    ];
    await run(
      systemdRun({
        name: unitOf(spec.name),
        description: DESCRIPTION_PREFIX + spec.version,
        mode: 'supervised',
        properties,
        command: [...script, 'up'],
      }),
    );
  }

  /** Also starts the health checks that are due. Stops the service and throws if its containers could not be started. */
  async inspect(service: string): Promise<ProcessState | undefined> {
    const { containers } = this.#planOf(service);
    const replaced = new Set(this.#restarting);
    const keys =
      'LoadState,SubState,Job,Description,MainPID,ExecMainPID,NRestarts,ActiveEnterTimestampMonotonic,CPUUsageNSec,MemoryCurrent';
    const shown = await run([
      'systemctl',
      'show',
      `--property=${keys}`,
      unitOf(service),
      ...containers.map(({ name }) => containerUnit(service, name)),
    ]);
    const [parent = {}, ...units] = shown
      .split('\n\n')
      .map((block): Unit =>
        Object.fromEntries([...block.matchAll(/^(\w+)=(.*)$/gm)].map(([, key = '', value]) => [key, value])),
      );
    const failure = this.#read(service, 'failure');
    if (parent['LoadState'] !== 'loaded' || failure !== undefined) {
      await this.stop(service);
      if (failure === undefined) return undefined;
      throw new Error(failure);
    }
    const statuses = containers.map((each, index): ContainerStatus => ({
      name: each.name,
      state: [replaced, this.#restarting].some((set) => set.has(containerUnit(service, each.name)))
        ? 'starting'
        : this.#stateOf(service, each, units[index] ?? {}),
    }));
    // Somebody has stopped its unit, which systemd does not undo.
    if (
      statuses.some(
        ({ state }, index) => containers[index]?.isPermanent === true && (state === 'failed' || state === 'completed'),
      )
    )
      return this.stop(service).then(() => undefined);
    // An unknown figure is "[not set]" or 2^64 - 1.
    const sum = (key: string): number =>
      units.reduce((total, unit) => total + (Number(unit[key]) < 2 ** 63 ? Number(unit[key]) : 0), 0);
    const down = statuses.find(({ state }) => state === 'restarting' || state === 'failed');
    const unready = statuses.find(({ state }) => state === 'waiting' || state === 'starting' || state === 'unhealthy');
    const [how, status = ''] = (this.#read(service, `${down?.name ?? ''}.exit`) ?? '').split(' ');
    return {
      version: (parent['Description'] ?? '').slice(DESCRIPTION_PREFIX.length),
      pid: down === undefined ? Number(parent['ExecMainPID']) + sum('NRestarts') : 0,
      restarts: sum('NRestarts'),
      exit: `of container ${down?.name ?? ''} ${how === 'exited' ? 'exited with code' : 'was killed by signal'} ${status}`,
      usage: { cpuSeconds: sum('CPUUsageNSec') / 1e9, memoryBytes: sum('MemoryCurrent') },
      containers: statuses,
      unready:
        unready === undefined
          ? this.#unreachable(service, containers, statuses)
          : (this.#read(service, 'waiting') ?? `container ${unready.name} is ${unready.state}`),
    };
  }

  async stop(service: string): Promise<void> {
    const units = this.#planOf(service).containers.map(({ name }) => containerUnit(service, name));
    await run(['systemctl', 'stop', unitOf(service)], { acceptedCode: UNIT_NOT_LOADED, timeoutMs: 0 });
    if (units.length > 0) await run(['systemctl', 'stop', ...units], { acceptedCode: UNIT_NOT_LOADED, timeoutMs: 0 });
    for (const unit of units) this.#checks.delete(unit);
    rmSync(join(this.#root, service), { recursive: true, force: true });
  }

  /** In the container that starts last. */
  exec({ name }: ServiceWorkload, command: readonly string[], timeoutMs: number): Promise<CommandResult> {
    const child = this.attach(name, this.#planOf(name).containers.at(-1)?.name, command);
    child.stdin?.end();
    return resultOf(child, timeoutMs);
  }

  /** Podman holds a published port. */
  ownsPort(): Promise<boolean> {
    return Promise.resolve(true);
  }

  async takenPorts(service: string, wanted: ContainerGroup): Promise<readonly string[]> {
    // The ports of a service that so far ran without containers are not known.
    if (!existsSync(join(this.#root, service)) && (await listUnits(unitOf(service))).length > 0) return [];
    const own = this.#planOf(service).ports;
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
    return spawnConfined(execInContainer(podmanName(service, this.#find(service, container)), command, options), true);
  }

  async restart(service: string, container: string | undefined): Promise<void> {
    const name = this.#find(service, container);
    const unit = containerUnit(service, name);
    this.#restarting.add(unit);
    try {
      await run(['systemctl', 'stop', unit], { acceptedCode: UNIT_NOT_LOADED, timeoutMs: 0 });
      // systemd keeps a stopped unit while another is ordered after it, and then refuses to create it again.
      const isKept = (await run(['systemctl', 'show', '--value', '--property=LoadState', unit])).trim() === 'loaded';
      if (isKept) await outputOf(['systemctl', 'reset-failed', unit]);
      for (const stale of ['exit', 'error']) rmSync(join(this.#root, service, `${name}.${stale}`), { force: true });
      const launch = isKept
        ? ['systemctl', 'start', unit]
        : ['/bin/sh', join(this.#root, service, `${name}.sh`), 'launch'];
      const { code, stderr } = await outputOf(launch, 10 * MINUTE);
      if (code === 0) return;
      throw new Error(
        `container ${name} cannot start: ${launchErrorOf(`${stderr}\n${this.#read(service, `${name}.error`) ?? ''}`)}`,
      );
    } finally {
      this.#restarting.delete(unit);
    }
  }

  #stateOf(service: string, { name, check }: Plan['containers'][number], unit: Unit): ContainerStatus['state'] {
    if (hasEnded(unit)) {
      const exit = this.#read(service, `${name}.exit`);
      return exit === undefined ? 'waiting' : exit === 'exited 0' ? 'completed' : 'failed';
    }
    if (unit['SubState']?.startsWith('auto-restart') === true) return 'restarting';
    const upMs =
      Number(process.hrtime.bigint() / 1_000n) / 1_000 - Number(unit['ActiveEnterTimestampMonotonic']) / 1_000;
    // The unit's main process, conmon, outlives the container while Podman cleans up.
    const isAlive = existsSync(`/proc/${this.#read(service, `${name}.pid`) || '0'}`);
    if (unit['SubState'] !== 'running' || !isAlive || upMs < UPTIME_MS_MIN) return 'starting';
    if (check === undefined) return 'running';
    const key = containerUnit(service, name);
    const pid = unit['MainPID'] ?? '';
    const now = systemClock.mono();
    const known = this.#checks.get(key);
    const checks: Checks = known?.pid === pid ? known : { pid, since: now, dueAt: now, failures: 0, state: 'starting' };
    this.#checks.set(key, checks);
    if (checks.dueAt > now) return checks.state;
    checks.dueAt = Infinity;
    const record = (hasPassed: boolean): void => {
      const isExcused =
        checks.state === 'starting' && now - checks.since < check.startPeriodMs + check.retries * check.intervalMs;
      checks.failures = hasPassed || isExcused ? 0 : checks.failures + 1;
      if (hasPassed || checks.failures >= check.retries) checks.state = hasPassed ? 'healthy' : 'unhealthy';
      checks.dueAt =
        systemClock.mono() +
        (checks.state === 'healthy' ? check.intervalMs : Math.min(check.intervalMs, FIRST_CHECKS_MS));
    };
    runAsRoot(
      'health check',
      ['/bin/sh', join(this.#root, service, `${name}.sh`), 'check'],
      check.timeoutMs + 10 * SECOND,
    ).then(
      () => record(true),
      () => record(false),
    );
    return checks.state;
  }

  /** Podman accepts a published port whether or not the container uses it. */
  #unreachable(
    service: string,
    containers: Plan['containers'],
    statuses: readonly ContainerStatus[],
  ): string | undefined {
    for (const [index, { name, published = [] }] of containers.entries()) {
      if (published.length === 0) continue;
      if (statuses[index]?.state === 'completed') return `container ${name} has exited, so its ports are closed`;
      const why = whyUnreachable(published, listenersOf(this.#read(service, `${name}.pid`) || '0'));
      if (why !== undefined) return `container ${name} ${why}`;
    }
    return undefined;
  }

  #find(service: string, container: string | undefined): string {
    const names = this.#planOf(service).containers.map(({ name }) => name);
    const found = container === undefined && names.length === 1 ? names[0] : names.find((name) => name === container);
    if (found !== undefined) return found;
    throw new Error(
      names.length === 0
        ? `service ${service} has no containers on this node`
        : `name one of its containers: ${names.join(', ')}`,
    );
  }

  #planOf(service: string): Plan {
    return JSON.parse(this.#read(service, 'plan.json') || '{"containers":[],"ports":[]}') as Plan;
  }

  #read(service: string, name: string): string | undefined {
    try {
      return readFileSync(join(this.#root, service, name), 'utf8').trim();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      throw error;
    }
  }
}
