/** The change behind `reboot`, `shutdown`, `restart-service` and `update-packages`. */
import * as z from 'zod';
import { consequencesOf } from '#agent/features/cluster/changes/public/node-plan.ts';
import { defineChange, type Plan } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { approvalReason, nodeReference } from '#agent/platform/contract/inputs.ts';
import { type Consequence, mergedConsequences } from '#agent/platform/health/consequence.ts';
import { orderOf, performAction, stepsOf } from './perform-action.ts';
import type { ActAnswer } from './request.ts';

/** Matches the reasons that agents give for skipping a node that cannot be reached. */
const UNREACHABLE = /offline|reach/;

const WHOLE_MESH_OFF: Consequence = {
  kind: 'mesh',
  name: 'mesh',
  impact: 'stops',
  text: 'the whole mesh is off, with its apps, files and backups',
  next: 'Only somebody at the machines can switch them on again.',
};

export const actOnNodes = defineChange({
  name: 'actions.act',
  summary: 'Reboot or shut down nodes, restart a system service on them, or update their packages.',
  method: 'act',
  input: z.strictObject({
    action: z.string().describe('`reboot`, `shutdown`, `restart-service` or `update-packages`'),
    words: z.array(z.string()).default([]).describe('the service, or the packages'),
    needs: z.string().default(''),
    on: z.array(nodeReference).describe('an empty list selects all nodes that meet `needs`'),
    reason: approvalReason.default(''),
  }),
  async plan(input, { api }): Promise<Plan<ActAnswer>> {
    const answer = await api.call('act', { ...input, dryRun: true });
    const { targets, left } = answer;
    const sentenceOf = ({ name, why }: ActAnswer['left'][number]): string => `Skipped ${name}: ${why}.`;
    const takesNodesDown = input.action === 'reboot' || input.action === 'shutdown';
    return {
      steps: stepsOf(answer),
      consequences: takesNodesDown ? await consequencesOfStops(api, answer) : [],
      warnings: left.filter(({ why }) => !UNREACHABLE.test(why)).map(sentenceOf),
      skipped: left.filter(({ why }) => UNREACHABLE.test(why)).map(sentenceOf),
      approval: await api.call('approvals.preview', orderOf(answer, input.words)),
      // Plans are compared by their targets alone, because a node's preview includes its uptime, which changes.
      comparedBy: targets.map(({ aid }) => aid),
      resolved: answer,
    };
  },
  run: (answer, context) => performAction(context.input, answer, context),
});

/** Nodes reboot one at a time, but those that are shut down end up off together. */
async function consequencesOfStops(api: ApiCaller, { action, targets }: ActAnswer): Promise<readonly Consequence[]> {
  const together = action === 'shutdown' && targets.length > 1 ? targets.map(({ aid }) => aid) : [];
  const ofEach = await Promise.all(targets.map((target) => consequencesOf(api, target, 'stop', together)));
  const consequences = mergedConsequences(ofEach.flat());
  if (together.length === 0) return consequences;
  const { nodes } = await api.call('status', {});
  const isMeshLeft = nodes.some(({ aid, self, liveness }) => (self || liveness === 'up') && !together.includes(aid));
  return isMeshLeft ? consequences : [WHOLE_MESH_OFF, ...consequences.filter(({ kind }) => kind === 'app')];
}

export const changes = [actOnNodes];
