/** Matches and orders log lines. Pure. */
import { isLogged } from '#core/log/log.ts';
import type { Line } from './public/line.ts';
import type { Scan } from './contract.ts';

/** Events that every node observes by itself, at about the same time. */
const OBSERVED = /^(MEMBER_|VOTERS_|LEADER_CHANGED|COMMAND_(?!TURN))/;
const OBSERVED_WITHIN_MS = 5_000;
/**
 * Matches the events that every node reads from the mesh log. A node that was offline records them when it catches up,
 * however late.
 */
const REPLICATED =
  /^(VOTERS_|COMMAND_(?!TURN|REFUSED|FORWARDED)|WORKFLOW_(SAVED|REMOVED|FAILED|MISSED)|SCHEDULE_|SERVICE_CHANGED|ALERT_(RULES_CHANGED|SILENCE)|PLUGIN_SUSPENDED)/;
/**
 * Matches the events that happen once per request. Their text names the request, so a repetition is a replay of the
 * mesh log after a restart.
 */
const UNIQUE = /^COMMAND_(REQUESTED|APPROVED|VETOED|EXPIRED|DONE|STOPPED|OUTCOME)$/;

export function matches({ level, text }: Line, filter: Pick<Scan, 'level' | 'text'>): boolean {
  return isLogged(level, filter.level) && text.toLowerCase().includes(filter.text.toLowerCase());
}

export const keyOf = ({ aid, run, sequence }: Line): string => `${aid} ${run} ${String(sequence)}`;

/** Sorts log lines by time. The lines of one run of an agent keep their own order, even if its clock was set back. */
export function inOrder(lines: readonly Line[]): readonly Line[] {
  const corrected = [...Map.groupBy(lines, ({ aid, run }) => `${aid} ${run}`).values()].flatMap((own) => {
    let latest = Number.POSITIVE_INFINITY;
    return own
      .sort((a, b) => b.sequence - a.sequence)
      .map((line) => {
        latest = Math.min(latest, line.at);
        return { ...line, at: latest };
      });
  });
  return corrected.sort((a, b) => a.at - b.at || a.sequence - b.sequence);
}

/**
 * Merges an event that several nodes recorded into one entry, at its first time, with the names of those nodes. `lines`
 * must be sorted.
 */
export function mergeShared(
  lines: readonly Line[],
): readonly { readonly line: Line; readonly nodes: readonly string[] }[] {
  const events: { line: Line; nodes: string[] }[] = [];
  for (const line of lines) {
    const withinMs = REPLICATED.test(line.code ?? '')
      ? Infinity
      : OBSERVED.test(line.code ?? '')
        ? OBSERVED_WITHIN_MS
        : 0;
    const isUnique = UNIQUE.test(line.code ?? '');
    const same = events.findLast(
      (event) =>
        line.at - event.line.at < withinMs &&
        event.line.text === line.text &&
        (isUnique || !event.nodes.includes(line.node)),
    );
    if (same === undefined) events.push({ line, nodes: [line.node] });
    else if (!same.nodes.includes(line.node)) same.nodes.push(line.node);
  }
  return events;
}

/**
 * Returns the periods without a record: between two runs of an agent, and after the last line of an unreachable node.
 * `lines` must be sorted.
 */
export function gapsOf(
  lines: readonly Line[],
  unreachable: readonly string[],
): readonly { node: string; from: number | null; to: number | null }[] {
  const last = new Map<string, Line>();
  const restarts = lines.flatMap((line) => {
    const before = last.get(line.aid);
    last.set(line.aid, line);
    return before === undefined || before.run === line.run ? [] : [{ node: line.node, from: before.at, to: line.at }];
  });
  return [
    ...restarts,
    ...unreachable.map((node) => ({ node, from: lines.findLast((line) => line.node === node)?.at ?? null, to: null })),
  ];
}
