/** The buttons that change a node through approvals. Each shows its plan first. */
import { planChange } from '#agent/features/cluster/changes/public/plan.ts';
import { forgetNode } from '#agent/features/maintenance/nodes/public/removal-changes.ts';
import { takeOverNode } from '#agent/features/deploy/volumes/public/takeover-change.ts';
import { replaceNode } from '#agent/features/maintenance/backups/public/replacement-change.ts';
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { letOthersFollow } from '#agent/features/cluster/voters/public/repair-changes.ts';
import { prepareNode } from '#agent/features/deploy/services/public/node-changes.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action } from '#agent/platform/contract/panel.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { isOnline } from './chosen-nodes.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { markRemote, retireNode } from '#agent/features/maintenance/nodes/public/drain-changes.ts';

export function prepareAction(api: ApiCaller, node: string): Action {
  return changeAction(api, prepareNode, { node }, { label: `Prepare ${node}` });
}

export function takeOverAction(api: ApiCaller, node: string): Action {
  return changeAction(api, takeOverNode, { node }, { label: `Go on without ${node}`, danger: true });
}

/**
 * Returns the button that makes `follower` adopt the mesh log of `leader`. Every other online node that lacks that log
 * adopts it too.
 */
export function rejoinAction(api: ApiCaller, leader: string, follower: string): Action {
  return changeAction(api, letOthersFollow, { node: leader }, { label: `Let ${follower} rejoin`, primary: true });
}

export function forgetAction(api: ApiCaller, node: string): Action {
  return changeAction(api, forgetNode, { node, adopts: true }, { label: `Remove ${node}`, danger: true });
}

/** Returns the button that removes a node. One that is online first hands over its apps and data. */
export function removeAction(api: ApiCaller, node: NodeView): Action {
  const { aid, name, self } = node;
  if (!isOnline(node)) return forgetAction(api, name);
  const text = `${name} serves this page, and cannot remove itself. Open the page through another node.`;
  return changeAction(
    api,
    retireNode,
    { node: aid },
    {
      label: `Remove ${name}`,
      danger: true,
      avoidedNode: aid,
      check: () => Promise.resolve(self ? { errors: [{ field: '', text }] } : {}),
      after: () => ({ link: { panel: 'nodes' } }),
    },
  );
}

/**
 * Returns the button that makes a node a remote device, or an ordinary node again. The node that serves the page gets
 * none, because a remote device cannot serve the page.
 */
export function remoteActions(api: ApiCaller, node: NodeView): readonly Action[] {
  if (node.self) return [];
  const remote = !isRemote(node);
  const label = remote ? 'Make it a remote device' : 'Make it an ordinary member';
  return [changeAction(api, markRemote, { node: node.aid, remote }, { label })];
}

/** Returns the button that gives a re-flashed machine its former place. `restore` is that machine's node ID. */
export function restoreAction(api: ApiCaller, restore: string): Action {
  const hint = 'Some passwords were only on the old card. This key reads them from the backup.';
  const key = { name: 'key', label: 'Recovery key', kind: 'file', optional: true, hint } as const;
  return changeAction(api, replaceNode, (values) => ({ node: restore, key: values['key']?.trim() || undefined }), {
    label: 'Restore its place',
    subject: restore,
    primary: true,
    form: async () => ((await planChange(api, replaceNode, { node: restore })).resolved.needsKey ? [key] : []),
  });
}
