/** Observes the containers of one service, from its start until all of them are stopped. */
import { restartsTogether } from './migrations.ts';
import { existsSync, type FSWatcher, watch } from 'node:fs';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { invocationOf } from '../sandbox/systemd-run.ts';
import { ContainerChecks, type MonitorHost } from './container-checks.ts';
import type { ServiceFolder } from './container-folder.ts';
import { FailureCounter, hasCompleted, hasFinished, isRepeating } from './container-exits.ts';
import type { Plan, PlannedContainer } from './container-plan.ts';
import { containerUnit } from './container-arguments.ts';
import { hasEnded, isStopping, showUnits, starterUnit, type Unit } from './container-units.ts';
import type { ContainerFigures, ContainerStatus } from './containers.ts';
import { listenersOf, socketCountsOf, whyUnreachable } from './listening.ts';
import { DESCRIPTION_PREFIX, unitOf } from './systemd-driver.ts';
import { PARTLY_STOPPED, type ProcessState } from './workloads.ts';
import { type Exit, exitCodeOf } from './exit.ts';
import { usageOf } from './container-usage.ts';
import { systemClock } from '../time/clock.ts';

/** The time that a container must be up before it counts as running, so that one that exits at once never does. */
const UPTIME_MS_MIN = 2 * SECOND;
/**
 * How long systemd's last response is cached while no file shows a change. `STARTING_MS` applies instead while the
 * starter runs.
 */
const SETTLED_MS = 5 * MINUTE;
const STARTING_MS = 3 * SECOND;
/**
 * How long systemd's response is cached while the starter waits only for Podman. When many apps start at once, each
 * query delays them all.
 */
const LAUNCHING_MS = 30 * SECOND;
/**
 * How long a container's listening state is cached while its socket counts are unchanged. A new connection can hide a
 * closed listener for this long.
 */
const LISTENING_MS = 30 * SECOND;

const NAME_PROBLEMS = {
  starting: 'its containers do not resolve each other yet',
  unhealthy: 'its containers cannot resolve each other (a firewall must accept UDP ports 53 and 10053 from podman*)',
  healthy: undefined,
};

interface Condition extends Pick<ContainerStatus, 'state'> {
  /** True if the container is `starting` only because it has not been up for the minimum time. */
  readonly lacksUptime?: boolean;
}

type Observed = PlannedContainer & Condition & { readonly unit: Unit };

const isRunning = (pid: string): boolean => existsSync(`/proc/${pid}`);

const uptimeOf = (unit: Unit): number =>
  Number(process.hrtime.bigint() / 1_000n) / 1_000 - Number(unit['ActiveEnterTimestampMonotonic']) / 1_000;

export class ContainerMonitor {
  /** The containers that somebody is restarting. */
  readonly restarting = new Set<string>();
  /** The containers that were at fault in the last observation. Undefined if restarting single ones cannot help. */
  failing: readonly string[] | undefined;
  readonly #service: string;
  readonly #folder: ServiceFolder;
  readonly #checks: ContainerChecks;
  readonly #host: MonitorHost;
  #shown: { readonly signs: string; readonly until: number; readonly units: readonly Unit[] } | undefined;
  /** Each container's process id and socket counts when it was last seen listening, by container name. */
  readonly #listening = new Map<string, { readonly signs: string; readonly until: number }>();
  readonly #failures = new FailureCounter();
  /** `ServiceWorkload.isResumed` of the last start. */
  #isResumed = false;
  #watcher: FSWatcher | undefined;
  #uptimeTimer: NodeJS.Timeout | undefined;

  constructor(service: string, folder: ServiceFolder, host: MonitorHost) {
    this.#service = service;
    this.#folder = folder;
    this.#host = host;
    this.#checks = new ContainerChecks(service, folder, host);
  }

  /** Watches the service's folder, and reports when the start ends or fails. Call it before the starter runs. */
  watchStart(isResumed: boolean): void {
    this.close();
    this.#isResumed = isResumed;
    try {
      this.#watcher = watch(this.#folder.path, { persistent: false }, (_event, name) => {
        const isOver =
          name === 'waiting'
            ? this.#folder.read(name) === undefined
            : name === 'failure' && Boolean(this.#folder.read(name));
        if (!isOver) return;
        this.close();
        this.#host.onChange(this.#service);
      }).on('error', () => this.close());
    } catch {
      // The node's apps have used up inotify. The next inspection finds the end of the start.
    }
  }

  close(): void {
    this.#watcher?.close();
    clearTimeout(this.#uptimeTimer);
  }

  /**
   * Returns the service's current state, and starts the checks that are due. Undefined if the service's unit is gone.
   */
  async observe(): Promise<ProcessState | undefined> {
    const { unstarted = [], ...whole } = this.#folder.readPlan();
    const plan = { ...whole, containers: whole.containers.filter(({ name }) => !unstarted.includes(name)) };
    const wereRestarting = new Set(this.restarting);
    const [parent = {}, starter = {}, ...units] = await this.#unitsOf(plan);
    if (parent['LoadState'] !== 'loaded') return undefined;
    const containers = plan.containers.map((each, index): Observed => {
      const unit = units[index] ?? {};
      const isRestarting = wereRestarting.has(each.name) || this.restarting.has(each.name);
      return { ...each, unit, ...(isRestarting ? { state: 'starting' } : this.#conditionOf(each, unit)) };
    });
    const inState = (...states: readonly ContainerStatus['state'][]): readonly Observed[] =>
      containers.filter(({ state }) => states.includes(state));
    const waiting = this.#folder.read('waiting');
    const isStarting = plan.version !== undefined && waiting !== undefined && !hasEnded(starter);
    const isUnfinished = plan.version !== undefined && waiting !== undefined;
    // Somebody has stopped its unit, which systemd does not undo.
    const wasStopped = inState('failed', 'completed').some(({ isPermanent, unit }) => isPermanent && hasEnded(unit));
    const version = plan.version ?? (parent['Description'] ?? '').slice(DESCRIPTION_PREFIX.length);

    const down = inState('restarting', 'failed');
    const { withheld = [] } = plan;
    const isWithheld = ({ name }: Observed): boolean => withheld.some(({ container }) => container === name);
    const allUnready = inState('waiting', 'starting', 'unhealthy').filter((each) => !isWithheld(each));
    const [unready] = allUnready;
    const finished = inState('completed').flatMap((each) => (hasFinished(each, this.#folder) ? each.name : []));
    const lasting = containers.filter((each) => !isRepeating(each, this.#folder));
    const notListening = inState('running', 'healthy').flatMap((each) => {
      const why = this.#whyNotListening(each);
      return why === undefined ? [] : { name: each.name, why: `container ${each.name} ${why}` };
    });
    const names =
      waiting === undefined
        ? this.#checks.names(lasting.filter(({ unit }) => unit['SubState'] === 'running'))
        : 'starting';
    const isOtherwiseReady = names === 'healthy' && down.length === 0;
    const awaitsOnlyUptime =
      unready !== undefined &&
      isOtherwiseReady &&
      allUnready.every((each) => each.lacksUptime === true && this.#whyNotListening(each) === undefined);
    const culprits = [down, inState('unhealthy'), inState('starting')].find(({ length }) => length > 0);
    const isLeftToPolicy = ({ state, hasRestartLimit }: Observed): boolean =>
      hasRestartLimit === true && (state === 'restarting' || state === 'failed');
    this.failing =
      names === 'unhealthy' ? undefined : culprits?.flatMap((each) => (isLeftToPolicy(each) ? [] : each.name));

    const failures = containers.map((each) => this.#failures.count(each, this.#restartsOf(each), this.#folder));
    const restarts = failures.reduce((total, each) => total + each, 0);
    const ended = down[0] ?? containers[failures.findIndex((each) => each > 0)];
    const figures = Object.fromEntries(containers.map((each) => [each.name, this.#figuresOf(each)]));
    const usages = Object.values(figures);
    const sum = (key: 'cpuSeconds' | 'memoryBytes'): number => usages.reduce((total, each) => total + each[key], 0);
    const pids = inState('running', 'healthy')
      .filter((each) => lasting.includes(each))
      .map(({ name }) => ({ name, pid: this.#pidOf(name) }));
    const cause = unready?.state === 'unhealthy' ? `: its health check ${this.#checks.failureOf(unready.name)}` : '';
    const ofContainer = unready && `container ${unready.name} is ${unready.state}${cause}`;
    return {
      version: !isStarting && (isUnfinished || wasStopped) ? PARTLY_STOPPED : version,
      pid: down.length === 0 ? Number(parent['ExecMainPID']) + restarts : 0,
      restarts,
      exit: ended && this.#exitOf(ended.name),
      usage: { cpuSeconds: sum('cpuSeconds'), memoryBytes: sum('memoryBytes') },
      containers: containers.map(({ name, state }) => ({ name, state })),
      figures,
      ...(unstarted.length > 0 && { unstarted }),
      ...(withheld.length > 0 && { withheld }),
      ...(finished.length > 0 && { finished }),
      ...(restartsTogether(plan) && { restartsTogether: true }),
      ...(isStopping(parent) && { isStopping: true }),
      ...(awaitsOnlyUptime && { awaitsOnlyUptime }),
      notListening,
      findExited: () => pids.find(({ pid }) => !isRunning(pid))?.name,
      hasBrokenDns: names === 'unhealthy',
      unready: names === 'unhealthy' ? NAME_PROBLEMS[names] : (waiting ?? ofContainer ?? NAME_PROBLEMS[names]),
    };
  }

  /**
   * Returns the systemd state of the service's unit, its starter and its containers. The result is cached until their
   * files show a change, or it expires.
   */
  async #unitsOf({ containers }: Plan): Promise<readonly Unit[]> {
    const service = this.#service;
    const folder = this.#folder;
    const parent = invocationOf(unitOf(service));
    const waiting = folder.read('waiting');
    const isLaunching = waiting?.startsWith('waiting for') === false;
    const starter = waiting === undefined ? undefined : invocationOf(starterUnit(service));
    const isStarting = starter !== undefined && starter !== '';
    const alive = containers.map(({ name }) => this.isAlive(name));
    const ofContainers = containers.map(({ name }, index) => {
      const exit = folder.read(`${name}.exit`);
      return isStarting && exit === undefined
        ? name
        : [name, exit, alive[index], invocationOf(containerUnit(service, name))];
    });
    const signs = JSON.stringify([parent, starter, isLaunching, ofContainers]);
    const now = systemClock.mono();
    if (parent !== '' && this.#shown?.signs === signs && now < this.#shown.until) return this.#shown.units;
    const units = await showUnits([
      unitOf(service),
      starterUnit(service),
      ...containers.map(({ name }) => containerUnit(service, name)),
    ]);
    const isAtRest = (unit: Unit, index: number): boolean =>
      hasEnded(unit) || (unit['SubState'] === 'running' && alive[index] === true);
    const hasStarterEnded = starter === undefined || (starter === '' && hasEnded(units[1] ?? {}));
    const isSettled = hasStarterEnded && !isStopping(units[0] ?? {}) && units.slice(2).every(isAtRest);
    const startingMs = isLaunching ? LAUNCHING_MS : STARTING_MS;
    this.#shown = { signs, units, until: now + (isSettled ? SETTLED_MS : Number(isStarting) * startingMs) };
    return units;
  }

  /**
   * Whether the container's own process exists. The unit's state is not enough: its main process, conmon, outlives the
   * container while Podman cleans up.
   */
  isAlive(name: string): boolean {
    return isRunning(this.#pidOf(name));
  }

  #conditionOf(container: PlannedContainer, unit: Unit): Condition {
    const { name, check } = container;
    if (hasEnded(unit)) {
      if (this.#folder.read(`${name}.exit`) === undefined) return { state: 'waiting' };
      return { state: hasCompleted(container, this.#folder) ? 'completed' : 'failed' };
    }
    const upMs = uptimeOf(unit);
    const isUp = unit['SubState'] === 'running' && this.isAlive(name);
    const isRepeated = isRepeating(container, this.#folder);
    if (isRepeated && !(isUp && upMs >= UPTIME_MS_MIN)) return { state: 'completed' };
    if (unit['SubState']?.startsWith('auto-restart') === true) return { state: 'restarting' };
    if (!isUp) return { state: 'starting' };
    const state = check === undefined ? 'running' : this.#checks.health(name, unit['MainPID'] ?? '', check);
    // Its runs may be shorter than its check's interval, and must not make the service unready each time.
    if (isRepeated && state === 'starting') return { state: 'running' };
    const needsUptime = !this.#isResumed || Number(unit['NRestarts'] ?? 0) > 0;
    if (needsUptime && upMs < UPTIME_MS_MIN) {
      clearTimeout(this.#uptimeTimer);
      this.#uptimeTimer = systemClock
        .after(Math.ceil(UPTIME_MS_MIN - upMs), () => this.#host.onChange(this.#service))
        .unref();
      return { state: 'starting', lacksUptime: state === 'running' || state === 'healthy' };
    }
    return { state };
  }

  /**
   * Returns why the container cannot be reached on its published ports, or undefined. Podman publishes a port whether
   * or not the container listens on it.
   */
  #whyNotListening({ name, published = [] }: PlannedContainer): string | undefined {
    if (published.length === 0) return undefined;
    const pid = this.#pidOf(name);
    const signs = `${pid} ${socketCountsOf(pid)}`;
    const known = this.#listening.get(name);
    if (known?.signs === signs && systemClock.mono() < known.until) return undefined;
    const why = whyUnreachable(published, listenersOf(pid));
    if (why === undefined) this.#listening.set(name, { signs, until: systemClock.mono() + LISTENING_MS });
    else this.#listening.delete(name);
    return why;
  }

  /**
   * Returns a container's restarts since the service's last start, through which the container may have kept running.
   */
  #restartsOf({ name, unit }: Observed): number {
    return Math.max(0, Number(unit['NRestarts'] ?? 0) - Number(this.#folder.read(`${name}.restarts`) ?? 0));
  }

  #figuresOf(container: Observed): ContainerFigures {
    const { name, unit } = container;
    const hasExited = this.#folder.read(`${name}.exit`) !== undefined;
    return {
      ...usageOf(containerUnit(this.#service, name), this.#pidOf(name)),
      restarts: this.#restartsOf(container),
      uptimeMs: unit['SubState'] === 'running' && this.isAlive(name) ? Math.round(uptimeOf(unit)) : undefined,
      exitCode: hasExited ? exitCodeOf(this.#exitOf(name)) : undefined,
    };
  }

  #exitOf(name: string): Exit {
    const [how, status = ''] = (this.#folder.read(`${name}.exit`) ?? '').split(' ');
    return how === 'exited'
      ? { container: name, kind: 'exited', code: Number(status) }
      : { container: name, kind: 'killed', signal: status };
  }

  #pidOf(name: string): string {
    return this.#folder.read(`${name}.pid`) || '0';
  }
}
