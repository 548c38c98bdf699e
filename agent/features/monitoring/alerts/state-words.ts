/** The state of an alert, as commands and sentences show it. */
import { printable } from '#core/terminal/table.ts';
import type { AlertView } from './contract.ts';

export function stateOf({ state, acknowledgedBy, silenced }: AlertView): string {
  if (state !== 'firing') return state;
  return acknowledgedBy === null ? (silenced ? 'silenced' : 'firing') : `acknowledged by ${printable(acknowledgedBy)}`;
}
