import { stepsOfCalls } from '#agent/features/cluster/operations/public/call-list.ts';
import type { OperationSteps } from '#agent/platform/feature.ts';
import { scheduledRunSteps, singleRunSteps } from './operations/backup-steps.ts';
import { replacementSteps } from './replacement/steps.ts';
import { restoreSteps } from './operations/restore-steps.ts';
import { backupSetUp, setUpCalls } from './public/set-up-kind.ts';

export const operations: readonly OperationSteps[] = [
  scheduledRunSteps,
  singleRunSteps,
  restoreSteps,
  replacementSteps,
  stepsOfCalls(backupSetUp, setUpCalls),
];
