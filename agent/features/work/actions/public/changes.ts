/** The change behind `reboot`, `shutdown`, `restart-service` and `update-packages`. */
import * as z from 'zod';
import { defineChange, type Plan } from '#agent/platform/changes/change.ts';
import { approvalReason, nodeReference } from '#agent/platform/contract/inputs.ts';
import { orderOf, performAction, stepsOf } from './perform-action.ts';
import type { ActAnswer } from './request.ts';
import { consequencesOfAction } from './action-consequences.ts';

/** Matches the reasons that agents give for skipping a node that cannot be reached. */
const UNREACHABLE = /offline|reach/;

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
    return {
      steps: stepsOf(answer),
      consequences: await consequencesOfAction(api, input.action, targets),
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

export const changes = [actOnNodes];
