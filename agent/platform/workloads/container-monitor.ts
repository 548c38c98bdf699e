/** Observes the containers of one service, from its start until all of them are stopped. */
import { existsSync } from 'node:fs';
import { SECOND } from '#core/time/time.ts';
import { ContainerChecks } from './container-checks.ts';
import type { ServiceFolder } from './container-folder.ts';
import type { PlannedContainer } from './container-plan.ts';
import { containerUnit, hasEnded, isStopping, showUnits, starterUnit, type Unit } from './container-units.ts';
import type { ContainerStatus } from './containers.ts';
import { listenersOf, whyUnreachable } from './listening.ts';
import { DESCRIPTION_PREFIX, unitOf } from './systemd-driver.ts';
import { PARTLY_STOPPED, type ProcessState } from './workloads.ts';
import type { Exit } from './exit.ts';

/** A container that exits at once never counts as running. */
const UPTIME_MS_MIN = 2 * SECOND;

const NAME_PROBLEMS = {
  starting: 'its containers do not resolve each other yet',
  unhealthy: 'its containers cannot resolve each other',
  healthy: undefined,
};

type Observed = PlannedContainer & ContainerStatus & { readonly unit: Unit };

export class ContainerMonitor {
  /** The containers that somebody is restarting. */
  readonly restarting = new Set<string>();
  /** The containers that were at fault in the last observation. Undefined if restarting single ones cannot help. */
  failing: readonly string[] | undefined;
  readonly #service: string;
  readonly #folder: ServiceFolder;
  readonly #checks: ContainerChecks;

  constructor(service: string, folder: ServiceFolder) {
    this.#service = service;
    this.#folder = folder;
    this.#checks = new ContainerChecks(folder);
  }

  /** Also starts the checks that are due. Undefined if the service's unit is gone. */
  async observe(): Promise<ProcessState | undefined> {
    const service = this.#service;
    const plan = this.#folder.readPlan();
    const wereRestarting = new Set(this.restarting);
    const [parent = {}, starter = {}, ...units] = await showUnits([
      unitOf(service),
      starterUnit(service),
      ...plan.containers.map(({ name }) => containerUnit(service, name)),
    ]);
    if (parent['LoadState'] !== 'loaded') return undefined;
    const containers = plan.containers.map((each, index): Observed => {
      const unit = units[index] ?? {};
      const isRestarting = wereRestarting.has(each.name) || this.restarting.has(each.name);
      return { ...each, unit, state: isRestarting ? 'starting' : this.#stateOf(each, unit) };
    });
    const inState = (...states: readonly ContainerStatus['state'][]): readonly Observed[] =>
      containers.filter(({ state }) => states.includes(state));
    const waiting = this.#folder.read('waiting');
    const isStarting = plan.version !== undefined && !hasEnded(starter);
    const isUnfinished = plan.version !== undefined && waiting !== undefined;
    // Somebody has stopped its unit, which systemd does not undo.
    const wasStopped = inState('failed', 'completed').some(({ isPermanent }) => isPermanent);
    const version = plan.version ?? (parent['Description'] ?? '').slice(DESCRIPTION_PREFIX.length);

    const down = inState('restarting', 'failed');
    const [unready] = inState('waiting', 'starting', 'unhealthy');
    const unreachable = inState('running', 'healthy', 'completed').flatMap((each) => this.#unreachable(each) ?? []);
    const names =
      waiting === undefined
        ? this.#checks.names(containers.filter(({ unit }) => unit['SubState'] === 'running'))
        : 'starting';
    const culprits = [down, inState('unhealthy'), inState('starting'), unreachable].find(({ length }) => length > 0);
    const isLeftToPolicy = ({ state, hasRestartLimit }: Observed): boolean =>
      hasRestartLimit === true && (state === 'restarting' || state === 'failed');
    this.failing =
      names === 'unhealthy' ? undefined : culprits?.flatMap((each) => (isLeftToPolicy(each) ? [] : each.name));

    const restarts = containers.reduce((total, each) => total + this.#restartsOf(each), 0);
    // An unknown figure is "[not set]" or 2^64 - 1.
    const sum = (key: string): number =>
      units.reduce((total, unit) => total + (Number(unit[key]) < 2 ** 63 ? Number(unit[key]) : 0), 0);
    const ofContainer = unready && `container ${unready.name} is ${unready.state}`;
    return {
      version: !isStarting && (isUnfinished || wasStopped) ? PARTLY_STOPPED : version,
      pid: down.length === 0 ? Number(parent['ExecMainPID']) + restarts : 0,
      restarts,
      exit: down[0] && this.#exitOf(down[0].name),
      usage: { cpuSeconds: sum('CPUUsageNSec') / 1e9, memoryBytes: sum('MemoryCurrent') },
      containers: containers.map(({ name, state }) => ({ name, state })),
      ...(plan.version === undefined && { restartsTogether: true }),
      ...(isStopping(parent) && { isStopping: true }),
      unready:
        names === 'unhealthy'
          ? NAME_PROBLEMS[names]
          : (waiting ?? ofContainer ?? unreachable[0]?.why ?? NAME_PROBLEMS[names]),
    };
  }

  #stateOf({ name, check }: PlannedContainer, unit: Unit): ContainerStatus['state'] {
    if (hasEnded(unit)) {
      const exit = this.#folder.read(`${name}.exit`);
      return exit === undefined ? 'waiting' : exit === 'exited 0' ? 'completed' : 'failed';
    }
    if (unit['SubState']?.startsWith('auto-restart') === true) return 'restarting';
    const upMs =
      Number(process.hrtime.bigint() / 1_000n) / 1_000 - Number(unit['ActiveEnterTimestampMonotonic']) / 1_000;
    // The unit's main process, conmon, outlives the container while Podman cleans up.
    const isAlive = existsSync(`/proc/${this.#pidOf(name)}`);
    if (unit['SubState'] !== 'running' || !isAlive || upMs < UPTIME_MS_MIN) return 'starting';
    return check === undefined ? 'running' : this.#checks.health(name, unit['MainPID'] ?? '', check);
  }

  /** Podman accepts a published port whether or not the container uses it. */
  #unreachable(container: Observed): (Observed & { readonly why: string }) | undefined {
    const { name, state, published = [] } = container;
    if (published.length === 0) return undefined;
    const why =
      state === 'completed'
        ? 'has exited, so its ports are closed'
        : whyUnreachable(published, listenersOf(this.#pidOf(name)));
    return why === undefined ? undefined : { ...container, why: `container ${name} ${why}` };
  }

  /** Since the last start of the service, through which the container may have kept running. */
  #restartsOf({ name, unit }: Observed): number {
    return Math.max(0, Number(unit['NRestarts'] ?? 0) - Number(this.#folder.read(`${name}.restarts`) ?? 0));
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
