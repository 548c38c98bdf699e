/** A timeline in a few sentences, with each outage as one episode. Pure. */
import { formatLocal } from '#agent/cli/moment.ts';
import { counted, listOf, momentWords, unknownFor } from '#agent/platform/answers.ts';
import type { Answer, TimeRange } from '#agent/platform/vocabulary.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import type { Line } from './contract.ts';

const ROWS_MAX = 50;
const EPISODES_MAX = 4;
/** Nodes notice the same change at different times. */
const NOTICE_MS = 5_000;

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

const textOf = ({ text }: Line): string => text.replace(/^[A-Z_]+: /, '');

/** A node that was cut off reports all others as down. The larger side is believed, and between equal sides that of `self`. */
function outagesOf(lines: readonly Line[], self: string): readonly Outage[] {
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

function episodeWords({ node, from, to, wasStopped }: Outage): string {
  const state = wasStopped ? 'stopped' : 'offline';
  return to === undefined
    ? `${node} was ${state} from ${momentWords(from)}, with no return in this period`
    : `${node} was ${state} for ${formatDuration(to - from)} from ${momentWords(from)}`;
}

export function timelineAnswer(
  { lines: all, truncated, unreachable }: { readonly lines: readonly Line[]; readonly truncated: boolean; readonly unreachable: readonly string[] },
  { nodes, range, self, isAboutOutages }: Asked,
): Answer {
  const outages = outagesOf(all, self).filter(({ node }) => nodes?.includes(node) ?? true);
  const lines = all.filter((line) => nodes?.some((node) => line.node === node || line.text.includes(node)) ?? true);
  const warnings = lines.filter(({ level, code }) => (level === 'warning' || level === 'error') && code !== 'MEMBER_DOWN');
  const scope = `${nodes === undefined ? '' : ` for ${listOf(nodes)}`} ${truncated ? `since ${momentWords(all[0]?.at ?? range.from)}` : range.text}`;
  const last = warnings.at(-1);
  const sentences = [
    outages.length === 0 ? `No outage is recorded${scope}.` : `${listOf(outages.toReversed().map(episodeWords), EPISODES_MAX)}.`,
    ...(last === undefined ? [] : [`The log has ${counted(warnings.length, 'other warning')}; the latest came from ${last.node}: ${textOf(last)}.`]),
    ...(last === undefined && !isAboutOutages ? [`The log has ${counted(lines.length, 'event')}, and no other warning.`] : []),
    ...(truncated ? [`Only the latest ${counted(all.length, 'event')} were read; \`robonet timeline\` shows earlier ones.`] : []),
  ];
  const shown = isAboutOutages ? lines.filter(({ code }) => /^(MEMBER|AGENT)_|BLACKOUT/.test(code ?? '')) : lines;
  return {
    text: sentences.join(' ') + unknownFor(unreachable),
    rows: shown.slice(-ROWS_MAX).map(({ at, node, text }) => ({ time: formatLocal(at).slice(0, 19), node, event: text })),
  };
}
