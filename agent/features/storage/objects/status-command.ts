/** `store status`, `where` and `scrub`. */
import { clientFor } from '#agent/cli/connection.ts';
import { counted } from '#agent/platform/contract/answers.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable, renderPairs, renderTable } from '#core/terminal/table.ts';
import type { StoreStatus } from './contract.ts';
import { guarantee, redundancy, refusalOfWrites, repairState, STATE_WORDS, summary } from './public/wording.ts';
import { patient, progressLine } from './public/transfer.ts';

const right = (heading: string): { heading: string; align: 'right' } => ({ heading, align: 'right' });

export async function status(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output } = context;
  const store = await clientFor(invocation).call('objects.status', {}, patient(context));
  const { copiesNow, copiesWanted, conflicts, nodes } = store;
  output.document('store-status', store);
  output.line(
    ...renderPairs([
      ['stored', summary(store)],
      ...spaceRows(store),
      ['new writes', refusalOfWrites(store) ?? redundancy({ copies: copiesNow, copiesWanted })],
      ['repair', printable(repairState(store))],
      ...(conflicts === 0 ? [] : [['conflicts', `${conflicts}; see \`robonet store conflicts\``] as const]),
    ]),
  );
  const rows = nodes.map((node) => [
    printable(node.name),
    STATE_WORDS[node.state] + ((node.complete as boolean | undefined) === false ? ', rebuilding its index' : ''),
    formatBytes(node.usedBytes),
    formatBytes(node.freeBytes),
    formatBytes(node.writtenTodayBytes) + (node.dailyBytesMax === null ? '' : ` of ${formatBytes(node.dailyBytesMax)}`),
    node.disk === '' ? '' : node.hasKey ? 'yes' : 'no',
    String(node.damaged),
  ]);
  const columns = ['NODE', 'STATE', right('USED'), right('FREE'), right('WRITTEN TODAY'), 'KEY', right('DAMAGED')];
  if (rows.length > 0) output.line('', ...renderTable(columns, rows, output.palette.dim));
  if (nodes.some(({ state }) => state === 'offline'))
    output.note('the store of a node is also offline without its data disk; `robonet status` has the cause');
}

/** What uses space besides the current objects, each with the command that frees it. */
function spaceRows({ oldVersions, purged, uploads, nodes }: StoreStatus): (readonly [string, string])[] {
  const unreferenced = nodes.reduce((sum, node) => sum + node.unreferencedBytes, 0);
  const row = (label: string, flag: string, usage: { versions: number; bytes: number }): readonly [string, string] => [
    label,
    usage.versions === 0 ? 'none' : `${formatBytes(usage.bytes)}; free it with \`robonet store prune ${flag}\``,
  ];
  return [
    row('old versions', '--old-versions', oldVersions),
    row('unfinished uploads', '--uploads', uploads),
    ...(purged.versions === 0 ? [] : [row('purged, restorable', '--purged', purged)]),
    ...(unreferenced === 0 ? [] : [row('unreferenced', '--unreferenced', { versions: 1, bytes: unreferenced })]),
  ];
}

export async function where(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output } = context;
  const input = { name: invocation.argument(0) ?? '', version: invocation.text('versionId') };
  const location = await clientFor(invocation).call('objects.where', input, patient(context));
  const { object, holders, unreachable } = location;
  output.document('store-where', location);
  output.line(
    printable(`${object.name} (${formatBytes(object.size)}): ${redundancy(object)}; ${guarantee(object.copies)}`),
  );
  const rows = holders.map(({ name, bytes }) => [printable(name), formatBytes(bytes)]);
  output.table(['NODE', right('HOLDS')], rows);
  if (unreachable.length > 0) output.line(printable(`unreachable, and not counted: ${unreachable.join(', ')}`));
}

export async function scrub(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output } = context;
  const startedAt = systemClock.mono();
  for await (const report of clientFor(invocation).stream('objects.scrub', {}, patient(context))) {
    const { done, checkedBytes, damaged, unavailable, onlyOldVersions = [], unlisted = 0, skipped } = report;
    if (output.noteInteractive)
      output.noteRaw(`\r\u001B[K${done ? '' : progressLine(checkedBytes, 0, systemClock.mono() - startedAt)}`);
    if (!done) continue;
    output.document('store-scrub', report);
    const findings = [
      ...damaged.map(
        ({ node, disk, copies }) =>
          `${counted(copies, 'damaged copy', 'damaged copies')} on ${node} in ${disk}${unavailable.length === 0 ? '; repair has started' : ''}`,
      ),
      ...unavailable.map(
        (name) => `no intact copy is reachable: ${name}${onlyOldVersions.includes(name) ? ' (old versions only)' : ''}`,
      ),
      ...(unlisted === 0 ? [] : [`and of ${counted(unlisted, 'more name')}`]),
      ...skipped.map((name) => `not checked: ${name} is unreachable, lacks its disk or is rebuilding its index`),
    ];
    output.line(
      `verified ${formatBytes(checkedBytes)}${findings.length === 0 ? '; no damage found' : ''}`,
      ...findings.map(printable),
    );
    return unavailable.length + skipped.length > 0 ? EXIT.failed : EXIT.ok;
  }
  return EXIT.failed;
}
