/** The steps of the services' long operations. */
import * as z from 'zod';
import { stepsOfCalls } from '#agent/features/cluster/operations/public/call-list.ts';
import type { OperationSteps, StepContext } from '#agent/platform/feature.ts';
import { isAway } from '#agent/platform/operations/runner.ts';
import type { Salted } from '#agent/platform/operations/signature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { faultFromReport } from '#core/errors/fault.ts';
import { isUncommitted } from './deployment/jobs.ts';
import type { DeployRequest } from './public/deployment.ts';
import { type ChangeOrder, changeOfApp, type PlannedMove, spreading } from './public/operations.ts';
import { nodePreparation, preparationCalls } from './public/preparation-kind.ts';
import { versionOf } from './public/versions.ts';
import { conflict } from './deployment/registry.ts';

const POLL_MS = 200;

const deployment = z.object({ id: z.string(), isCommitted: z.boolean() });
type Deployment = z.output<typeof deployment>;

interface Observed {
  readonly deployment: Deployment | undefined;
  /** The revision and version of the app's stored definition, or null if the app has none. */
  readonly current: { readonly revision: number; readonly version: string } | null;
}

const change: OperationSteps<ChangeOrder, Observed, 'deploy', Deployment> = {
  kind: changeOfApp,
  checkpoint: deployment,
  async observe({ input, platform, checkpoint }) {
    const stored = await (await platform.use('services')).definitionOf(input.name);
    const current = stored === undefined ? null : { revision: stored.revision, version: versionOf(stored.spec) };
    return { deployment: checkpoint, current };
  },
  nextStep({ name, revision, version }, observed) {
    const isUntouched = (observed.current?.revision ?? 0) === revision;
    const isInPlace = !isUntouched && observed.current?.version === version;
    if (observed.deployment !== undefined && (observed.deployment.isCommitted || isInPlace))
      return { kind: 'done', result: observed.deployment.id };
    if (!isUntouched) return { kind: 'stop', fault: conflict(name) };
    return { kind: 'step', step: 'deploy', text: `preparing ${name}` };
  },
  perform: (_step, context) => deploy(context),
  async onCancel(_input, { api }, checkpoint) {
    if (checkpoint !== undefined) await api.call('services.cancel', { id: checkpoint.id });
  },
};

/**
 * Starts a deployment and follows it until its commit. An uncommitted deployment is lost when the agent stops, and has
 * changed nothing, so a resumed operation starts a new one.
 */
async function deploy(context: StepContext<ChangeOrder, Deployment>): Promise<void> {
  const { input, platform, privateData, signal, save, emit, approved } = context;
  const { name } = input;
  const request = { ...(privateData as Salted<DeployRequest>).value, name, ifRevision: input.revision };
  let view = await platform.api.call('services.deploy', request, { signal });
  const { id } = view;
  await save({ id, isCommitted: false });
  if (view.version !== input.version) {
    await platform.as(platform.authority.ofAgent('services')).api.call('services.cancel', { id });
    throw conflict(name);
  }
  let told = '';
  while (isUncommitted(view)) {
    const text = view.progress.at(-1) ?? '';
    if (text !== told) emit({ kind: 'progress', text });
    told = text;
    if (view.request !== null) await approved(view.request, { method: 'services.deploy', input: { name } });
    await systemClock.sleep(POLL_MS, { signal });
    view = (await platform.api.call('services.deployment', { name, id }, { signal })) ?? view;
  }
  const stored = await (await platform.use('services')).definitionOf(name);
  const isCommitted = view.error === null || (stored?.revision ?? 0) !== input.revision;
  if (!isCommitted) throw faultFromReport(view.error);
  await save({ id, isCommitted });
}

/**
 * Whether each app has moved, by name. False means that the app was skipped, because one of its nodes has failed since
 * the plan.
 */
const outcomes = z.record(z.string(), z.boolean());
type Outcomes = z.output<typeof outcomes>;

interface Spread {
  readonly outcomes: Outcomes;
  /** The nodes that this node has neither heard from nor found to be down. */
  readonly uncertain: readonly string[];
}

function omissionOf(moved: Outcomes): string | undefined {
  const skipped = Object.keys(moved).filter((name) => moved[name] === false);
  return skipped.length === 0 ? undefined : `${skipped.join(', ')} did not move, because a node was offline`;
}

const spread: OperationSteps<{ moves: PlannedMove[] }, Spread, PlannedMove, Outcomes> = {
  kind: spreading,
  checkpoint: outcomes,
  observe({ platform: { members }, checkpoint = {} }) {
    const silent = members
      .list()
      .filter(({ aid, self, liveness }) => !self && liveness !== 'up' && !isAway(members, aid));
    return { outcomes: checkpoint, uncertain: silent.map(({ aid }) => aid) };
  },
  nextStep({ moves }, observed) {
    const move = moves.find(({ name }) => !Object.hasOwn(observed.outcomes, name));
    if (move === undefined) return { kind: 'done', result: observed.outcomes, omission: omissionOf(observed.outcomes) };
    if (observed.uncertain.includes(move.fromId)) return { kind: 'wait', text: move.from };
    if (observed.uncertain.includes(move.toId)) return { kind: 'wait', text: move.to };
    return { kind: 'step', step: move, text: `moving ${move.name} to ${move.to}` };
  },
  async perform(move, { platform, principal, signal, emit, save, checkpoint }) {
    const isOutdated = [move.fromId, move.toId].some((aid) => isAway(platform.members, aid));
    if (isOutdated)
      emit({ kind: 'note', text: `Not moving ${move.name}, because ${move.from} or ${move.to} is offline.` });
    else {
      emit({ kind: 'data', data: { ...move, state: 'moving' } });
      await (await platform.use('services')).move(move, { principal, signal });
      emit({ kind: 'data', data: { ...move, state: 'moved' } });
    }
    await save({ ...checkpoint, [move.name]: !isOutdated });
  },
};

export const operations: readonly OperationSteps[] = [change, spread, stepsOfCalls(nodePreparation, preparationCalls)];
