/** The changes of replicas that leave the definition as it is, and so are no deployments. */
import * as z from 'zod';
import { reportingWaits } from '#agent/features/cluster/holds/public/report-waits.ts';
import { defineChange, type Outcome, type Runner } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { findMember } from '#agent/platform/peers/selection.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { errors } from './errors.ts';
import { viewOf } from './follow-deployment.ts';
import { patienceFor } from './patience.ts';
import type { ServiceView } from './schemas.ts';

const POLL_MS = 300;

const isDetached = z.boolean().optional().describe('do not wait for the replicas');

export const setOnNode = defineChange({
  name: 'services.set-on-node',
  summary: 'Pin, unpin, stop or start a global app on one node.',
  method: 'services.set-on-node',
  input: z.strictObject({
    name: z.string(),
    node: z.string(),
    isPinned: z.boolean().optional(),
    isStopped: z.boolean().optional(),
    isDetached,
  }),
  isDirect: true,
  async plan({ isDetached: _isDetached, ...request }, { api }) {
    const { name, isPinned, isStopped } = request;
    const { node } = await api.call('services.set-on-node', { ...request, dryRun: true });
    const steps: string[] = [];
    if (isPinned === true) steps.push(`pin ${name} on ${node}, so that updates leave that node out`);
    if (isPinned === false) steps.push(`unpin ${name} on ${node}, so that it is updated again`);
    if (isStopped === true) steps.push(`stop ${name} on ${node}, and keep its data`);
    if (isStopped === false) steps.push(`start ${name} on ${node}`);
    return { steps, resolved: null };
  },
  async run(_, context): Promise<Outcome<ServiceView>> {
    const { isDetached = false, ...request } = context.input;
    const { name, isPinned, isStopped } = request;
    const { node, aid } = await context.callApproved('services.set-on-node', request);
    const waits = isStopped !== undefined && !isDetached;
    const isConfirmed =
      !waits || (await (isStopped ? awaitStop : awaitStart)(name, await memberOf(context.api, aid), context));
    const result = await viewOf(context.api, name, context);
    if (!isConfirmed) {
      const verb = isStopped ? 'stops' : 'starts';
      return { message: '', skipped: [`${node} has not confirmed it. It ${verb} ${name} when it is back.`], result };
    }
    const sentences: string[] = [];
    if (isPinned === true) sentences.push(`${node} stays on its version of ${name}.`);
    if (isPinned === false) sentences.push(`${node} follows the updates of ${name}.`);
    if (isStopped === true) sentences.push(`${name} ${waits ? 'is stopped' : 'stops'} on ${node}. Its data stays.`);
    if (isStopped === false) sentences.push(`${name} ${waits ? 'runs' : 'starts'} on ${node}.`);
    return { message: sentences.join(' '), result };
  },
});

export const restartContainers = defineChange({
  name: 'services.restart-containers',
  summary: 'Restart containers of an app, one after another.',
  method: 'services.restart-container',
  input: z.strictObject({
    name: z.string(),
    containers: z.array(z.string()),
    node: z.string().optional().describe('only this replica'),
    isDetached,
  }),
  isDirect: true,
  async plan({ name, containers, node }, { api }) {
    for (const container of containers)
      await api.call('services.restart-container', { name, container, node, dryRun: true });
    const where = node === undefined ? '' : ` on ${(await memberOf(api, node)).name}`;
    return { steps: containers.map((each) => `restart the container ${each} of ${name}${where}`), resolved: null };
  },
  async run(_, context): Promise<Outcome<ServiceView>> {
    const { api, input } = context;
    const { name, containers, node, isDetached = false } = input;
    for (const container of containers)
      await reportingWaits(api, name, context, api.call('services.restart-container', { name, container, node }));
    const host = node === undefined ? undefined : await memberOf(api, node);
    const isConfirmed = isDetached || (await awaitStart(name, host, context));
    return {
      message: `Restarted ${containers.join(', ')} of ${name}${host === undefined ? '' : ` on ${host.name}`}.`,
      skipped: host === undefined || isConfirmed ? [] : [`${host.name} no longer responds.`],
      result: await viewOf(api, name, context),
    };
  },
});

/**
 * Waits until each reachable replica has stopped the containers that the definition names. The other containers may
 * fail without them, which is no failure of the stop.
 */
export async function awaitStoppedContainers(name: string, context: Runner): Promise<Outcome<ServiceView>> {
  const { api, signal } = context;
  const startedAt = systemClock.mono();
  let result = await viewOf(api, name, context);
  const isAwaited = (): boolean => replicasToStop(result).some(({ state }) => state !== 'unreachable');
  while (isAwaited() && systemClock.mono() - startedAt < patienceFor(result)) {
    await systemClock.sleep(POLL_MS, { signal });
    result = await viewOf(api, name, context);
  }
  const stopped = result.spec.stopped?.join(', ') ?? 'no container';
  const nodes = replicasToStop(result).map(({ node }) => node);
  if (nodes.length > 0)
    return { message: '', skipped: [`${nodes.join(', ')} has not confirmed the stop of ${stopped}.`], result };
  return { message: `Stopped in ${name}: ${stopped}.`, result };
}

const replicasToStop = ({ spec, replicas }: ServiceView): ServiceView['replicas'] =>
  replicas.filter(({ stopped = [] }) => spec.stopped?.some((container) => !stopped.includes(container)));

export async function memberOf(api: ApiCaller, reference: string): Promise<NodeView> {
  return findMember((await api.call('status', {})).nodes, reference);
}

async function awaitStop(name: string, node: NodeView, { api }: Runner): Promise<boolean> {
  const { unconfirmed } = await api.call('services.await-stop', { name, nodes: [node.aid] });
  return unconfirmed.length === 0;
}

/**
 * Waits until the app's replica on `node` has started, or all replicas if no node is given. Returns false if that node
 * is unreachable. Throws if a replica fails or makes no progress.
 */
export async function awaitStart(name: string, node: NodeView | undefined, context: Runner): Promise<boolean> {
  const { api, signal } = context;
  if (node !== undefined && node.liveness !== 'up') return false;
  const details = new Set<string | null>();
  let progressAt = systemClock.mono();
  for (; ; await systemClock.sleep(POLL_MS, { signal })) {
    const view = await viewOf(api, name, context);
    const replicas = view.replicas.filter(({ aid }) => aid === (node?.aid ?? aid));
    const failing = replicas.find(({ state }) => state === 'failing');
    if (failing !== undefined)
      throw new Fault(errors.serviceUnhealthy, `${name} is failing on ${failing.node}: ${failing.detail ?? ''}`);
    const starting = replicas.find(({ state }) => state === 'starting');
    if (node === undefined && starting === undefined) return true;
    const state = node && replicas[0]?.state;
    if (state === 'healthy' || state === 'exited') return true;
    if (state === 'unreachable') return false;
    if (replicas.some(({ detail }) => !details.has(detail))) progressAt = systemClock.mono();
    for (const { detail } of replicas) details.add(detail);
    if (systemClock.mono() - progressAt > patienceFor(view)) {
      const cause = starting?.detail ?? view.unplaced ?? 'it makes no progress';
      throw new Fault(errors.serviceUnhealthy, `${name} does not start: ${cause}`);
    }
  }
}
