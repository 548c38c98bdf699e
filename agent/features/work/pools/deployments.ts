/** Workers that the agents run in their sandbox: on every node that matches a stored deployment. */
import { existsSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { isAbsolute, join } from 'node:path';
import type { Platform, Problem } from '#agent/platform/feature.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { isUnconfirmed } from '#agent/platform/peers/newcomers.ts';
import { factsOf, termsOf } from '#agent/platform/peers/selection.ts';
import { PATH } from '#agent/platform/sandbox/sandbox.ts';
import { eligibility } from '#agent/platform/workloads/eligibility.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { MINUTE } from '#core/time/time.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { printable } from '#core/terminal/table.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { checkTemplate } from './arguments.ts';
import type { Deployment } from './contract.ts';
import { errors } from './errors.ts';
import { commandExecutor } from './executors.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';
import { LineExecutor } from './line-executor.ts';
import { launchInSandbox } from './processes.ts';
import { deploymentsIn, isTemporary, subjectOf } from './records.ts';
import { WorkerGrants } from './worker-grants.ts';
import { type Connect, Worker } from './worker.ts';
import type { Item } from '#agent/platform/inventory/item.ts';
import type { Outlook } from '#agent/platform/inventory/outlook.ts';
import { dependsOn } from '#agent/platform/authority/dependants.ts';

/** How often the deployments are checked, because a node's capabilities and drain state change without an event. */
const CHECK_MS = 2_000;
const REFUSED_RETRY_MS = 10 * MINUTE;
const REASONS_MAX = 8;

interface Program {
  readonly name: string;
  /** The value of PATH in which the program is looked up. */
  readonly path: string;
}

interface Deployed {
  readonly revision: number;
  readonly draining: AbortController;
  readonly stopping: AbortController;
}

export class Deployments {
  readonly grants: WorkerGrants;
  readonly #platform: Platform;
  readonly #connect: Connect;
  /**
   * The workers started on this node, by pool. A worker that an operator has drained stays listed, so that it does not
   * start again.
   */
  readonly #deployed = new Map<string, Deployed>();
  /** When the coordinator last refused a worker because this node is unconfirmed, on the monotonic clock. */
  #refusedAt = -Infinity;

  constructor(platform: Platform, connect: Connect) {
    this.#platform = platform;
    this.#connect = connect;
    this.grants = new WorkerGrants(platform);
    const unsubscribe = deploymentsIn(platform.store).onChange('', () => this.#reconcile());
    platform.loop('starting the workers of pools', { every: CHECK_MS }, () => this.#reconcile());
    platform.signal.addEventListener('abort', unsubscribe);
    this.#reconcile();
  }

  /** Why this node would not run a program as a worker, or null. */
  refusal({ name, path }: Program): string | null {
    // A node without the program takes no jobs, instead of failing them.
    const isInstalled = name.includes('/')
      ? !isAbsolute(name) || existsSync(name)
      : path.split(':').some((folder) => existsSync(join(folder, name)));
    return this.#platform.workloads.refusal() ?? (isInstalled ? null : `it has no program '${name}'`);
  }

  /** Checks a deployment. Returns it with nodes named by identity, and the nodes that would run it now. */
  async place(wanted: Deployment): Promise<{ readonly deployment: Deployment; readonly nodes: readonly string[] }> {
    const { members, rpc } = this.#platform;
    if (!wanted.jsonLines) checkTemplate(wanted.command);
    if (termsOf(wanted.needs, members.list().map(factsOf)).some(({ what }) => what === 'trust'))
      throw new Fault(errors.poolRequestRefused, 'pools cannot need trust, because every member can read their jobs', {
        next: inTerminal('Use `robonet run --needs trust=…`.'),
      });
    const deployment = { ...wanted, on: wanted.on.map((node) => members.find(node).aid) };
    const selected = members
      .list()
      .filter(
        ({ aid, liveness }) => liveness !== 'left' && (deployment.on.length === 0 || deployment.on.includes(aid)),
      );
    const reasons = await Promise.all(
      selected.map(
        async (node) =>
          obstaclesOf(node, deployment).join(', ') ||
          rpc.call(node.aid, 'pools.refusal', programOf(deployment)).catch(messageOf),
      ),
    );
    const nodes = selected.filter((_, index) => reasons[index] === null).map(({ name }) => name);
    if (nodes.length > 0) return { deployment, nodes: nodes.sort() };
    const told = selected.slice(0, REASONS_MAX).map(({ name }, index) => `${name}: ${reasons[index] ?? ''}`);
    throw new Fault(errors.noNodeForWorkers, `no node can run the workers. ${told.join('; ')}`);
  }

  problems(): readonly Problem[] {
    const { store, authority } = this.#platform;
    return deploymentsIn(store)
      .local.list('')
      .entries.flatMap(({ key: pool, value }): Problem[] => {
        const { ended } = authority.rightsOf(value.author, subjectOf(pool, value));
        const stop = remedy('discards', `worker stop ${pool}`, ['pools.undeploy', { pool }]);
        return ended === null
          ? []
          : [
              {
                code: 'POOL_WORKERS_SUSPENDED',
                severity: 'warning',
                scope: 'mesh',
                subject: pool,
                text: `the workers of pool ${pool} do not run: ${ended}`,
                ...advise`Repeat the command that started them, or run ${stop}.`,
              },
            ];
      });
  }

  /** Lists the pools with deployed workers. Workers that were started by hand are not known here. */
  inventory({ members: after, outages, holder, isLasting }: Outlook): readonly Item[] {
    const { store, members } = this.#platform;
    return deploymentsIn(store)
      .local.list('')
      .entries.map(({ key: name, value }): Item => {
        const isSelected = (member: NodeView): boolean => obstaclesOf(member, value).length === 0;
        const isAuthorEnding = holder !== undefined && dependsOn(value.author, holder);
        const next = `robonet worker start ${name} --all -- COMMAND`;
        const dependant = isAuthorEnding ? { what: `the workers of pool ${name}`, ends: true, next } : undefined;
        const workers = [...members.online(), ...outages.map(({ node }) => ({ ...node, self: true }))].filter(
          isSelected,
        );
        const stops = !isTemporary(name) && workers.length > 0 && !after.online().some(isSelected);
        if (!stops) return { kind: 'pool', name, dependant };
        const text = `the pool ${name} has no deployed workers ${isLasting ? 'afterwards' : 'meanwhile'}, so its jobs wait`;
        return { kind: 'pool', name, dependant, impact: 'stops', text };
      });
  }

  #reconcile(): void {
    const { store, members, authority, health, clock } = this.#platform;
    const { entries } = deploymentsIn(store).local.list('');
    health.loop('recording the grants of workers').runUntilDone(() =>
      this.grants.reconcile(
        new Map(
          deploymentsIn(store)
            .local.list('')
            .entries.map(({ key, value }) => [key, value]),
        ),
      ),
    );
    const wanted = entries
      // A `map` that continues through another node writes its deployment again, which must not restart its workers.
      .map((entry) => (isTemporary(entry.key) ? { ...entry, revision: entry.created } : entry))
      .filter(({ key, value }) => authority.rightsOf(value.author, subjectOf(key, value)).role !== null)
      .filter(
        ({ value }) => obstaclesOf(members.self(), value).length === 0 && this.refusal(programOf(value)) === null,
      );
    for (const [pool, { revision, draining, stopping }] of this.#deployed) {
      if (wanted.some((entry) => entry.key === pool && entry.revision === revision)) continue;
      this.#deployed.delete(pool);
      health.clear(`worker ${pool}`);
      (isTemporary(pool) && deploymentsIn(store).local.get(pool) === undefined ? stopping : draining).abort();
    }
    if (isUnconfirmed(members.self()) && clock.mono() - this.#refusedAt < REFUSED_RETRY_MS) return;
    for (const { key: pool, value, revision } of wanted.filter(({ key }) => !this.#deployed.has(key))) {
      const deployed = { revision, draining: new AbortController(), stopping: new AbortController() };
      this.#deployed.set(pool, deployed);
      this.#run(pool, value, deployed).catch((error: unknown) => {
        // An unconfirmed member learns only from a refusal that it may not work yet.
        if (isUnconfirmed(members.self()) && isRefusal(error)) {
          this.#refusedAt = clock.mono();
          if (this.#deployed.get(pool) === deployed) this.#deployed.delete(pool);
          return;
        }
        const text = `the worker of pool ${pool} stopped: ${messageOf(error)}`;
        const next = 'Remove the cause, then repeat the command that started the workers.';
        if (this.#deployed.get(pool) === deployed)
          health.raise(`worker ${pool}`, { code: 'BACKGROUND_FAILING', severity: 'warning', text, next });
      });
    }
  }

  async #run(pool: string, deployment: Deployment, { draining, stopping }: Deployed): Promise<void> {
    const { log, signal, workloads } = this.#platform;
    const {
      command,
      jsonLines,
      concurrency = jsonLines ? 1 : Math.min(LIMITS.concurrencyMax, availableParallelism()),
    } = deployment;
    const launch = launchInSandbox(
      await workloads.launcher(),
      pool,
      deployment,
      await this.grants.accessFor(pool, deployment),
    );
    const executor = jsonLines
      ? new LineExecutor(launch, command, {
          stray: (line) =>
            log(
              'debug',
              `the worker of pool ${pool} wrote a line that is not a valid reply: ${printable(line.slice(0, 200))}`,
            ),
          failedAtStart: (reason) => log('warning', `the worker of pool ${pool} ${printable(reason)}`),
        })
      : commandExecutor(launch, command, deployment.isNumbered);
    const worker = new Worker({ pool, label: '', concurrency, connect: this.#connect, executor });
    if (draining.signal.aborted) worker.drain();
    draining.signal.addEventListener('abort', () => worker.drain());
    await workloads.track({ kind: 'worker', name: pool }, worker.run(AbortSignal.any([signal, stopping.signal])));
  }
}

const isRefusal = (error: unknown): boolean =>
  isFault(error) && (error.code === errors.poolRequestRefused.code || error.exit === EXIT.notPermitted);

function programOf({ command, env }: Deployment): Program {
  return { name: command[0] ?? '', path: env['PATH'] ?? PATH };
}

function obstaclesOf(node: NodeView, { on, needs }: Deployment): readonly string[] {
  return eligibility(node, { kind: 'worker', on, needs }).obstacles;
}
