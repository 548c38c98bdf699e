/** The services feature inside the running agent. */
import type { Platform, Problem, Sample, Service } from '#agent/platform/feature.ts';
import { isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { NodeReport } from './contract.ts';
import { SERVICE_LIMITS as LIMITS } from './limits.ts';
import { LocalReplicas } from './local-replicas.ts';
import { readLogs } from './logs.ts';
import { Loop } from './loop.ts';
import { Nodes } from './nodes.ts';
import { Records } from './records.ts';
import { Registry } from './registry.ts';
import { Scheduler } from './scheduler.ts';

export async function start(platform: Platform): Promise<Service<'services'>> {
  const { store, members, streams, log } = platform;
  const secrets = await platform.use('secrets');
  const records = new Records(store);
  const nodes = new Nodes(platform, secrets);
  const registry = new Registry(platform, records, nodes);
  const scheduler = new Scheduler(platform, records, nodes);
  const local = new LocalReplicas(platform, records, secrets);
  const logFailure = (error: unknown): void => log(isFault(error) ? 'debug' : 'error', `services: ${messageOf(error)}`);
  const scheduling = new Loop(async () => {
    await scheduler.round().catch(logFailure);
    return LIMITS.scheduleMs;
  }, platform.signal);
  const onChange = (): void => {
    scheduling.wake();
    local.sync();
  };
  const subscriptions = [store.onChange('', onChange), members.onChange(onChange)];
  local.resume().catch(logFailure);
  return {
    api: {
      'services.apply': (input) => registry.apply(input),
      'services.list': ({ name }) => registry.list(name),
      'services.stop': async ({ name }, { signal }) => ({ unconfirmed: await registry.stop(name, signal) }),
      async *'services.logs'(query, { signal }) {
        const named = query.node === undefined ? undefined : [members.find(query.node)];
        if (named === undefined) registry.find(query.name);
        yield* readLogs(streams, query, () => named ?? records.replicasOf(query.name).flatMap(({ node }) => nodes.find(node) ?? []), signal);
      },
    },
    rpc: { 'services.report': () => local.report() },
    streams: {
      async *'services.tail'({ name, lines, after }) {
        yield* await local.logs(name, lines, after);
      },
    },
    problems: () => [...failing(local.report()), ...degraded(records, nodes)],
    metrics: () => samples(local.report()),
    stop: async () => {
      for (const unsubscribe of subscriptions) unsubscribe();
      await local.close();
    },
  };
}

function failing({ replicas }: NodeReport): readonly Problem[] {
  return replicas
    .filter(({ state }) => state === 'failing')
    .map(({ name, detail }) => ({
      code: 'SERVICE_FAILING',
      severity: 'warning',
      text: `service ${name} is failing: ${detail ?? ''}`,
      next: `robonet service logs ${name}`,
    }));
}

function degraded(records: Records, nodes: Nodes): readonly Problem[] {
  return records.definitions.local.list('').entries.flatMap(({ key: name, value: { spec } }): Problem[] => {
    const placed = records.replicasOf(name).filter(({ node }) => nodes.isOnline(node)).length;
    const text = `service ${name} has ${String(placed)} of ${String(spec.replicas)} replicas on reachable nodes`;
    return placed < spec.replicas ? [{ code: 'SERVICE_DEGRADED', severity: 'warning', text, next: `robonet service list ${name}` }] : [];
  });
}

function samples({ replicas }: NodeReport): readonly Sample[] {
  return replicas.flatMap(({ name: service, state, restarts }): Sample[] => [
    {
      name: 'robonet_service_healthy',
      help: 'Whether the replica on this node is healthy.',
      type: 'gauge',
      value: Number(state === 'healthy'),
      labels: { service },
    },
    { name: 'robonet_service_restarts_total', help: 'Restarts of the replica on this node.', type: 'counter', value: restarts, labels: { service } },
  ]);
}
