/** Lists every question that nodes answer. Declare a new one in `declarations/` and implement it in `questions.ts`. */
import { MACHINE_QUESTIONS } from './declarations/machine.ts';
import { SYSTEM_QUESTIONS } from './declarations/system.ts';
import { USAGE_QUESTIONS } from './declarations/usage.ts';
import { WATCH_QUESTIONS } from './declarations/watch.ts';
import type { Question } from './declarations/question.ts';

export const QUESTIONS = [...MACHINE_QUESTIONS, ...USAGE_QUESTIONS, ...WATCH_QUESTIONS, ...SYSTEM_QUESTIONS] as const;

export type QuestionName = (typeof QUESTIONS)[number]['name'];

export function questionOf(name: string): (Question & { readonly name: QuestionName }) | undefined {
  return QUESTIONS.find((question) => question.name === name);
}
