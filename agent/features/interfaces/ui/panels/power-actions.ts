/** The buttons that restart nodes and shut them down. The mesh stores their request or rollout, so it needs no open page. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { actOnNodes } from '#agent/features/work/actions/public/changes.ts';
import { keepsQuorum, type Power, powerRefusal } from '#agent/features/work/actions/public/power-refusal.ts';
import { sentenceOf } from '#agent/platform/contract/answers.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, Preview, Values } from '#agent/platform/contract/panel.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import type { NodeView, StatusView } from '#mesh/node/state/views.ts';
import { type Chosen, chosenNodes, isOnline, namesOf, offlineWarnings } from './chosen-nodes.ts';

export const POWER_WORDS = {
  reboot: { order: 'Restart', doing: 'Restarting', done: 'restarted' },
  shutdown: { order: 'Shut down', doing: 'Shutting down', done: 'shut down' },
} as const;

export function powerAction(api: ApiCaller, action: Power, chosen: Chosen, label?: string): Action {
  const { order, done } = POWER_WORDS[action];
  const inputOf = async (values: Values): Promise<{ action: Power; on: string[] }> => {
    const nodes = chosenNodes(await api.call('status', {}), chosen, values);
    return { action, on: nodes.filter(isOnline).map(({ aid }) => aid) };
  };
  const check = async (_: unknown, values: Values): Promise<Partial<Preview>> => {
    const status = await api.call('status', {});
    const all = chosenNodes(status, chosen, values);
    const nodes = all.filter(isOnline);
    const refusal = refusalOf(action, status, nodes);
    if (refusal !== undefined) return { steps: [], warnings: [refusal] };
    if (nodes.length === 0) return { steps: [], warnings: offlineWarnings(all) };
    return { warnings: [...warningsOf(action, status, nodes), ...offlineWarnings(all)] };
  };
  return changeAction(api, actOnNodes, inputOf, {
    label: label ?? order,
    submit: order,
    subject: [chosen].flat().join(', '),
    danger: action === 'shutdown',
    check,
    show({ resolved: { targets } }) {
      return { steps: [`${order} ${namesOf(targets)}${targets.length > 1 ? ', one at a time' : ''}.`] };
    },
    after: ({ result, skipped = [] }) =>
      result === undefined || skipped.length > 0 ? {} : { message: `${namesOf(result.command.targets)} ${done}.` },
  });
}

/** Returns why the nodes cannot be restarted or shut down now, or undefined if they can. */
function refusalOf(action: Power, status: StatusView, nodes: readonly NodeView[]): string | undefined {
  if (nodes.length > APPROVAL_LIMITS.targetsMax)
    return `Select at most ${APPROVAL_LIMITS.targetsMax} nodes at a time, for example by label.`;
  const refusal = powerRefusal(action, status, nodes);
  return refusal && `${sentenceOf(refusal.cause)} ${refusal.next}`;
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

export const cancelRequestAction = (request: string): Action => ({
  label: 'Cancel',
  submit: 'Cancel the request',
  method: 'answer',
  input: { request, approves: false },
  confirm: 'Cancel this request? What a node has begun goes on.',
});
