/** The workflows that start by themselves, for lists of what is scheduled. Pure. */
import { momentWords } from '#agent/platform/contract/answers.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import { isScheduleName } from './public/schedule-draft.ts';

/** Returns whether `name` belongs to a workflow that `robonet do` saved for a sentence with a time and API calls. */
export function isScheduledSentence(name: string): boolean {
  return /^scheduled-[0-9a-f]{8}$/.test(name);
}

/**
 * Describes each workflow that has a trigger, with its next run time. Blocked workflows come first, because a long list
 * is truncated.
 */
export function nextRuns(workflows: OutputOf<Api['workflows.list']>['workflows']): readonly string[] {
  return workflows
    .filter(
      ({ name, nextAt, suspended, triggers }) =>
        !isScheduleName(name) && (nextAt !== null || (suspended !== undefined && triggers.length > 0)),
    )
    .toSorted((a, b) => (a.nextAt ?? 0) - (b.nextAt ?? 0))
    .map(({ name, description, nextAt, suspended = '' }) => {
      const sentence = isScheduledSentence(name) && description !== null ? ` ("${description}")` : '';
      return `${name}${sentence}${nextAt === null ? `, which is blocked: ${suspended}` : ` on ${momentWords(nextAt)}`}`;
    });
}
