import type { OverviewItem, Platform, Problem, Service } from '#agent/platform/feature.ts';
import { isEndpointEnabled } from '#agent/platform/http/endpoint-file.ts';
import type { HttpEndpoint } from '#agent/platform/http/endpoint.ts';
import { describePrincipal } from '#agent/platform/contract/principal.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { SECOND } from '#core/time/time.ts';
import { countWorkloads } from './workloads.ts';
import { createCollector, type Snapshot, valuesBetween } from './collector.ts';
import { Copies } from './copies.ts';
import { costOf, countTransfer } from './cost.ts';
import { CurrentValues } from './current.ts';
import { HistoryStore } from './history-store.ts';
import { METRICS_LIMITS as LIMITS } from './limits.ts';
import { Recorder } from './recorder.ts';
import { packRows } from './rows.ts';

/** The shortest time over which a rate is computed. Over a shorter time, it would be mostly rounding error. */
const RATE_MS_MIN = 200;
const OVERVIEW_WAIT_MS = 500;
const ENDPOINT = 'prometheus';

export async function start(platform: Platform): Promise<Service<'metrics'>> {
  const { members, node, streams, clock } = platform;
  const collect = createCollector(platform, await platform.use('hardware'));
  const store = new HistoryStore(platform);
  const copies = new Copies(platform, store);
  const recorder = new Recorder(platform, collect, store, copies);
  const current = new CurrentValues(platform);
  const exposition = async (): Promise<string> =>
    (await import('./prometheus.ts')).exposition(collect(), node.status());
  let lastRead = recorder.previous;
  let endpoint: HttpEndpoint | undefined;
  const openEndpoint = async (): Promise<HttpEndpoint> => {
    const { HttpEndpoint: Endpoint } = await import('#agent/platform/http/endpoint.ts');
    endpoint ??= new Endpoint(platform, ENDPOINT, async () =>
      (await import('./prometheus-app.ts')).application(platform),
    );
    return endpoint;
  };
  if (isEndpointEnabled(platform.directory, ENDPOINT)) await (await openEndpoint()).restore();
  return {
    provides: { onSample: (listener) => void recorder.listeners.push(listener) },
    api: {
      'metrics.current': async ({ skipRemote }) => ({
        nodes: (await current.read(LIMITS.currentMs, skipRemote)).map(
          ({ node: { aid, name, liveness }, answer, stale }) => ({
            aid,
            name,
            liveness,
            at: answer?.at ?? null,
            stale,
            values: answer?.values ?? {},
            workloads: stale ? [] : (answer?.workloads ?? []),
          }),
        ),
      }),
      'metrics.cost': async () => ({
        nodes: (await current.read(LIMITS.currentMs)).map(({ node: { aid, name }, answer, stale }) => ({
          aid,
          name,
          cost: stale ? null : (answer?.cost ?? null),
        })),
      }),
      'metrics.endpoint': async (_, { principal }) => ({
        ...(await openEndpoint()).status(),
        token: endpoint?.issue(principal) ?? null,
      }),
      'metrics.serve': async ({ listen }, { principal }) => {
        const opened = await openEndpoint();
        return {
          ...(await (listen === null ? opened.disable() : opened.enable(listen))),
          token: opened.issue(principal) ?? null,
        };
      },
      'metrics.history': async (query, { signal }) =>
        (await import('./history.ts')).readHistory(platform, query, signal),
      'metrics.prometheus': async ({ node: reference = members.self().aid }, { signal }) => {
        let text = '';
        for await (const part of streams.open(
          reference,
          'metrics.exposition',
          {},
          { signal, idleTimeoutMs: 5 * SECOND },
        ))
          text += part;
        return { text };
      },
    },
    rpc: {
      'metrics.read': async () => {
        const ageOf = ({ uptimeMs }: Snapshot): number => systemClock.mono() - uptimeMs;
        const usable = [lastRead, recorder.previous]
          .filter((snapshot) => ageOf(snapshot) < 2 * LIMITS.sampleMs)
          .sort((a, b) => ageOf(a) - ageOf(b));
        const before = usable.find((snapshot) => ageOf(snapshot) >= RATE_MS_MIN) ?? usable.at(-1) ?? collect();
        await systemClock.sleep(Math.max(0, before.uptimeMs + RATE_MS_MIN - systemClock.mono()));
        lastRead = collect();
        const workloads = platform.workloads.list().map(({ kind, name, principal }) => ({
          kind,
          name,
          ...(principal && { principal: describePrincipal(principal) }),
        }));
        return {
          workloads,
          values: valuesBetween(before, lastRead),
          cost: costOf(lastRead, countTransfer(recorder.transfers, recorder.previous, lastRead)),
        };
      },
      'metrics.copy': (input, { from }) => copies.accept(from, input),
    },
    streams: {
      async *'metrics.rows'({ after, ...series }) {
        for (let from = after; ;) {
          const readings = await store.read(series, from, clock.now().wall + LIMITS.samplesKeptMs);
          const last = readings.at(-1);
          if (last === undefined) return;
          yield packRows(readings);
          from = last.at;
        }
      },
      async *'metrics.exposition'() {
        yield await exposition();
      },
    },
    overview: async () => (node.ownStatus().mesh === null ? [] : overviewOf(current, copies)),
    inventory: (outlook) => endpoint?.inventory(outlook, 'robonet prometheus status') ?? [],
    problems: () => [
      ...(store.failure === null ? [] : [notStored(store.failure, platform.directory)]),
      ...(endpoint?.problems() ?? []),
    ],
    stop: async () => {
      await endpoint?.stop();
      await recorder.stop();
    },
  };
}

async function overviewOf(current: CurrentValues, copies: Copies): Promise<readonly OverviewItem[]> {
  const nodes = await current.read(OVERVIEW_WAIT_MS);
  const tasks = nodes.reduce((sum, { answer, stale }) => sum + (stale ? 0 : (answer?.values['tasks'] ?? 0)), 0);
  const others = nodes
    .flatMap(({ answer, stale }) => (stale ? [] : (answer?.workloads ?? [])))
    .filter(({ kind }) => kind !== 'task');
  // Services are counted in a separate item of the overview.
  const counts = countWorkloads(others.filter(({ kind }) => kind !== 'service'));
  // Count the copies of the node that has the fewest. That is the top-ranked holder, because a node never holds its own
  // copy.
  const holders = copies.holdersOf(copies.holdersOf('')[0]?.aid ?? '').length;
  return [
    { name: 'tasks', value: tasks, text: `${String(tasks)} task${tasks === 1 ? '' : 's'} running` },
    ...(others.length === 0 ? [] : [{ name: 'workloads', value: others.length, text: counts && `${counts} running` }]),
    {
      name: 'historyCopies',
      value: holders,
      text:
        holders === 0 ? 'history has no copy' : `history copied to ${String(holders)} peer${holders === 1 ? '' : 's'}`,
    },
  ];
}

function notStored(failure: string, directory: string): Problem {
  return {
    code: 'HISTORY_NOT_STORED',
    severity: 'warning',
    text: `the metrics history cannot be stored: ${failure}`,
    next: `Free some disk space. If the file is damaged, delete ${directory} and restart the agent; peers keep their copies.`,
  };
}
