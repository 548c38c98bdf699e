/** The operation that removes a voter, which takes two requests. */
import type { OperationSteps } from '#agent/platform/feature.ts';
import type { StatusView } from '#mesh/node/state/views.ts';
import { type Removal, removal } from './public/removal.ts';
import { nextRemovalStep, performRemoval, type RemovalStep } from './public/removal-steps.ts';

const removalSteps: OperationSteps<Removal, StatusView, RemovalStep> = {
  kind: removal,
  observe: ({ platform }) => platform.node.status(),
  nextStep: (input, status) => nextRemovalStep(input, status) ?? { kind: 'done' },
  perform: (step, context) => performRemoval(step, context.input, context),
};

export const operations: readonly OperationSteps[] = [removalSteps];
