/** The button that updates the packages of nodes now. */
import { compareTargets, doneRequests, packageRollout } from '#agent/features/work/actions/public/rollouts.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, Preview } from '#agent/platform/contract/panel.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { type Chosen, chosenNodes, isOnline, namesOf, offlineWarnings, plannedNodes } from './chosen-nodes.ts';

const OUTCOMES_SHOWN = 5;

export function systemUpdateAction(api: ApiCaller, chosen: Chosen, label = 'Update the system'): Action {
  return {
    label,
    submit: 'Update',
    method: 'act',
    input: { action: 'update-packages', on: [chosen].flat() },
    preview: async (values) => planUpdate(api, chosenNodes(await api.call('status', {}), chosen, values)),
    async run(context) {
      const nodes = plannedNodes(await api.call('status', {}), chosen, context)
        .toSorted((a, b) => compareTargets('update-packages', a, b))
        .map(({ aid, name }) => ({ aid, name }));
      const omissions: string[] = [];
      const onOmission = (text: string): void => void omissions.push(text);
      const result = await context.operate(
        packageRollout,
        { nodes, packages: [], reason: '', nodesPerRequest: 1 },
        { onOmission },
      );
      if (omissions.length > 0)
        return { message: `Not everything was updated: ${omissions.join('; ')}.`, tone: 'warning' };
      if (nodes.length > OUTCOMES_SHOWN) return { message: `The system is updated on ${nodes.length} nodes.` };
      const views = await Promise.all(doneRequests.parse(result).map((request) => api.call('request', { request })));
      return {
        message: views.flatMap(({ outcomes }) => outcomes.map(({ name, why }) => `${name}: ${why}.`)).join(' '),
      };
    },
  };
}

/**
 * Returns the preview of a system update. Each node gets its own dry run, so that a node without apt or without space
 * holds up no other node.
 */
async function planUpdate(api: ApiCaller, chosen: readonly NodeView[]): Promise<Preview> {
  const ask = async (node: NodeView): Promise<{ node: NodeView; isAble: boolean; text: string }> => {
    try {
      const { targets } = await api.call('act', { action: 'update-packages', on: [node.aid], dryRun: true });
      return { node, isAble: true, text: `${node.name}: ${targets[0]?.text ?? ''}` };
    } catch (error) {
      if (!isFault(error, ERROR_CODE.commandUnsupportedByNode)) throw error;
      return { node, isAble: false, text: error.message };
    }
  };
  const answers = await Promise.all(chosen.filter(isOnline).map(ask));
  const able = answers.filter(({ isAble }) => isAble);
  const steps = [
    `Download and install the newest system packages on ${namesOf(able.map(({ node }) => node))}.`,
    ...(able.length > 1 ? ['One node goes at a time, and the first failure stops the rest.'] : []),
    'A node restarts only to undo a failure. Updates shows afterwards if it needs a restart.',
  ];
  return {
    id: able.map(({ node }) => node.aid).join(),
    steps: able.length === 0 ? [] : steps,
    details: able.map(({ text }) => text),
    warnings: [
      ...answers.flatMap(({ isAble, text }) => (isAble ? [] : `Left out: ${text}.`)),
      ...offlineWarnings(chosen),
    ],
  };
}
