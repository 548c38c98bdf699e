import type { OperationSteps } from '#agent/platform/feature.ts';
import { departureSteps } from './departure-steps.ts';
import { markingSteps } from './marking-steps.ts';
import { retirementSteps } from './retirement-steps.ts';

export const operations: readonly OperationSteps[] = [retirementSteps, markingSteps, departureSteps];
