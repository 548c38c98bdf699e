/** The buttons that restart nodes and shut them down. The mesh stores their request or rollout, so it needs no open page. */
import { failureOf } from '#agent/features/cluster/approvals/public/approval.ts';
import { planChange } from '#agent/features/cluster/changes/public/plan.ts';
import { warningsOf as planWarnings } from '#agent/features/cluster/changes/public/wording.ts';
import { actOnNodes } from '#agent/features/work/actions/public/changes.ts';
import { needsRollout, signsForAll } from '#agent/features/work/actions/public/perform-action.ts';
import type { ActTarget } from '#agent/features/work/actions/public/request.ts';
import { rebootRollout } from '#agent/features/work/actions/public/rollouts.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, ActionContext, ActionResult, Preview } from '#agent/platform/contract/panel.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import { isPending } from '#mesh/approvals/state.ts';
import type { NodeView, StatusView } from '#mesh/node/state/views.ts';
import { type Chosen, chosenNodes, isOnline, namesOf, offlineWarnings, plannedNodes } from './chosen-nodes.ts';

/**
 * The interval between checks of the request. It is short, so that the page gets its response before the serving node
 * goes down.
 */
const POLL_MS = 100;
const APPROVAL_MS_MAX = 10_000;

export const POWER_WORDS = {
  reboot: { order: 'Restart', doing: 'Restarting', done: 'restarted' },
  shutdown: { order: 'Shut down', doing: 'Shutting down', done: 'will be off within a minute' },
} as const;

type Power = keyof typeof POWER_WORDS;

export function powerAction(api: ApiCaller, action: Power, chosen: Chosen, label?: string): Action {
  const { order } = POWER_WORDS[action];
  return {
    label: label ?? order,
    submit: order,
    method: 'act',
    input: { action, on: [chosen].flat() },
    danger: action === 'shutdown',
    async preview(values) {
      const status = await api.call('status', {});
      return planPower(api, action, status, chosenNodes(status, chosen, values));
    },
    async run(context) {
      const status = await context.api.call('status', {});
      const nodes = plannedNodes(status, chosen, context);
      const input = { action, words: [], on: nodes.map(({ aid }) => aid) };
      if (action === 'reboot' && (await signsForAll(context))) {
        const { targets } = await context.api.call('act', { action, on: input.on, dryRun: true }, { timeoutMs: 0 });
        if (needsRollout(targets)) return rebootInTurn(context, targets);
      }
      const { request } = await context.api.call('act', input, { timeoutMs: 0 });
      await context.sign(request ?? '', { method: 'act', input });
      return follow(context, action, request ?? '', status.self);
    },
  };
}

async function planPower(
  api: ApiCaller,
  action: Power,
  status: StatusView,
  chosen: readonly NodeView[],
): Promise<Preview> {
  const nodes = chosen.filter(isOnline);
  const refusal = refusalOf(action, status, nodes);
  if (refusal !== undefined) return { steps: [], warnings: [refusal] };
  if (nodes.length === 0) return { steps: [], warnings: offlineWarnings(chosen) };
  const on = nodes.map(({ aid }) => aid);
  const plan = await planChange(api, actOnNodes, { action, on });
  const { targets } = plan.resolved;
  return {
    id: on.join(),
    steps: [`${POWER_WORDS[action].order} ${namesOf(targets)}${targets.length > 1 ? ', one at a time' : ''}.`],
    warnings: [...planWarnings(plan), ...warningsOf(action, status, nodes), ...offlineWarnings(chosen)],
  };
}

async function rebootInTurn({ operate }: ActionContext, targets: readonly ActTarget[]): Promise<ActionResult> {
  const nodes = targets.map(({ aid, name }) => ({ aid, name }));
  let result: ActionResult = { message: `${namesOf(nodes)} ${POWER_WORDS.reboot.done}.` };
  const onOmission = (text: string): void => {
    result = { message: `Not all nodes restarted: ${text}.`, tone: 'warning' };
  };
  await operate(rebootRollout, { nodes, packages: [], reason: '', nodesPerRequest: 1 }, { onOmission });
  return result;
}

/** Whether enough voters stay online to change anything. */
function keepsQuorum(action: Power, { mesh, nodes: all }: StatusView, nodes: readonly NodeView[]): boolean {
  const leaving = nodes.filter(({ voter }) => voter).length;
  const online = all.filter((node) => node.voter && isOnline(node)).length;
  return online - (action === 'reboot' ? Math.min(1, leaving) : leaving) >= (mesh?.quorum ?? 1);
}

/**
 * Returns why the nodes cannot be restarted or shut down now, or undefined if they can. With three or more voters, a
 * request that would end the quorum would wait, and take its node down unexpectedly later.
 */
function refusalOf(action: Power, status: StatusView, nodes: readonly NodeView[]): string | undefined {
  if (nodes.length > APPROVAL_LIMITS.targetsMax)
    return `Select at most ${APPROVAL_LIMITS.targetsMax} nodes at a time, for example by label.`;
  const voters = status.nodes.filter(({ voter }) => voter);
  const stopsAll = action === 'shutdown' && voters.filter(isOnline).every((node) => nodes.includes(node));
  if (voters.length <= 2 || stopsAll || keepsQuorum(action, status, nodes)) return undefined;
  const offline = voters.filter((node) => !isOnline(node));
  const next = offline.length > 0 ? `Bring ${namesOf(offline)} back first.` : 'Select fewer nodes, or all of them.';
  return `Too few nodes would stay on to keep the mesh working. ${next}`;
}

function* warningsOf(action: Power, status: StatusView, nodes: readonly NodeView[]): Generator<string> {
  const isMeshLeft = action === 'reboot' || status.nodes.some((node) => isOnline(node) && !nodes.includes(node));
  if (action === 'shutdown') {
    const remote = nodes.filter(isRemote);
    yield 'This page cannot switch a node on. Somebody must reconnect its power or press its button.';
    if (remote.length > 0) yield `For ${namesOf(remote)}, that takes a visit to another site.`;
  }
  if (isMeshLeft && status.nodes.length > 1 && !keepsQuorum(action, status, nodes))
    yield 'Meanwhile nothing can be changed, and apps on the other nodes may stop too.';
  if (isMeshLeft && nodes.some(({ self }) => self)) yield 'This page loses its connection, and reconnects by itself.';
}

async function follow(
  { api, progress }: ActionContext,
  action: Power,
  request: string,
  self: NodeView,
): Promise<ActionResult> {
  const { doing, done } = POWER_WORDS[action];
  const startedAt = systemClock.mono();
  for (;;) {
    const view = await api.call('request', { request });
    if (view.phase === 'done') return { message: `${namesOf(view.targets)} ${done}.` };
    if (!isPending(view)) throw failureOf(view);
    const next = view.phase === 'certified' ? view.targets[view.outcomes.length] : undefined;
    if (next?.aid === self.aid) return { message: `${doing} ${self.name}, which serves this page.` };
    if (next !== undefined) progress(`${doing} ${next.name}. You can close this page.`);
    const patienceMs = next === undefined ? APPROVAL_MS_MAX : APPROVAL_LIMITS.executeMsMax;
    if (systemClock.mono() - startedAt > patienceMs)
      return { message: 'The request is still waiting. Follow it under Approvals.', tone: 'active' };
    await systemClock.sleep(POLL_MS);
  }
}

export const cancelRequestAction = (request: string): Action => ({
  label: 'Cancel',
  submit: 'Cancel the request',
  method: 'answer',
  input: { request, approves: false },
  confirm: 'Cancel this request? What a node has begun goes on.',
});
