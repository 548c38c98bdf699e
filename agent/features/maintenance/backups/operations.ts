import type { OperationSteps } from '#agent/platform/feature.ts';
import { scheduledRunSteps, singleRunSteps } from './operations/backup-steps.ts';
import { replacementSteps } from './replacement/steps.ts';
import { restoreSteps } from './operations/restore-steps.ts';

export const operations: readonly OperationSteps[] = [
  scheduledRunSteps,
  singleRunSteps,
  restoreSteps,
  replacementSteps,
];
