import * as z from 'zod';
import { contract as status } from '#agent/features/cluster/status/contract.ts';
import { defineChange } from '#agent/platform/changes/change.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { formatDuration } from '#core/terminal/duration.ts';

/**
 * The change that sets how long nodes may be offline before that is reported. The page has no button for it, because
 * each node needs a request of its own.
 */
export const allowAbsence = defineChange({
  name: 'members.allow-absence',
  summary: 'Report nodes as offline only after a time. 0 reports them at once again.',
  method: 'status.allow-absence',
  input: z.strictObject({
    nodes: z.array(nodeReference).min(1),
    forMs: status.api['status.allow-absence'].input.shape.forMs,
  }),
  async plan({ nodes, forMs }, { api }) {
    for (const node of nodes) await api.call('status.allow-absence', { node, forMs, dryRun: true });
    const when = forMs === 0 ? 'at once' : `only after ${formatDuration(forMs)}`;
    return { steps: [`report an absence of ${nodes.join(', ')} ${when}`], resolved: null };
  },
  async run(_, { api, input: { nodes, forMs }, callApproved }) {
    for (const node of nodes) await callApproved('status.allow-absence', { node, forMs });
    return { message: '', result: { absences: await api.call('status.absences', {}) } };
  },
});
