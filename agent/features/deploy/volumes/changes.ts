import * as z from 'zod';
import { defineChange } from '#agent/platform/changes/change.ts';
import { describeRetention } from './model/describe.ts';
import { dismissLosses, moveVolumes, recoverVolumes, restoreVolumes, takeSnapshot } from './public/data-changes.ts';
import { pruneSnapshots, removeVolumes, setLimit } from './public/space-changes.ts';
import { editFile } from './public/edit-change.ts';
import { takeOverNode } from './public/takeover-change.ts';

const count = z.number().optional();

export const setRetention = defineChange({
  name: 'volumes.set-retention',
  summary: "Change how many snapshots of a service's volumes are kept.",
  method: 'volumes.set-retention',
  input: z.strictObject({
    volume: z.string(),
    tenMinutely: count,
    hourly: count,
    daily: count,
    weekly: count,
    reason: z.string().optional(),
  }),
  async plan(input, { api }) {
    const { service, retention } = await api.call('volumes.set-retention', { ...input, dryRun: true });
    const step = `keep ${describeRetention(retention)} of ${service}, and delete those beyond that, after approval`;
    return { steps: [step], resolved: null };
  },
  async run(_, { input, api, callApproved }) {
    await callApproved('volumes.set-retention', input);
    const result = await api.call('volumes.retention', { volume: input.volume });
    return { message: `Each node keeps ${describeRetention(result.retention)} of ${result.service}.`, result };
  },
});

export const changes = [
  takeOverNode,
  takeSnapshot,
  restoreVolumes,
  moveVolumes,
  recoverVolumes,
  dismissLosses,
  setLimit,
  setRetention,
  removeVolumes,
  pruneSnapshots,
  editFile,
];
