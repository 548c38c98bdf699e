/** Jobs and their results as text. */
import { EXIT } from '#core/errors/exit-codes.ts';
import { printable } from '#core/terminal/table.ts';
import type { JobView } from './contract.ts';

const PREVIEW_LENGTH = 60;

export function countOf(count: number, noun: string): string {
  return `${String(count)} ${noun}${count === 1 ? '' : 's'}`;
}

export function textOf(value: unknown): string {
  return typeof value === 'string' ? value : value === undefined ? '' : JSON.stringify(value);
}

export function preview(value: unknown): string {
  const text = textOf(value).trimEnd();
  return printable(text.slice(0, PREVIEW_LENGTH).replaceAll('\n', '\\n')) + (text.length > PREVIEW_LENGTH ? '...' : '');
}

/** Describes why a job did not succeed, for example "failed on shed: exited with code 1". */
export function describeFailure({ state, failures }: JobView): string {
  const last = failures?.at(-1);
  if (last === undefined || state === 'cancelled') return `was ${state}`;
  return printable(`${state === 'parked' ? 'crashed three times, last' : 'failed'} on ${last.worker}: ${last.reason}`);
}

export function exitCodeOf(failed: number, total: number): number {
  return failed === 0 ? EXIT.ok : failed === total ? EXIT.failed : EXIT.partlyFailed;
}
