/** The change that installs a published release on every node. */
import * as z from 'zod';
import { defineChange } from '#agent/platform/changes/change.ts';
import { approvalReason } from '#agent/platform/contract/inputs.ts';
import { source } from './schemas.ts';

export const startUpdate = defineChange({
  name: 'update.start',
  summary: 'Install a published release on every node.',
  method: 'update.start',
  input: z.strictObject({ source: source.optional(), reason: approvalReason.optional() }),
  async plan(input, { api }) {
    const { version, build, nodes, description } = await api.call('update.start', { ...input, dryRun: true });
    const isNeeded = nodes.length > 0;
    const status = await api.call('update.status', {});
    const failed = status.nodes.filter(({ state }) => state === 'failed' && status.rollout?.version === version);
    const failures = failed.map(({ name }) => `This release has already failed on ${name}, and may fail again.`);
    const safety = 'Apps keep running. If the release fails on a node, that node goes back and the update stops.';
    return {
      steps: isNeeded ? [description] : [],
      warnings: isNeeded ? [...failures, safety] : [`All nodes already run roboNet ${version}.`],
      comparedBy: build,
      resolved: { build, isNeeded },
    };
  },
  async run({ build, isNeeded }, { input, callApproved }) {
    if (!isNeeded) return { message: 'There is nothing to install.' };
    await callApproved('update.start', { ...input, build });
    return { message: 'The update has started.' };
  },
});
