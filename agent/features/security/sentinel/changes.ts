import * as z from 'zod';
import { defineChange } from '#agent/platform/changes/change.ts';
import { releaseNode, releaseNodeHere, requireStore } from './public/release-changes.ts';
import { undoChanges } from './undo-change.ts';

export const setMode = defineChange({
  name: 'sentinel.mode',
  summary: 'Let Sentinel enforce restrictions, or only observe.',
  method: 'sentinel.mode',
  input: z.strictObject({ mode: z.enum(['enforce', 'observe']) }),
  async plan({ mode }, { api }) {
    requireStore(await api.call('status', {}), "changing Sentinel's mode");
    return { steps: [`ask for approval to set Sentinel's mode to ${mode}`], resolved: null };
  },
  async run(_, { input: { mode }, callApproved }) {
    await callApproved('sentinel.mode', { mode });
    const message =
      mode === 'enforce'
        ? 'Sentinel now enforces restrictions.'
        : 'Sentinel now only observes. All its restrictions are lifted.';
    return { message, result: { mode } };
  },
});

export const changes = [releaseNode, releaseNodeHere, setMode, undoChanges];
