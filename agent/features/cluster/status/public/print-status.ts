import { formatLocal } from '#agent/cli/moment.ts';
import { withLocalTimes } from '#core/node/command-line/timestamp.ts';
import { conditionWords, isRestricted, onlineWords, roleWords, trustWords } from '#agent/cli/node-text.ts';
import type { OverviewItem } from '#agent/platform/feature.ts';
import type { Availability } from '#agent/platform/inventory/item.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Output } from '#core/node/command-line/output.ts';
import { printable, renderTable } from '#core/terminal/table.ts';
import { federatedLines } from './federated.ts';
import type { StatusAnswer } from './status-answer.ts';
import { quorumWords } from './quorum-text.ts';
import { type Detail, isAbridged, problemLines } from './summary-lines.ts';
import { namesOf, type Unchecked, uncheckedText, unconfirmedText } from './verdict.ts';

/** The most lines about services' availability that are printed without `--verbose`. */
const AVAILABILITY_LINES_MAX = 3;
/** The most words before the table of nodes, without `--verbose`. The causes themselves are never left out. */
const WORDS_MAX = 150;

interface Layout extends Detail {
  /** Whether the lines on what each app survives and on backups are printed. */
  readonly hasDetails: boolean;
  /** True if the line of mesh-wide figures is left out too. */
  readonly omitsFigures?: boolean;
}

const VERBOSE: Layout = { consequences: 'steps', notices: 'steps', hasDetails: true };
const BRIEFEST: Layout = { consequences: 'none', notices: 'count', hasDetails: false, omitsFigures: true };
/** The layouts to try before `BRIEFEST`, longest first. */
const LAYOUTS: readonly Layout[] = [
  { consequences: 'steps', notices: 'texts', hasDetails: true },
  { consequences: 'steps', notices: 'texts', hasDetails: false },
  { consequences: 'texts', notices: 'texts', hasDetails: false },
  { consequences: 'none', notices: 'texts', hasDetails: false },
  { consequences: 'none', notices: 'count', hasDetails: false },
];

/** Prints the status, as JSON or as text. `init` and `join` also end with it. */
export function printStatus(
  status: StatusAnswer,
  output: Output,
  overview: readonly OverviewItem[] = [],
  availability: readonly Availability[] = [],
): void {
  output.document('status', {
    ...status,
    ...(overview.length > 0 && { overview: Object.fromEntries(overview.map(({ name, value }) => [name, value])) }),
    ...(availability.length > 0 && { availability }),
  });
  if (output.json) return;
  const paint = output.palette;
  const texts = overview.filter(({ text, lines }) => text !== '' && lines === undefined).map(({ text }) => text);
  const figures = texts.length === 0 ? [] : [printable(texts.join('; '))];
  const listed = overview.filter(({ lines }) => lines !== undefined);
  const details = [
    ...availabilityLines(availability, output.verbose),
    ...listed.flatMap(({ text, lines = [] }) => (output.verbose ? lines : [text])).filter((line) => line !== ''),
  ];
  const linesOf = (layout: Layout): readonly string[] => {
    const { hasDetails, omitsFigures = false } = layout;
    const hasMore = omitsFigures || isAbridged(status.problems, layout) || (!hasDetails && details.length > 0);
    return [
      headline(status),
      ...healthLines(status, layout, output).map(inLocalTime),
      ...(omitsFigures ? [] : figures),
      ...(hasDetails ? details.map((line) => printable(`  ${line}`)) : []),
      ...(hasMore ? [paint.dim('More: `robonet status --verbose`')] : []),
    ];
  };
  const fits = (layout: Layout): boolean => wordsIn(linesOf(layout)) <= WORDS_MAX;
  output.line(...linesOf(output.verbose ? VERBOSE : (LAYOUTS.find(fits) ?? BRIEFEST)));
  if (status.nodes.length > 0)
    output.line('', ...nodeTable(status, output), ...federatedLines(status.federated, paint.dim));
  if (output.verbose) {
    const { agent } = status;
    output.line(
      '',
      paint.dim(
        `agent ${agent.version} (${agent.build}), process ${String(agent.pid)}, port ${String(agent.port)}, state in ${agent.stateDirectory}, started: ${status.startReason}`,
      ),
    );
  }
}

const inLocalTime = (line: string): string => withLocalTimes(line, (at) => formatLocal(at).slice(0, 19));

const wordsIn = (lines: readonly string[]): number => lines.flatMap((line) => line.split(' ')).filter(Boolean).length;

/**
 * Returns the lines on which node failures each service survives, weakest first. Unless `isFull`, services with the
 * same result share a line.
 */
function availabilityLines(availability: readonly Availability[], isFull: boolean): readonly string[] {
  const weakestFirst = availability.toSorted((a, b) => a.survives.length - b.survives.length);
  if (isFull) return weakestFirst.map(({ service, text }) => `${service} ${text}`);
  const lines = [...Map.groupBy(weakestFirst, ({ text }) => text)].map(
    ([text, group]) => `${group.length > 1 ? 'each of ' : ''}${namesOf(group.map(({ service }) => service))} ${text}`,
  );
  if (lines.length <= AVAILABILITY_LINES_MAX) return lines;
  return [
    ...lines.slice(0, AVAILABILITY_LINES_MAX - 1),
    '`robonet status --verbose` says what the other services survive',
  ];
}

function headline(status: StatusAnswer): string {
  const { mesh, self } = status;
  if (mesh === null)
    return `${printable(self.name)} (${self.fingerprint}): ${status.state === 'lobby' ? 'waiting for approval' : status.state}`;
  const up = status.nodes.filter((node) => node.self || node.liveness === 'up').length;
  const leader = status.nodes.find((node) => node.leader)?.name ?? 'none';
  const nodes = `${String(status.nodes.length)} node${status.nodes.length === 1 ? '' : 's'}, ${String(up)} online`;
  const state = status.state === 'member' ? '' : ` (this node: ${status.state})`;
  if (self.capabilities?.sleeps === true && up === 1 && status.nodes.length > 1)
    return `mesh ${printable(mesh.name)}${state}: ${String(status.nodes.length)} nodes; no other is reachable from here`;
  return `mesh ${printable(mesh.name)}${state}: ${nodes}; leader ${printable(leader)}; ${quorumWords(status)}`;
}

/** Returns the lines that list the problems, and what could not be checked. */
function healthLines(
  { problems, unchecked, nodes, obligations }: StatusAnswer,
  detail: Detail,
  output: Output,
): readonly string[] {
  const paint = output.palette;
  const unknown = uncheckedText(unchecked);
  const unconfirmed = unconfirmedText(obligations);
  if (problems.length === 0 && unconfirmed === null) {
    const checked = `${String(nodes.length - unchecked.length)} of ${String(nodes.length)} nodes checked and healthy`;
    return [unknown === null ? paint.good('no problems') : printable(`${checked}; ${unknown}`)];
  }
  // An offline node is among the problems.
  const isNamed = ({ node, reason }: Unchecked): boolean =>
    reason === 'offline' && problems.some((each) => each.nodes.includes(node));
  const others = output.verbose ? unknown : uncheckedText(unchecked.filter((each) => !isNamed(each)));
  const gaps = [others, unconfirmed].filter((text) => text !== null).join('; ');
  return [...problemLines(problems, detail, paint), ...(gaps === '' ? [] : [paint.dim(printable(gaps))])];
}

/** Returns the CONDITION column of a node. A node is not "ok" while it has a problem. */
export function healthWords(node: StatusAnswer['self'], { problems }: StatusAnswer, { palette }: Output): string {
  const worst = problems.find(
    ({ severity, nodes, cause }) => severity !== 'notice' && cause === undefined && nodes.includes(node.name),
  );
  if (
    worst === undefined ||
    !(node.self || node.liveness === 'up') ||
    node.conditions.some(({ until }) => until === null)
  )
    return conditionWords(node, palette);
  return (worst.severity === 'critical' ? palette.bad : palette.warn)(
    printable(worst.code.toLowerCase().replaceAll('_', ' ')),
  );
}

function nodeTable(status: StatusAnswer, output: Output): readonly string[] {
  const now = systemClock.wall();
  const showsTrust = output.verbose || status.nodes.some(isRestricted);
  const rows = status.nodes.map((node) => [
    printable(node.name),
    onlineWords(node, now, output.palette),
    roleWords(node),
    ...(showsTrust ? [trustWords(node)] : []),
    node.self ? '-' : printable(node.address ?? '-'),
    healthWords(node, status, output),
  ]);
  return renderTable(
    ['NAME', 'ONLINE', 'ROLE', ...(showsTrust ? ['TRUST'] : []), 'ADDRESS', 'CONDITION'],
    rows,
    output.palette.dim,
  );
}
