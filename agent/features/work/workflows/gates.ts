/**
 * Determines which steps of a workflow depend on its approval steps. Pure; it mirrors the executor's rules for
 * skipping.
 */
import type { Workflow } from './public/definition.ts';
import { graphOf } from './public/graph.ts';

/** Returns the subject text that an admin signs to approve a step. */
export const approvalSubject = (run: string, step: string): string => `approval of step ${step} of run ${run}`;

interface Possible {
  readonly starts: boolean;
  readonly succeeds: boolean;
  /** True if the step can be skipped without blocking the steps after it. */
  readonly skips: boolean;
}

/**
 * Returns whether a step, or its compensation, could start in any run in which only the approval steps accepted by
 * `isApproved` were approved.
 */
export function canStart(
  workflow: Workflow,
  name: string,
  isCompensation: boolean,
  isApproved: (step: string) => boolean,
): boolean {
  const possible = new Map<string, Possible>();
  for (const { name: each, step, after } of graphOf(workflow)) {
    const before = after.flatMap((other) => possible.get(other) ?? []);
    const isFree = (step.when ?? 'success') !== 'success' || before.length === 0;
    const starts =
      isFree || (before.every(({ succeeds, skips }) => succeeds || skips) && before.some(({ succeeds }) => succeeds));
    const isGate =
      step.approval !== undefined &&
      step.default !== 'approve' &&
      step.for_each === undefined &&
      step.fallback === undefined;
    const skips =
      step.when === 'failure' || (starts && step.if !== undefined) || (!isFree && before.every((other) => other.skips));
    possible.set(each, { starts, succeeds: starts && (!isGate || isApproved(each)), skips });
  }
  return possible.get(name)?.[isCompensation ? 'succeeds' : 'starts'] === true;
}
