/** The workflows that start by themselves, for lists of what is scheduled. Pure. */
import { momentWords } from '#agent/platform/contract/answers.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import { isScheduleName } from './public/schedule-draft.ts';

/** Whether a sentence with a time and calls was saved under this name. */
export function isScheduledSentence(name: string): boolean {
  return /^scheduled-[0-9a-f]{8}$/.test(name);
}

/** Blocked workflows come first, because a long list is cut. */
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
