/** The pools feature inside the running agent. */
import { randomBytes } from 'node:crypto';
import type * as z from 'zod';
import type { Platform, Sample, Service } from '#agent/platform/feature.ts';
import { fixedName } from '#agent/platform/contract/principal.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { jsonOf } from '#core/bytes/json.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { listBarriers, passBarrier } from './barriers.ts';
import { PoolClient, viewOf } from './client.ts';
import { jobRequest, type Pools, type PoolView } from './contract.ts';
import { CoordinatorLink } from './coordinator-link.ts';
import { serveCoordinator } from './coordinator-server.ts';
import { Deployments } from './deployments.ts';
import { errors } from './errors.ts';
import { functionExecutor } from './executors.ts';
import { readLines } from './lines.ts';
import { workerIdentity, type WorkerMessage, workerMessage } from './messages.ts';
import { deploymentsIn, isTemporary, problemsIn, subjectOf, TEMPORARY_PREFIX } from './records.ts';
import { acquire, listSemaphores } from './semaphores.ts';
import { type Connect, Worker } from './worker.ts';
import { programOf } from '#agent/features/work/tasks/public/program.ts';

/**
 * The duration of the lease on the deployment of a `map`. It is longer than any election, and than a command takes to
 * notice that its node has lost power and to continue through another.
 */
const MAP_LEASE_MS = 90_000;
/** How long the pool of an interrupted `map` stays, in which this agent learns whether it is itself stopping. */
const MAP_RELEASE_MS = 500;
/**
 * How long a disconnected worker stays in this node's list of workloads, because it still runs its jobs while it
 * reconnects to a coordinator.
 */
const RECONNECT_GRACE_MS = 2_000;

export function start(platform: Platform): Service<'pools'> {
  const { store, streams, members, authority } = platform;
  const server = serveCoordinator(platform);
  const link = new CoordinatorLink(platform);
  const client = new PoolClient(platform, link);
  const connect: Connect = (greeting, upload, signal) => {
    const term = link.term();
    return streams.open(term.node, 'pools.worker', greeting, {
      upload,
      signal: AbortSignal.any([signal, term.signal]),
    });
  };
  const deployments = new Deployments(platform, connect);
  const deployed = deploymentsIn(store);
  return {
    api: {
      'pools.submit': async ({ pool, jobs, ...options }, { principal, signal }) => {
        await client.submit(pool, jobs, { ...options, owner: fixedName(principal) ?? '', signal });
        return null;
      },
      'pools.compare': (jobs) => link.call('pools.compare-jobs', jobs),
      'pools.run': ({ pool, ...options }, { body, principal, signal }) =>
        client.runAll(pool, readJson(body, jobRequest), { ...options, owner: fixedName(principal) ?? '', signal }),
      async *'pools.map'({ workers, id = randomBytes(4).toString('hex'), ...options }, { body, principal, signal }) {
        if (workers.grantToken !== undefined)
          throw new Fault(errors.poolRequestRefused, 'only the workers of `pools.deploy` take a grant');
        const pool = TEMPORARY_PREFIX + id;
        const earlier = (await deployed.get(pool))?.value;
        if (earlier !== undefined && subjectOf(pool, earlier) !== subjectOf(pool, workers))
          throw new Fault(errors.poolRequestRefused, `another map has the id ${id}`);
        // A map that continues keeps its workers. An agent that has just started would find their nodes offline.
        const deployment = earlier ?? (await deployments.place(workers)).deployment;
        const lease = await store.lease(MAP_LEASE_MS);
        try {
          await deployed.put(
            pool,
            { ...deployment, author: authority.sign(principal, subjectOf(pool, deployment)) },
            { lease: lease.id },
          );
          yield* client.runAll(pool, readJson(body, jobRequest), {
            ...options,
            signal: AbortSignal.any([signal, lease.signal]),
          });
        } finally {
          // If this agent stops, the pool stays until the lease ends, so that the command can continue elsewhere.
          if (signal.aborted) await systemClock.sleep(MAP_RELEASE_MS, { ref: false });
          if (!platform.signal.aborted) await lease.release();
        }
      },
      'pools.status': (query) =>
        link.retry(async ({ node, signal }) => ({
          pools: await platform.rpc.call(node, 'pools.list', query, { signal }),
          coordinator: members.find(node).name,
        })),
      async *'pools.jobs'(query, { signal }) {
        await link.call('pools.list', query);
        const { batches, first } = await link.retry(async (term) => {
          signal.throwIfAborted();
          const opened = streams.open(term.node, 'pools.list-jobs', query, {
            signal: AbortSignal.any([signal, term.signal]),
          });
          return { batches: opened, first: await opened.next() };
        });
        try {
          for (let next = first; next.done !== true; next = await batches.next()) yield next.value.map(viewOf);
        } finally {
          await batches.return();
        }
      },
      'pools.cancel': (selection) => link.call('pools.cancel-jobs', selection),
      'pools.retry': (selection) => link.call('pools.retry-jobs', selection),
      'pools.drain': (request) => link.call('pools.drain-workers', request),
      async *'pools.work'(greeting, { body, signal, principal }) {
        const ended = Promise.withResolvers<void>();
        void platform.workloads.track({ kind: 'worker', name: greeting.pool, principal }, ended.promise);
        const isDraining = (): boolean => members.self().capabilities?.drain !== undefined;
        try {
          const hello = { ...greeting, held: [...greeting.held], isDraining: greeting.isDraining || isDraining() };
          yield* connect(hello, workerMessages(body, isDraining), signal);
        } finally {
          systemClock.after(RECONNECT_GRACE_MS, ended.resolve).unref();
        }
      },
      'pools.place': async (workers) => ({ nodes: (await deployments.place(workers)).nodes }),
      'pools.deploy': async ({ pool, workers }, { principal }) => {
        const { deployment, nodes } = await deployments.place(workers);
        await deployed
          .as(principal)
          .put(pool, { ...deployment, author: authority.sign(principal, subjectOf(pool, deployment)) });
        authority.record(principal, { code: 'POOL_WORKERS_CHANGED', text: `the workers of pool ${pool} were started` });
        return { nodes };
      },
      'pools.undeploy': async ({ pool, dryRun }, { principal }) => {
        const before = await deployed.get(pool);
        if (before === undefined)
          throw new Fault(
            errors.poolNotFound,
            `pool ${pool} has no workers that were started with --all, --on or --needs`,
            {
              next: inTerminal(`Use \`robonet pool drain ${pool}\` for other workers.`),
            },
          );
        if (dryRun) return null;
        await deployed.as(principal).delete(pool);
        authority.record(principal, {
          code: 'POOL_WORKERS_CHANGED',
          text: `the workers of pool ${pool} (${programOf(before.value.command)}) were stopped`,
        });
        return null;
      },
      'pools.acquire': (request, context) => acquire(platform, request, context),
      'pools.semaphores': () => listSemaphores(platform),
      'pools.barriers': () => listBarriers(platform),
      'pools.barrier': (request, { signal }) => passBarrier(platform, request, signal),
    },
    rpc: { ...server.rpc, 'pools.refusal': (program) => deployments.refusal(program) },
    streams: server.streams,
    highRiskCommands: { 'pools.grant': (granted) => deployments.grants.offer(granted) },
    provides: inProcess(platform, client, connect),
    problems: () =>
      [...(problemsIn(store).local.list('').entries[0]?.value ?? []), ...deployments.problems()].map((problem) => ({
        ...problem,
        scope: 'mesh',
      })),
    inventory: (outlook) => deployments.inventory(outlook),
    metrics: () => (server.local()?.views() ?? []).filter(({ name }) => !isTemporary(name)).flatMap(samplesOf),
  };
}

function inProcess({ signal, log, workloads }: Platform, client: PoolClient, connect: Connect): Pools {
  let workers = 0;
  return {
    submit: (pool, jobs, options) => client.submit(pool, jobs, options),
    wait: (pool, id, stopped) => client.wait(pool, id, stopped),
    run: (pool, job, options) => client.run(pool, job, options),
    cancel: (pool, ids) => client.cancel(pool, ids),
    work: (pool, handler, { concurrency = 1 } = {}) => {
      workers += 1;
      const identity = validate(workerIdentity, { pool, label: `agent-${String(workers)}`, concurrency });
      const worker = new Worker({ ...identity, connect, executor: functionExecutor(handler) });
      const ended = workloads
        .track({ kind: 'worker', name: pool }, worker.run(signal))
        .catch((error: unknown) => log('warning', `the worker of pool ${pool} stopped: ${messageOf(error)}`));
      return {
        drain: () => {
          worker.drain();
          return ended;
        },
      };
    },
  };
}

async function* readJson<Value>(body: AsyncIterable<Uint8Array>, schema: z.ZodType<Value>): AsyncGenerator<Value[]> {
  for await (const lines of readLines(body))
    yield lines.filter((line) => line !== '').map((line) => validate(schema, jsonOf(line)));
}

/**
 * Parses a worker's messages, and marks them as draining while the node that the worker is connected through drains.
 */
async function* workerMessages(
  body: AsyncIterable<Uint8Array>,
  isNodeDraining: () => boolean,
): AsyncGenerator<WorkerMessage> {
  for await (const batch of readJson(body, workerMessage))
    for (const message of batch) yield isNodeDraining() ? { ...message, isDraining: true } : message;
}

function samplesOf({ name: pool, jobs, workers }: PoolView): readonly Sample[] {
  return [
    ...Object.entries(jobs).map(([state, value]): Sample => ({
      name: 'robonet_pool_jobs',
      help: 'Retained jobs of a pool by state.',
      type: 'gauge',
      value,
      labels: { pool, state },
    })),
    {
      name: 'robonet_pool_workers',
      help: 'Workers of a pool.',
      type: 'gauge',
      value: workers.length,
      labels: { pool },
    },
  ];
}
