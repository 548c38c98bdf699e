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
import { plainText } from './plain.ts';
import { entriesOf } from './entries.ts';
import { namesOf, uncheckedText, unconfirmedText } from './verdict.ts';

const INDENT = ' '.repeat('critical '.length);
/** The most lines about services' availability that are printed without `--verbose`. */
const AVAILABILITY_LINES_MAX = 3;
const CONSEQUENCES_MAX = 6;
const LEADS_MAX = 5;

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
  output.line(
    ...leadLines(status, output).map(inLocalTime),
    headline(status),
    ...problemLines(status, output).map(inLocalTime),
    ...figures,
    ...details.map((line) => printable(`  ${line}`)),
  );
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

/**
 * Returns the plain sentences about problems that the web page's cards also show. Notices are included only with
 * `--verbose`.
 */
function leadLines({ problems }: StatusAnswer, { verbose }: Output): readonly string[] {
  const entries = entriesOf(problems);
  const shown = verbose ? entries : entries.filter(({ severity }) => severity !== 'notice').slice(0, LEADS_MAX);
  const lines = new Set(shown.flatMap(({ plain }) => (plain === undefined ? [] : printable(plainText(plain)))));
  return lines.size === 0 ? [] : [...lines, ''];
}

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

/** Returns the lines that list the problems. */
function problemLines({ problems, unchecked, nodes, obligations }: StatusAnswer, output: Output): readonly string[] {
  const paint = output.palette;
  const unknown = uncheckedText(unchecked);
  const unconfirmed = unconfirmedText(obligations);
  if (problems.length === 0 && unconfirmed === null) {
    const checked = `${String(nodes.length - unchecked.length)} of ${String(nodes.length)} nodes checked and healthy`;
    return [unknown === null ? paint.good('no problems') : printable(`${checked}; ${unknown}`)];
  }
  const colours = { critical: paint.bad, warning: paint.warn, notice: paint.accent };
  const step = (indent: string, next: string): readonly string[] =>
    next === '' ? [] : [indent + paint.dim(printable(next))];
  const lines = entriesOf(problems, output.verbose).flatMap(({ severity, text, next, consequences }) => {
    const shown = output.verbose ? consequences : consequences.slice(0, CONSEQUENCES_MAX);
    const hidden = consequences.length - shown.length;
    return [
      `${colours[severity](severity.padEnd(8))} ${printable(text)}`,
      ...step(INDENT, next),
      ...shown.flatMap((each) => [`${INDENT}- ${printable(each.text)}`, ...step(`${INDENT}  `, each.next)]),
      ...(hidden === 0 ? [] : [`${INDENT}- ${String(hidden)} more with \`robonet status --verbose\``]),
    ];
  });
  return [...lines, ...step('', [unknown, unconfirmed].filter((text) => text !== null).join('; '))];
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
