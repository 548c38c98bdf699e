/** The button that updates the packages of nodes now. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { actOnNodes } from '#agent/features/work/actions/public/changes.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action } from '#agent/platform/contract/panel.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { type Chosen, chosenNodes, isOnline, namesOf, offlineWarnings } from './chosen-nodes.ts';

const OUTCOMES_SHOWN = 5;

export function systemUpdateAction(api: ApiCaller, chosen: Chosen, label = 'Update the system'): Action {
  const leftOut = new WeakMap<object, readonly string[]>();
  return changeAction(
    api,
    actOnNodes,
    async (values) => {
      const nodes = chosenNodes(await api.call('status', {}), chosen, values);
      const online = nodes.filter(isOnline);
      const refusals = await Promise.all(online.map((node) => refusalOf(api, node)));
      const input = {
        action: 'update-packages',
        on: online.filter((_, index) => !refusals[index]).map(({ aid }) => aid),
      };
      leftOut.set(input, [
        ...refusals.flatMap((text) => (text ? `Left out: ${text}.` : [])),
        ...offlineWarnings(nodes),
      ]);
      return input;
    },
    {
      label,
      submit: 'Update',
      subject: [chosen].flat().join(', '),
      // An empty list would select every node.
      check: (input) =>
        Promise.resolve({ warnings: leftOut.get(input) ?? [], ...(input.on.length === 0 && { steps: [] }) }),
      show: ({ resolved: { targets } }) => ({
        steps: [
          `Download and install the newest system packages on ${namesOf(targets)}.`,
          ...(targets.length > 1 ? ['One node goes at a time, and the first failure stops the rest.'] : []),
          'A node restarts only to undo a failure. Updates shows afterwards if it needs a restart.',
        ],
        details: targets.map(({ name, text }) => `${name}: ${text}`),
      }),
      after({ result, skipped = [] }) {
        const outcomes = result?.command.outcomes ?? [];
        if (skipped.length > 0) return {};
        if (outcomes.length > OUTCOMES_SHOWN) return { message: `The system is updated on ${outcomes.length} nodes.` };
        return { message: outcomes.map(({ name, why }) => `${name}: ${why}.`).join(' ') };
      },
    },
  );
}

/** Each node gets its own dry run, so that a node without apt or without space holds up no other node. */
async function refusalOf(api: ApiCaller, { aid }: NodeView): Promise<string | undefined> {
  try {
    await api.call('act', { action: 'update-packages', on: [aid], dryRun: true });
    return undefined;
  } catch (error) {
    if (!isFault(error, ERROR_CODE.commandUnsupportedByNode)) throw error;
    return error.message;
  }
}
