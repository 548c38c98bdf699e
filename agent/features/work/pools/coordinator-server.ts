/** Takes part in the election of the coordinator, and serves other members while this node has that role. */
import { once } from 'node:events';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { batchesOf, Channel } from './channel.ts';
import { Coordinator, type Subscriber } from './coordinator.ts';
import { errors } from './errors.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';
import { type CoordinatorMessage, type JobStatus, weightOf } from './messages.ts';
import type { PoolWorker, WorkerEvent } from './pool-worker.ts';
import { COORDINATOR, COORDINATOR_KEY } from './records.ts';

type Handlers = Service<'pools'>;

export interface CoordinatorServer {
  readonly rpc: Omit<Handlers['rpc'], 'pools.refusal'>;
  readonly streams: Handlers['streams'];
  /** Returns the coordinator if it runs on this node, otherwise undefined. */
  local(): Coordinator | undefined;
}

export function serveCoordinator(platform: Platform): CoordinatorServer {
  const { members, leader } = platform;
  let active: Coordinator | undefined;
  leader.run(
    COORDINATOR,
    async (leadership) => {
      const coordinator = new Coordinator(platform, leadership);
      await coordinator.start();
      active = coordinator;
      await once(coordinator.signal, 'abort');
      active = undefined;
      throw coordinator.signal.reason as Error;
    },
    { ttlMs: LIMITS.coordinatorLeaseMs },
  );
  platform.signal.addEventListener(
    'abort',
    members.onChange(() => queueMicrotask(() => deposeIfDown(platform))),
  );
  const current = (): Coordinator => {
    if (active === undefined)
      throw new Fault(errors.noPoolCoordinator, `${members.self().name} is not the coordinator`);
    return active;
  };
  return {
    local: () => active,
    rpc: {
      'pools.add-jobs': (submission) => current().submit(submission),
      'pools.compare-jobs': ({ pool, jobs }) => current().compare(pool, jobs),
      'pools.cancel-jobs': (selection) => current().cancel(selection),
      'pools.retry-jobs': (selection) => current().retry(selection),
      'pools.drain-workers': ({ pool, worker, dryRun }) => ({ workers: current().drain(pool, worker, dryRun) }),
      'pools.list': ({ pool }) => current().views(pool),
    },
    streams: {
      async *'pools.worker'(hello, { from, upload }) {
        const node = members.find(from);
        if (node.access?.rights.host === false)
          throw new Fault(errors.poolRequestRefused, `${node.name} may not run work`, {
            next: inTerminal(`See \`robonet node ${node.name}\`.`),
          });
        const events = new Channel<WorkerEvent>((event) =>
          typeof event === 'object' && 'input' in event ? event.input.length + 2 * event.id.length : 0,
        );
        const session = current().connect(
          { ...hello, id: `${from}/${hello.id}` },
          hello.label === '' ? node.name : `${node.name}/${hello.label}`,
          events,
        );
        forEach(upload, session.receive).then(
          () => session.end(true),
          () => session.end(false),
        );
        for await (const batch of events) yield messageTo(session.worker, batch);
      },
      async *'pools.results'(_, { upload, signal }) {
        const coordinator = current();
        const results = new Channel<[string, JobStatus]>(([, status]) => weightOf(status));
        const subscriber: Subscriber = { keys: new Set(), send: (key, status) => results.push([key, status]) };
        const close = (): void => results.close();
        coordinator.subscribers.add(subscriber);
        coordinator.signal.addEventListener('abort', close, { signal });
        forEach(upload, (keys) => keys.forEach((key) => coordinator.watch(subscriber, key))).then(close, close);
        try {
          yield* results;
        } finally {
          coordinator.subscribers.delete(subscriber);
        }
      },
      // eslint-disable-next-line @typescript-eslint/require-await -- a stream handler is an async generator
      async *'pools.list-jobs'({ pool, ids, state }) {
        const jobs = current()
          .jobs(pool, ids)
          .filter((job) => state === undefined || job.state === state);
        for (const batch of batchesOf(jobs, ({ bytes }) => bytes)) yield batch.map(({ status }) => status);
      },
    },
  };
}

/**
 * On the log's leader, deletes the coordinator's key if the coordinator's node has failed. Waiting for the lease would
 * delay the failover when both roles were on one node, because a new leader of the log restarts every lease.
 */
function deposeIfDown({ members, store }: Platform): void {
  const holder = store.local.get(COORDINATOR_KEY);
  if (
    holder === undefined ||
    !members.self().leader ||
    typeof holder.value !== 'string' ||
    !members.hasFailed(holder.value)
  )
    return;
  store.delete(COORDINATOR_KEY, { ifRevision: holder.revision }).catch(() => undefined); // its lease expires anyway
}

async function forEach<Item>(items: AsyncIterable<Item>, handle: (item: Item) => void): Promise<void> {
  for await (const item of items) handle(item);
}

function messageTo({ name, isDraining }: PoolWorker, events: readonly WorkerEvent[]): CoordinatorMessage {
  const message: CoordinatorMessage = { name, leases: [], recorded: [], revoked: [], drain: isDraining };
  for (const event of events) {
    if (event === 'heartbeat') continue;
    if ('recorded' in event) message.recorded.push(event.recorded);
    else if ('revoked' in event) message.revoked.push(event.revoked);
    else message.leases.push(event);
  }
  return message;
}
