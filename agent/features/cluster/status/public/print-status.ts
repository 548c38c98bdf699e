import { conditionWords, isRestricted, onlineWords, roleWords, trustWords } from '#agent/cli/node-text.ts';
import type { Availability, OverviewItem } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Output } from '#core/node/command-line/output.ts';
import { printable, renderTable } from '#core/terminal/table.ts';
import { federatedLines } from './federated.ts';
import type { StatusAnswer } from './status-answer.ts';
import { quorumWords } from './quorum-text.ts';
import { uncheckedText } from './verdict.ts';

/** The status document or page; also what `init` and `join` end with. */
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
  output.line(headline(status), ...problemLines(status, output), ...figures);
  for (const { service, text } of availability) output.line(printable(`  ${service} ${text}`));
  for (const line of overview.flatMap(({ lines = [] }) => lines)) output.line(printable(`  ${line}`));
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

function headline(status: StatusAnswer): string {
  const { mesh, self } = status;
  if (mesh === null)
    return `${printable(self.name)} (${self.fingerprint}): ${status.state === 'lobby' ? 'waiting for approval' : status.state}`;
  const up = status.nodes.filter((node) => node.self || node.liveness === 'up').length;
  const leader = status.nodes.find((node) => node.leader)?.name ?? 'none';
  const nodes = `${String(status.nodes.length)} node${status.nodes.length === 1 ? '' : 's'}, ${String(up)} online`;
  const state = status.state === 'member' ? '' : ` (this node: ${status.state})`;
  return `mesh ${printable(mesh.name)}${state}: ${nodes}; leader ${printable(leader)}; ${quorumWords(status)}`;
}

/** An older agent sends no `unchecked`. */
function problemLines(
  { problems, unchecked = [], nodes }: Omit<StatusAnswer, 'unchecked'> & Partial<StatusAnswer>,
  output: Output,
): readonly string[] {
  const paint = output.palette;
  const unknown = uncheckedText(unchecked);
  if (problems.length === 0 && unknown === null) return [paint.good('no problems')];
  if (problems.length === 0)
    return [
      printable(
        `${String(nodes.length - unchecked.length)} of ${String(nodes.length)} nodes checked and healthy; ${unknown ?? ''}`,
      ),
    ];
  const lines = problems.flatMap((problem) => {
    const colour =
      problem.severity === 'critical' ? paint.bad : problem.severity === 'warning' ? paint.warn : paint.accent;
    return [
      `${colour(problem.severity.padEnd(8))} ${printable(problem.text)}`,
      `         ${paint.dim(printable(problem.next))}`,
    ];
  });
  return unknown === null ? lines : [...lines, paint.dim(printable(unknown))];
}

/** A node is not "ok" while the verdict has a problem on it. An older agent does not say where its problems are. */
export function healthWords(node: StatusAnswer['self'], { problems }: StatusAnswer, { palette }: Output): string {
  const worst = problems.find(
    ({ severity, nodes }) =>
      severity !== 'notice' && (nodes as readonly string[] | undefined)?.includes(node.name) === true,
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
    ['NAME', 'ONLINE', 'ROLE', ...(showsTrust ? ['TRUST'] : []), 'ADDRESS', 'CONDITION'].map((heading) => ({
      heading,
    })),
    rows,
    output.palette.dim,
  );
}
