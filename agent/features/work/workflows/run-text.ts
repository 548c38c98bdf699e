/** A run as text: its graph, and the report of attempts and compensations. Pure. */
import type { Progress } from '#agent/platform/contract/vocabulary.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import type { Palette } from '#core/node/command-line/palette.ts';
import { printable, renderTable, visibleWidth } from '#core/terminal/table.ts';
import type { RunView, StepView } from './contract.ts';
import type { StepRecord } from './public/records.ts';

const MARKS = {
  pending: '·',
  waiting: '◌',
  running: '●',
  succeeded: '✓',
  failed: '✗',
  skipped: '-',
  cancelled: '✗',
} as const;
const COLOURS = {
  pending: 'dim',
  waiting: 'warn',
  running: 'accent',
  succeeded: 'good',
  failed: 'bad',
  skipped: 'dim',
  cancelled: 'warn',
} as const;
const INDENT_MAX = 6;
const CELL_CHARACTERS_MIN = 24;
/** The kinds of steps that change nothing, and so have nothing to undo. */
const READ_ONLY = ['query', 'approval', 'sleep', 'notify'];

export const isItem = ({ name }: StepView): boolean => name.endsWith(']');

function clip(text: string, length: number): string {
  const line = printable(text.replaceAll(/\s*\n\s*/g, ' '));
  return line.length > length ? `${line.slice(0, length - 1)}…` : line;
}

/** What the step waits for, why it failed, or its output. */
export function detailOf(step: StepView, { steps }: RunView): string {
  if (step.question !== undefined) return `needs approval: ${step.question}`;
  if (step.note !== null) return step.note;
  if (step.items !== undefined)
    return `${String(steps.filter(({ name, state }) => name.startsWith(`${step.name}[`) && state === 'succeeded').length)} of ${String(step.items)} items`;
  const { output = null } = step;
  const summary =
    step.kind === 'query' || step.kind === 'action'
      ? (output as { readonly summary?: string } | null)?.summary
      : undefined;
  return summary ?? (output === null ? '' : typeof output === 'string' ? output : JSON.stringify(output));
}

export function stateOf({ state, reused, compensation }: StepView): string {
  if (compensation === null) return reused === true ? 'reused' : state;
  return compensation.state === 'succeeded' ? 'undone' : compensation.state === 'failed' ? 'undo failed' : 'undoing';
}

export function headline({ id, workflow, state, startedAt, endedAt, cancelledBy, coordinator }: RunView): string {
  if (endedAt !== null) return `run ${id} of ${workflow}: ${state} after ${formatDuration(endedAt - startedAt)}`;
  const doing = cancelledBy === null ? 'running' : `being cancelled by ${printable(cancelledBy)}`;
  return `run ${id} of ${workflow}: ${doing}, ${coordinator === null ? 'waiting for a coordinator' : `coordinated by ${coordinator}`}`;
}

/** Returns the lines of a table of a run's steps, in which each step is indented below the steps that it follows. */
export function graphLines(
  run: RunView,
  palette: Palette,
  columns: number,
  steps: readonly StepView[] = run.steps,
): readonly string[] {
  const rows = steps.map((step) => {
    const first = step.attempts[0];
    const last = step.attempts.at(-1);
    const tookMs = first === undefined || last?.endedAt == null ? null : last.endedAt - first.startedAt;
    const indent = ' '.repeat(Math.min(step.depth, INDENT_MAX) + (isItem(step) ? 2 : 0));
    const paint = (text: string): string => palette[COLOURS[step.state]](text);
    const after = step.after.length === 0 ? '' : palette.dim(` ← ${clip(step.after.join(', '), CELL_CHARACTERS_MIN)}`);
    return [
      `${indent}${paint(MARKS[step.state])} ${step.name}${after}`,
      paint(stateOf(step)),
      printable(last?.node ?? ''),
      tookMs === null ? '' : formatDuration(tookMs),
    ];
  });
  const headings = ['STEP', 'STATE', 'NODE', 'TIME'];
  const used = Math.max(...renderTable(headings, rows).map(visibleWidth));
  const details = steps.map((step) => clip(detailOf(step, run), Math.max(CELL_CHARACTERS_MIN, columns - used - 4)));
  return renderTable(
    [...headings, 'RESULT'],
    rows.map((row, index) => [...row, details[index] ?? '']),
    palette.dim,
  );
}

/**
 * Returns lines that list every attempt of the steps that had an error and, after a failure or cancellation, what was
 * undone.
 */
export function reportLines(run: RunView): readonly string[] {
  const lines = run.steps.flatMap((step) => [
    ...attemptLines(step.name, step),
    ...(step.compensation === null ? [] : attemptLines(`undo ${step.name}`, step.compensation)),
  ]);
  const undoing = run.steps
    .filter(({ compensation }) => compensation?.order !== undefined)
    .sort((a, b) => (a.compensation?.order ?? 0) - (b.compensation?.order ?? 0));
  if (run.state === 'running' || (run.state !== 'cancelled' && undoing.length === 0)) return lines;
  const undone = undoing.filter(({ compensation }) => compensation?.state === 'succeeded').map(({ name }) => name);
  const left = run.steps.flatMap(({ name, kind, state, attempts, compensation }) => {
    if (compensation !== null) return compensation.state === 'succeeded' ? [] : [`${name} (its compensation failed)`];
    if (READ_ONLY.includes(kind) || attempts.every(({ node }) => node === null)) return [];
    return [`${name} (${state === 'succeeded' ? 'it has no compensation' : 'it did not finish'})`];
  });
  return [
    ...lines,
    `undone: ${undone.join(', ') || 'nothing'}`,
    ...(left.length === 0 ? [] : [`not undone: ${left.join(', ')}`]),
  ];
}

function attemptLines(name: string, { state, note, attempts }: StepRecord): readonly string[] {
  const waits =
    state === 'waiting' || (state === 'failed' && attempts.length === 0) ? [printable(`${name}: ${note ?? ''}`)] : [];
  if (attempts.every(({ error }) => error === null)) return waits;
  const describe = ({ node, error, endedAt, fallback }: StepRecord['attempts'][number], index: number): string =>
    `${name}, attempt ${String(index + 1)}${fallback === true ? ' (fallback)' : ''}${node === null ? '' : ` on ${node}`}: ${error ?? (endedAt === null ? 'running' : 'succeeded')}`;
  return [...attempts.map(describe).map(printable), ...waits];
}

export function progressOf({ id, workflow, state }: RunView): Progress {
  if (state === 'running' || state === 'succeeded') return state === 'running' ? 'running' : 'done';
  return {
    failure: `run ${id} of ${workflow} ${state === 'failed' ? 'failed' : 'was cancelled'}; see \`robonet workflow show ${id}\``,
  };
}
