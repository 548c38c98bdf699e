/**
 * Lists every built-in query. Declare a new query in one of the lists that are joined here, and implement it in
 * `../questions.ts`.
 */
import { MACHINE_QUESTIONS } from './machine.ts';
import { SYSTEM_QUESTIONS } from './system.ts';
import { USAGE_QUESTIONS } from './usage.ts';
import { WATCH_QUESTIONS } from './watch.ts';
import type { Question } from './question.ts';

export const QUESTIONS = [...MACHINE_QUESTIONS, ...USAGE_QUESTIONS, ...WATCH_QUESTIONS, ...SYSTEM_QUESTIONS] as const;

export type QuestionName = (typeof QUESTIONS)[number]['name'];

export function questionOf(name: string): (Question & { readonly name: QuestionName }) | undefined {
  return QUESTIONS.find((question) => question.name === name);
}
