/** Whether a service had trouble in a period. Pure. */
import type { Line } from '#agent/features/monitoring/logs/public/line.ts';
import { episodeWords, outagesOf } from '#agent/features/monitoring/logs/public/outages.ts';
import { listOf, mentions, momentWords, unknownFor } from '#agent/platform/contract/answers.ts';
import type { Answer, TimeRange } from '#agent/platform/contract/vocabulary.ts';

const EPISODES_MAX = 4;
const EARLIER_MAX = 3;

interface Background {
  /** The events before the period. */
  readonly earlier: readonly Line[];
  /** The nodes that have a replica now. */
  readonly hosts: readonly string[];
  readonly self: string;
}

/**
 * Describes the problems of a service in a period. Outages of its nodes are included, because a node that goes offline
 * cannot record that its replicas stopped.
 */
export function pastAnswer(
  {
    lines,
    truncated,
    unreachable,
  }: { readonly lines: readonly Line[]; readonly truncated: boolean; readonly unreachable: readonly string[] },
  { name, range }: { readonly name: string; readonly range: TimeRange },
  { earlier, hosts, self }: Background,
): Answer {
  const isOwn = ({ code, text }: Line): boolean =>
    code?.startsWith('SERVICE_') === true && text.includes(`service ${name} `);
  // If `lines` is truncated, events are missing between `earlier` and `lines`.
  const known = truncated ? lines : [...earlier, ...lines];
  const placements = known.filter(
    ({ code, text }) => code === 'SERVICE_PLACED' && text.includes(`service ${name} is placed`),
  );
  const mayHaveHosted = (node: string, from: number): boolean => {
    const placed = placements.findLast(({ at }) => at < from);
    if (placed !== undefined) return placed.text.includes(` ${node} (`);
    const hasNotMoved = placements.length === 0 && range.to === undefined;
    return !hasNotMoved || hosts.includes(node);
  };
  const outages = outagesOf(known, self).filter(
    ({ node, from, to }) => (to ?? Infinity) >= range.from && mayHaveHosted(node, from),
  );
  const isProblem = ({ level }: Line): boolean => level === 'warning' || level === 'error';
  const own = lines.filter(
    (line) =>
      isOwn(line) || ((isProblem(line) || line.code?.startsWith('VOLUME_') === true) && mentions(line.text, name)),
  );
  const last = own.findLast(isProblem);
  const others = [...new Set(own.filter(isProblem).map(({ text }) => text))]
    .filter((text) => text !== last?.text)
    .toReversed();
  const scope = truncated
    ? `since ${momentWords(lines[0]?.at ?? range.from)}, and earlier events were not read`
    : range.text;
  const isChange = (line: Line): boolean => line.code === 'SERVICE_CHANGED' && isOwn(line);
  const changes = [...(truncated ? [] : earlier.filter(isChange).slice(-1)), ...own.filter(isChange)];
  const stop = changes.findLast(({ text }) => / was stopped|replicas: 0\)/.test(text));
  const back = changes.find((line) => stop !== undefined && line.at > stop.at);
  const sentences = [
    ...(stop === undefined
      ? []
      : [
          `${name} was down from ${momentWords(stop.at)}${back === undefined ? '' : ` to ${momentWords(back.at)}`}: ${stop.text}.`,
        ]),
    ...(outages.length === 0
      ? []
      : [`${name} may have been down with its node: ${listOf(outages.toReversed().map(episodeWords), EPISODES_MAX)}.`]),
    last === undefined
      ? `No ${outages.length === 0 && stop === undefined ? '' : 'other '}problem of ${name} is recorded ${scope}.`
      : `The latest problem of ${name} ${range.text} was on ${momentWords(last.at)}: ${last.text}.`,
    ...(others.length === 0 ? [] : [`Earlier: ${listOf(others, EARLIER_MAX)}.`]),
  ];
  return {
    text: sentences.join(' ') + unknownFor(unreachable),
    rows: own.map(({ at, node, text }) => ({ time: momentWords(at), node, event: text })),
  };
}
