/** The changes that end Sentinel's restrictions for a node. */
import * as z from 'zod';
import { findNode } from '#agent/cli/find-node.ts';
import { requireQuorum } from '#agent/features/cluster/approvals/public/quorum.ts';
import { defineChange } from '#agent/platform/changes/change.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { printable } from '#core/terminal/table.ts';
import { versionRefusal } from '#mesh/ledger/entry-versions.ts';
import type { StatusView } from '#mesh/node/state/views.ts';

const input = z.strictObject({ node: nodeReference });

const FIND_THE_CAUSE = 'Find the cause of its warnings first.';

const released = (what: string): string => `Released ${what}. Its history is kept, and fixed limits still apply.`;

export const releaseNode = defineChange({
  name: 'sentinel.release',
  summary: "End Sentinel's warnings and restrictions for a node, on all nodes.",
  method: 'sentinel.release',
  input,
  async plan({ node }, { api }) {
    const status = await api.call('status', {});
    requireStore(status, 'a release without --local');
    const { aid, name } = findNode(status, node);
    requireQuorum(
      status,
      printable(`Bring a voter online, or run \`robonet sentinel release ${name} --local\` on each other node.`),
    );
    return {
      steps: [`ask for approval to release ${name} on all nodes`],
      warnings: [FIND_THE_CAUSE],
      resolved: { aid, name },
    };
  },
  async run({ aid, name }, { callApproved }) {
    await callApproved('sentinel.release', { node: aid });
    return { message: released(`${name} on all nodes`), result: { aid, name, local: false } };
  },
});

export const releaseNodeHere = defineChange({
  name: 'sentinel.release-local',
  summary: "End Sentinel's warnings and restrictions for a node, on this node only.",
  method: 'sentinel.release-local',
  input,
  async plan({ node }, { api }) {
    const { aid, name } = await api.call('sentinel.explain', { node });
    return { steps: [`release ${name} on this node`], resolved: { aid, name } };
  },
  async run({ aid, name }, { callApproved }) {
    await callApproved('sentinel.release-local', { node: aid });
    return { message: released(`${name} on this node`), result: { aid, name, local: true } };
  },
});

export function requireStore({ mesh }: Pick<StatusView, 'mesh'>, action: string): void {
  if (mesh === null) throw new Fault(ERROR_CODE.notInMesh, 'this node belongs to no mesh');
  const refusal = versionRefusal(mesh.version ?? 1, 2, action);
  if (refusal !== undefined) throw new Fault(refusal.code, refusal.text);
}
