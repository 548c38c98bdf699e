/** The file in which the meshes of one run collect their outcomes, one line for each fault. */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import type { Outcome } from './figures.ts';

export function readOutcomes(file: string): readonly Outcome[] {
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n').filter(Boolean) : [];
  return lines.map((line) => JSON.parse(line) as Outcome);
}

export function addOutcome(file: string, outcome: Outcome): void {
  appendFileSync(file, `${JSON.stringify(outcome)}\n`);
}
