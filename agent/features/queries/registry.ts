/** Every question that nodes answer about themselves. A new one is declared in `declarations/`, with its words; the compiler then wants what answers it (`questions.ts`). */
import { MACHINE_QUESTIONS } from './declarations/machine.ts';
import { SYSTEM_QUESTIONS } from './declarations/system.ts';
import { USAGE_QUESTIONS } from './declarations/usage.ts';
import { WATCH_QUESTIONS } from './declarations/watch.ts';
import type { Question } from './declarations/question.ts';

export const QUESTIONS = [...MACHINE_QUESTIONS, ...USAGE_QUESTIONS, ...WATCH_QUESTIONS, ...SYSTEM_QUESTIONS] as const;

/** The name of a question. */
export type QuestionName = (typeof QUESTIONS)[number]['name'];

/** The question of this name. */
export function questionOf(name: string): (Question & { readonly name: QuestionName }) | undefined {
  return QUESTIONS.find((question) => question.name === name);
}
