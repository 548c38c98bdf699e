/** Reads what the events within a period do not show: the events around it and the gaps of the log. */
import { counted, listOf, momentWords } from '#agent/platform/contract/answers.ts';
import type { Answer, AnswerContext, Period } from '#agent/platform/contract/vocabulary.ts';
import { DAY } from '#core/time/time.ts';
import type { Line } from './line.ts';
import { LOG_LIMITS as LIMITS } from './limits.ts';
import { START_MS } from './outages.ts';

const UNKNOWN = 'It is unknown';

interface Events {
  readonly lines: readonly Line[];
  readonly truncated: boolean;
}

/**
 * Reads the events before a period, and returns them with caveats about what the log cannot show. Add the caveats to an
 * answer with `withCaveats`.
 */
export async function readAround(
  within: Events,
  period: Period,
  { api, now }: AnswerContext,
): Promise<{ earlier: readonly Line[]; caveats: readonly string[] }> {
  const { from, to } = period.range;
  const [before, after, unlogged] = await Promise.all([
    api.call('logs.timeline', { to: from - 1, limit: LIMITS.linesMax }),
    to === undefined ? undefined : api.call('logs.timeline', { from: to + 1, limit: LIMITS.linesMax }),
    unloggedNodes(api),
  ]);
  return { earlier: before.lines, caveats: caveatsOf({ before, within, after }, period, unlogged, now) };
}

export async function unloggedNodes(api: AnswerContext['api']): Promise<readonly string[]> {
  const { nodes } = await api.call('config.get', { key: 'logs.enabled' });
  return nodes.filter(({ settings }) => settings.some(({ value }) => value === false)).map(({ node }) => node);
}

/**
 * Returns a caveat that names the nodes whose log is turned off, if any. `withCaveats` puts it first if the question is
 * about such a node.
 */
export function unloggedCaveats(unlogged: readonly string[], nodes: readonly string[] | undefined): readonly string[] {
  const asked = unlogged.filter((node) => nodes?.includes(node) ?? true);
  if (asked.length > 0) return [`${UNKNOWN} what happened on ${listOf(asked)}, where the log is turned off.`];
  return unlogged.length === 0 ? [] : [`The log is turned off on ${listOf(unlogged)}, so events may be missing.`];
}

/**
 * Adds caveats to an answer. A caveat which says that the answer is unknown comes before the text, and the others after
 * it.
 */
export function withCaveats(answer: Answer, caveats: readonly string[]): Answer {
  const { lead = [], notes = [] } = Object.groupBy(caveats, (caveat) =>
    caveat.startsWith(UNKNOWN) ? 'lead' : 'notes',
  );
  return { ...answer, text: [...lead, answer.text, ...notes].join(' ') };
}

export function caveatsOf(
  { before, within, after }: { readonly before: Events; readonly within: Events; readonly after: Events | undefined },
  { range, nodes }: Period,
  unlogged: readonly string[],
  now: number,
): readonly string[] {
  const known = [...before.lines, ...within.lines];
  const isWhole = !before.truncated && !within.truncated;
  const [first] = known;
  const absent = isWhole
    ? (nodes ?? []).filter((node) => !known.some((line) => line.node === node || line.text.includes(node)))
    : [];
  // Nobody records an outage when all nodes lose power together, and their next start may follow the period.
  const next = after?.truncated === false ? after.lines : [];
  const start = next.find(({ code, at }) => code === 'NODE_STARTED' && at - (next[0]?.at ?? 0) < START_MS);
  const caveats = [...unloggedCaveats(unlogged, nodes)];
  const kept = `${counted(LIMITS.keptMs / DAY, 'day')} are kept`;
  if (first === undefined)
    return [...caveats, `${UNKNOWN}: the log has no record from that time or before, and at most ${kept}.`];
  if (range.from < now - LIMITS.keptMs) caveats.push(`Only ${kept}, so the time before is unknown.`);
  else if (isWhole && before.lines.length === 0) caveats.push(`The log begins on ${momentWords(first.at)}.`);
  if (absent.length > 0)
    caveats.push(`${UNKNOWN} for ${listOf(absent)}: the log has no record from that time or before.`);
  if (start !== undefined)
    caveats.push(
      `The next record is a start of ${start.node} on ${momentWords(start.at)}, so it may have been off before.`,
    );
  return caveats;
}
