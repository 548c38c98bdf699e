/** A timeline in a few sentences, with each outage as one episode. Pure. */
import { formatLocal } from '#agent/cli/moment.ts';
import { counted, listOf, momentWords, unknownFor } from '#agent/platform/contract/answers.ts';
import type { Answer, TimeRange } from '#agent/platform/contract/vocabulary.ts';
import { START_MS, type Outage, textOf, outagesOf, episodeWords } from './public/outages.ts';
import type { Line } from './public/line.ts';
import { mergeShared } from './lines.ts';

const ROWS_MAX = 50;
const EPISODES_MAX = 4;
const CHANGE =
  /^CONFIG_APPLIED$|^(SERVICE|WORKFLOW|VOLUME|NAME|KV|OBJECT|PLUGIN|ALERT_RULES)_(CHANGED|SAVED|REMOVED|DELETED|PURGED|MOVED)$/;

interface Asked {
  readonly nodes: readonly string[] | undefined;
  readonly range: TimeRange;
  readonly self: string;
  readonly isAboutOutages: boolean;
  /**
   * What the question is about. With `changes`, the answer lists changes first; with only `failures`, it leaves them
   * out.
   */
  readonly focus?: readonly string[] | undefined;
}

/** The context that an answer needs besides the events within the period. */
interface Background {
  /** The events before the period. */
  readonly earlier: readonly Line[];
  readonly members: readonly { readonly name: string; readonly isOnline: boolean }[];
  /** The problems that the mesh has now. */
  readonly problems: readonly { readonly text: string; readonly nodes: readonly string[] }[];
  readonly isOver?: boolean;
  /** Sentences about failures that are recorded outside the log. */
  readonly failures?: readonly string[];
}

/**
 * Whether an event is about this node. An alert or an event about another node does not concern the node that only
 * recorded it.
 */
function concerns(line: Line, node: string, members: Background['members']): boolean {
  const text = textOf(line);
  const code = line.code ?? '';
  const isNamed = (name: string): boolean =>
    new RegExp(`(?<![\\w-])${name.replaceAll(/[^\w-]/g, '\\$&')}(?![\\w-])`).test(text);
  if (code.startsWith('MEMBER_')) return text.startsWith(`${node} `);
  if (isNamed(node)) return true;
  return (
    line.node === node &&
    !members.some(({ name }) => (code.startsWith('ALERT_') ? isNamed(name) : text.startsWith(`${name} `)))
  );
}

/**
 * Whether an agent's start belongs to its installation, and so follows no outage: it came before the node joined, or is
 * its first start just after.
 */
function isInstallation(start: Line, known: readonly Line[]): boolean {
  const own = known.filter(({ node }) => node === start.node);
  const joinedAt = own.find(({ code }) => code === 'JOINED' || code === 'MESH_FOUNDED')?.at ?? -Infinity;
  return joinedAt >= start.at - (own.find(({ code }) => code === 'NODE_STARTED') === start ? START_MS : 0);
}

export function timelineAnswer(
  {
    lines: all,
    truncated,
    unreachable,
  }: { readonly lines: readonly Line[]; readonly truncated: boolean; readonly unreachable: readonly string[] },
  { nodes, range, self, isAboutOutages, focus = [] }: Asked,
  { earlier, members, problems, isOver = false, failures = [] }: Background,
): Answer {
  const isAsked = (node: string): boolean => nodes?.includes(node) ?? true;
  const reachesIn = ({ node, from, to }: Outage): boolean => {
    if (to !== undefined || from >= range.from) return (to ?? from) >= range.from;
    const member = members.find(({ name }) => name === node);
    return member !== undefined && (isOver || !member.isOnline);
  };
  // If the period's events are truncated, some are missing between the two lists, so the earlier events are not used.
  const known = truncated ? all : [...earlier, ...all];
  const outages = outagesOf(known, self).filter((outage) => isAsked(outage.node) && reachesIn(outage));
  const isUnlisted = (node: string, at: number): boolean =>
    isAsked(node) &&
    !outages.some((outage) => outage.node === node && outage.from <= at && at <= (outage.to ?? Infinity) + START_MS);
  const offline = isOver
    ? []
    : members.filter(({ name, isOnline }) => !isOnline && isUnlisted(name, Infinity)).map(({ name }) => name);
  // Nobody records an outage when all nodes lose power together.
  const starts = all
    .filter((line) => line.code === 'NODE_STARTED' && isUnlisted(line.node, line.at) && !isInstallation(line, known))
    .map(({ node, at }) => `${node} on ${momentWords(at)}`);
  const present = problems
    .filter((problem) => nodes === undefined || problem.nodes.some(isAsked))
    .map(({ text }) => text);
  const lines = all.filter((line) => nodes?.some((node) => concerns(line, node, members)) ?? true);
  const isWarning = ({ level, code }: Line): boolean =>
    code !== 'MEMBER_DOWN' && (level === 'warning' || level === 'error' || code === 'ALERT_FIRING');
  const warnings = mergeShared(lines.filter(isWarning)).map(({ line }) => line);
  const scope = `${nodes === undefined ? '' : ` for ${listOf(nodes)}`} ${truncated ? `since ${momentWords(all[0]?.at ?? range.from)}` : range.text}`;
  const latest = (some: readonly Line[]): string =>
    [...new Set(some.toReversed().map(textOf))].slice(0, EPISODES_MAX).join('; ');
  const isChange = ({ code, text }: Line): boolean =>
    isAboutOutages ? code === 'SERVICE_CHANGED' && / was stopped|replicas: 0\)/.test(text) : CHANGE.test(code ?? '');
  const changes = mergeShared(lines.filter(isChange)).map(({ line }) => line);
  // One frequent warning must not hide a failure of another kind.
  const kinds = [
    ...new Map(warnings.map((line) => [`${line.code ?? ''} ${textOf(line).split(' ', 2).join(' ')}`, line])).values(),
  ];
  const ranked = kinds.toSorted(
    (a, b) => Number(/FAIL/.test(a.code ?? '')) - Number(/FAIL/.test(b.code ?? '')) || a.at - b.at,
  );
  const hasOutage = outages.length + offline.length + starts.length > 0;
  const trouble = [
    ...(warnings.length === 0
      ? []
      : [`The log has ${counted(warnings.length, 'warning')}${scope}: ${latest(ranked)}.`]),
    ...failures,
    ...(present.length === 0
      ? []
      : [
          `There ${present.length === 1 ? 'is' : 'are'} ${counted(present.length, 'problem')} now: ${listOf(present, 2)}.`,
        ]),
  ];
  if (focus.includes('failures') && trouble.length === 0 && !hasOutage) trouble.push(`No failure is recorded${scope}.`);
  const ofNodes = [
    ...(offline.length === 0 ? [] : [`${listOf(offline)} ${offline.length === 1 ? 'is' : 'are'} offline now.`]),
    ...(outages.length === 0 ? [] : [`${listOf(outages.toReversed().map(episodeWords), EPISODES_MAX)}.`]),
    ...(starts.length === 0
      ? []
      : [`The agent started without a recorded outage: ${listOf(starts.toReversed(), EPISODES_MAX)}.`]),
    ...(hasOutage
      ? []
      : [`No outage${nodes === undefined && trouble.length > 0 ? ' of a node' : ''} is recorded${scope}.`]),
  ];
  const ofChanges = changes.length === 0 ? [] : [`Latest changes: ${latest(changes)}.`];
  const sentences = [
    ...(focus.includes('changes') ? [ofChanges[0] ?? `No change is recorded${scope}.`] : []),
    ...(outages.length + offline.length > 0 || (isAboutOutages && nodes !== undefined)
      ? [...ofNodes, ...trouble]
      : [...trouble, ...ofNodes]),
    ...(focus.length === 0 ? ofChanges : []),
    ...(warnings.length === 0 && lines.length > 0 && !isAboutOutages && focus.length === 0
      ? [`The log has ${counted(lines.length, 'event')}, and no other warning.`]
      : []),
    ...(truncated
      ? [`Only the latest ${counted(all.length, 'event')} were read; \`robonet timeline\` shows earlier ones.`]
      : []),
  ];
  const shown = isAboutOutages
    ? lines.filter(({ code }) => /^(MEMBER|AGENT)_|NODE_STARTED|BLACKOUT/.test(code ?? ''))
    : lines;
  return {
    text: sentences.join(' ') + unknownFor(unreachable),
    rows: shown
      .slice(-ROWS_MAX)
      .map(({ at, node, text }) => ({ time: formatLocal(at).slice(0, 19), node, event: text })),
  };
}
