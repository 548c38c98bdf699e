/** A node's holds, and the changes that wait for them, with their buttons. */
import { capitalised } from '#core/terminal/sentence.ts';
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { cancelAction } from '#agent/features/cluster/changes/public/operation-actions.ts';
import { overrideHolds } from '#agent/features/cluster/holds/public/changes.ts';
import { describeHold, describeState } from '#agent/features/cluster/holds/public/describe.ts';
import {
  describeUpdate,
  interruptionByMove,
  interruptionByNewVersion,
  NODE_INTERRUPTIONS,
} from '#agent/features/cluster/holds/public/interruptions.ts';
import type { HoldsRow } from '#agent/features/cluster/holds/public/schemas.ts';
import { deployAction } from '#agent/features/deploy/services/public/panel-parts.ts';
import { controlMoveAction } from '#agent/features/maintenance/disks/public/actions.ts';
import { drainNode } from '#agent/features/maintenance/nodes/public/drain-changes.ts';
import { cancelUpdateAction } from '#agent/features/maintenance/update/public/actions.ts';
import { packageRollout, rebootRollout } from '#agent/features/work/actions/public/rollouts.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, Details } from '#agent/platform/contract/panel.ts';
import { isOpen } from '#agent/platform/operations/view.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { cancelRequestAction } from '../panels/power-actions.ts';
import { type Fleet, isCurrent } from './fleet.ts';

type Waiting = HoldsRow['waiting'][number];
export type HoldParts = Required<Pick<Details, 'entries' | 'actions'>> & { readonly isWaiting: boolean };

export const NO_HOLDS: HoldParts = { entries: [], actions: [], isWaiting: false };

/** The kind of operation that causes each interruption, if an operation does. */
const OPERATION_KINDS: Readonly<Record<string, string>> = {
  [NODE_INTERRUPTIONS.reboot]: rebootRollout.name,
  [NODE_INTERRUPTIONS.packages]: packageRollout.name,
  [NODE_INTERRUPTIONS.release]: 'update.agents',
  [NODE_INTERRUPTIONS.network]: 'network.change',
};
/** The operation of the high-risk request that causes each interruption, if a request does. */
const REQUEST_OPERATIONS: Readonly<Record<string, string>> = {
  [NODE_INTERRUPTIONS.reboot]: 'reboot',
  [NODE_INTERRUPTIONS.shutdown]: 'shutdown',
  [NODE_INTERRUPTIONS.serviceRestart]: 'service-restart',
};

/** Returns the approved requests whose next step is on this node. */
const requestsAt = ({ status }: Fleet, aid: string): Fleet['status']['approvals'] =>
  status.approvals.filter(
    ({ phase, targets, outcomes }) => phase === 'certified' && targets[outcomes.length]?.aid === aid,
  );

export async function holdParts(api: ApiCaller, fleet: Fleet, node: NodeView): Promise<HoldParts> {
  const [row] = await api
    .call('holds.list', { node: node.aid })
    .catch((error: unknown) => [{ error: messageOf(error) }]);
  if (row === undefined) return NO_HOLDS;
  if (!('holds' in row) || row.error !== null) return { ...NO_HOLDS, entries: [['Holds', `unknown: ${row.error}`]] };
  const { holds, waiting, window } = row;
  const override = changeAction(api, overrideHolds, { node: node.name }, { label: 'Continue now', danger: true });
  return {
    isWaiting: waiting.length > 0,
    entries: [
      ...holds.map((hold) => ['Hold', `${describeHold(hold)} keeps a hold${describeState(hold)}.`] as const),
      ...waiting.map(
        ({ what, waitsFor }) =>
          ['Waiting', { text: `${capitalised(what)} waits for ${waitsFor}.`, tone: 'active' }] as const,
      ),
      ['Window for unattended changes', window],
    ],
    actions: [
      ...waiting.flatMap((change) => {
        const label = `Cancel ${change.what}`;
        return cancelActions(api, fleet, node, change).map((action) => ({ ...action, label, submit: label }));
      }),
      ...(waiting.length > 0 ? [override] : []),
    ],
  };
}

/** Returns no button for a change that a schedule has started, or that only the command which waits for it can end. */
function cancelActions(api: ApiCaller, fleet: Fleet, node: NodeView, { what, app }: Waiting): readonly Action[] {
  const { operations = [], releases } = fleet;
  const { aid, name, capabilities } = node;
  if (app !== null && what === interruptionByNewVersion(app).what) return [cancelAppUpdateAction(api, app, name)];
  if (app !== null && what === interruptionByMove(app).what && capabilities?.drain !== undefined)
    return [changeAction(api, drainNode, { node: aid, isOver: true }, { label: '' })];
  if (what === NODE_INTERRUPTIONS.disk) return [controlMoveAction(api, name, 'cancel')];
  const operation = operations.find(
    (each) => isOpen(each) && each.kind === OPERATION_KINDS[what] && JSON.stringify(each.input).includes(aid),
  );
  if (operation !== undefined) return [cancelAction(api, operation.id)];
  if (what === describeUpdate(releases?.rollout?.version ?? '')) return [cancelUpdateAction(api)];
  const request = requestsAt(fleet, aid).find((each) => each.operation === REQUEST_OPERATIONS[what]);
  return request === undefined ? [] : [cancelRequestAction(request.id)];
}

function cancelAppUpdateAction(api: ApiCaller, app: string, node: string): Action {
  return deployAction(
    api,
    app,
    { kind: 'rollback' },
    {
      label: '',
      show: ({ details = [] }) => ({
        steps: [
          `This will cancel the update of ${app}, so ${node} keeps its version.`,
          'Any node that has the new version returns to the earlier one.',
        ],
        details,
      }),
      after: ({ hasFailed, skipped = [] }) =>
        hasFailed === true || skipped.length > 0 ? {} : { message: `The update of ${app} is cancelled.` },
    },
  );
}

/** Whether the mesh's records show a change that may be waiting for this node. */
export function mayHaveWaitingChange(fleet: Fleet, { aid, name }: NodeView): boolean {
  const { operations = [], releases, apps = [] } = fleet;
  return (
    requestsAt(fleet, aid).length > 0 ||
    operations.some((each) => isOpen(each) && JSON.stringify(each.input).includes(aid)) ||
    (releases?.rollout?.state === 'running' &&
      releases.nodes.some((each) => each.name === name && each.state !== 'current')) ||
    apps.some((app) => app.replicas.some((each) => each.aid === aid && each.isPinned !== true && !isCurrent(app, each)))
  );
}
