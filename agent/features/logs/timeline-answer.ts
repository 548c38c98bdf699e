/** A timeline in a few sentences, with each outage as one episode. Pure. */
import { formatLocal } from '#agent/cli/moment.ts';
import { counted, listOf, momentWords, unknownFor } from '#agent/platform/answers.ts';
import type { Answer, TimeRange } from '#agent/platform/vocabulary.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import type { Line } from './contract.ts';
import { mergeShared } from './lines.ts';

const ROWS_MAX = 50;
const EPISODES_MAX = 4;
/** Nodes notice the same change at different times. */
const NOTICE_MS = 5_000;
/** The others may see a node again this long before or after it logs its start. */
const START_MS = 60_000;

interface Outage {
  readonly node: string;
  readonly from: number;
  to: number | undefined;
  readonly wasStopped: boolean;
  readonly observers: Set<string>;
}

interface Asked {
  readonly nodes: readonly string[] | undefined;
  readonly range: TimeRange;
  readonly self: string;
  readonly isAboutOutages: boolean;
}

/** What the events within the period do not show. */
interface Background {
  /** The events before the period. */
  readonly earlier: readonly Line[];
  readonly members: readonly { readonly name: string; readonly isOnline: boolean }[];
  /** Those of now, or undefined if the period has ended. */
  readonly problems: readonly { readonly text: string; readonly nodes: readonly string[] }[] | undefined;
}

const textOf = ({ text }: Line): string => text.replace(/^[A-Z_]+: /, '');

/** A node that was cut off reports all others as down. The larger side is believed, and between equal sides that of `self`. */
export function outagesOf(lines: readonly Line[], self: string): readonly Outage[] {
  const outages: Outage[] = [];
  for (const line of lines) {
    const [, node, state] = line.code?.startsWith('MEMBER_') === true ? (/^(.+?) is (down|stopped|up):/.exec(textOf(line)) ?? []) : [];
    if (node === undefined) continue;
    const open = outages.findLast((outage) => outage.node === node && outage.to === undefined);
    if (state === 'up') {
      if (open !== undefined) open.to = line.at;
    } else if (open !== undefined) open.observers.add(line.node);
    else outages.push({ node, from: line.at, to: undefined, wasStopped: state === 'stopped', observers: new Set([line.node]) });
  }
  const weightOf = ({ observers }: Outage): number => observers.size + (observers.has(self) ? 0.5 : 0);
  const overlaps = (a: Outage, b: Outage): boolean => a.from <= (b.to ?? Infinity) + NOTICE_MS && b.from <= (a.to ?? Infinity) + NOTICE_MS;
  const isContradicted = (outage: Outage): boolean =>
    [...outage.observers].every((observer) =>
      outages.some((other) => other.node === observer && overlaps(outage, other) && weightOf(other) > weightOf(outage)),
    );
  return outages.filter((outage) => !isContradicted(outage));
}

export function episodeWords({ node, from, to, wasStopped }: Outage): string {
  const state = wasStopped ? 'stopped' : 'offline';
  return to === undefined
    ? `${node} was ${state} from ${momentWords(from)}, with no return in this period`
    : `${node} was ${state} for ${formatDuration(to - from)} from ${momentWords(from)}`;
}

export function timelineAnswer(
  { lines: all, truncated, unreachable }: { readonly lines: readonly Line[]; readonly truncated: boolean; readonly unreachable: readonly string[] },
  { nodes, range, self, isAboutOutages }: Asked,
  { earlier, members, problems }: Background,
): Answer {
  const isAsked = (node: string): boolean => nodes?.includes(node) ?? true;
  const reachesIn = ({ node, from, to }: Outage): boolean => {
    if (to !== undefined || from >= range.from) return (to ?? from) >= range.from;
    const member = members.find(({ name }) => name === node);
    return member !== undefined && (problems === undefined || !member.isOnline);
  };
  // Events are missing between the two lists if the later one is cut.
  const outages = outagesOf(truncated ? all : [...earlier, ...all], self).filter((outage) => isAsked(outage.node) && reachesIn(outage));
  const isUnlisted = (node: string, at: number): boolean =>
    isAsked(node) && !outages.some((outage) => outage.node === node && outage.from <= at && at <= (outage.to ?? Infinity) + START_MS);
  const offline = problems === undefined ? [] : members.filter(({ name, isOnline }) => !isOnline && isUnlisted(name, Infinity)).map(({ name }) => name);
  // Nobody records an outage when all nodes lose power together.
  const starts = all.filter(({ code, node, at }) => code === 'NODE_STARTED' && isUnlisted(node, at)).map(({ node, at }) => `${node} on ${momentWords(at)}`);
  const present = isAboutOutages ? [] : (problems ?? []).filter((problem) => nodes === undefined || problem.nodes.some(isAsked)).map(({ text }) => text);
  const lines = all.filter((line) => nodes?.some((node) => line.node === node || line.text.includes(node)) ?? true);
  const isWarning = ({ level, code }: Line): boolean => code !== 'MEMBER_DOWN' && (level === 'warning' || level === 'error' || code === 'ALERT_FIRING');
  const warnings = mergeShared(lines.filter(isWarning)).map(({ line }) => line);
  const scope = `${nodes === undefined ? '' : ` for ${listOf(nodes)}`} ${truncated ? `since ${momentWords(all[0]?.at ?? range.from)}` : range.text}`;
  const last = warnings.at(-1);
  const sentences = [
    ...(offline.length === 0 ? [] : [`${listOf(offline)} ${offline.length === 1 ? 'is' : 'are'} offline now.`]),
    ...(present.length === 0 ? [] : [`There ${present.length === 1 ? 'is' : 'are'} ${counted(present.length, 'problem')} now: ${listOf(present, 2)}.`]),
    ...(outages.length === 0 ? [] : [`${listOf(outages.toReversed().map(episodeWords), EPISODES_MAX)}.`]),
    ...(starts.length === 0 ? [] : [`The agent started without a recorded outage: ${listOf(starts.toReversed(), EPISODES_MAX)}.`]),
    ...(outages.length + offline.length + starts.length === 0 ? [`No outage is recorded${scope}.`] : []),
    ...(last === undefined ? [] : [`The log has ${counted(warnings.length, 'other warning')}; the latest came from ${last.node}: ${textOf(last)}.`]),
    ...(last === undefined && !isAboutOutages ? [`The log has ${counted(lines.length, 'event')}, and no other warning.`] : []),
    ...(truncated ? [`Only the latest ${counted(all.length, 'event')} were read; \`robonet timeline\` shows earlier ones.`] : []),
  ];
  const shown = isAboutOutages ? lines.filter(({ code }) => /^(MEMBER|AGENT)_|NODE_STARTED|BLACKOUT/.test(code ?? '')) : lines;
  return {
    text: sentences.join(' ') + unknownFor(unreachable),
    rows: shown.slice(-ROWS_MAX).map(({ at, node, text }) => ({ time: formatLocal(at).slice(0, 19), node, event: text })),
  };
}
