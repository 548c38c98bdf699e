import * as z from 'zod';
import type { OperationSteps } from '#agent/platform/feature.ts';
import { diskMove, type MoveInput, type MoveStep, nextStep, type Observed } from './move-steps.ts';

/** The steps of a move to another disk. The checkpoint counts the attempts that have failed in a row. */
const steps: OperationSteps<MoveInput, Observed, MoveStep, number> = {
  kind: diskMove,
  checkpoint: z.int(),
  observe: async ({ platform }) => (await platform.use('disks')).mover.observe(),
  nextStep,
  perform: async (step, context) => (await context.platform.use('disks')).mover.perform(step, context),
  onCancel: async ({ move }, platform) => (await platform.use('disks')).mover.onCancel(move),
};

export const operations: readonly OperationSteps[] = [steps];
