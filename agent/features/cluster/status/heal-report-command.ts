/** `heal-report`: what each side of a split network did while it was apart, and what was dropped when it came together. */
import { clientFor } from '#agent/cli/connection.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { Output } from '#core/node/command-line/output.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { printable } from '#core/terminal/table.ts';
import type { HealedSide, HealReport } from '#mesh/node/log/heal-report.ts';
import type { PartitionAction } from '#mesh/node/log/split-account.ts';

/** A plain description of each kind of mesh log entry. An entry of any other kind is shown by its kind. */
const DECISIONS: ReadonlyMap<string, string> = new Map([
  ['admit', 'a machine was admitted'],
  ['bar', 'an identity was banned'],
  ['close', 'an identity was closed'],
  ['confirm', 'a member was confirmed'],
  ['grant', "a member's rights were changed"],
  ['promote', 'a member was given more rights'],
  ['raft-config', 'the voters were changed'],
  ['remove', 'a member left or was removed'],
  ['rename', 'a member was renamed'],
  ['rotate', 'a key rotation was recorded'],
  ['rights-policy', 'the access policy was changed'],
  ['scores', 'trust scores were recorded'],
  ['setting', 'the admission mode was changed'],
  ['settle', 'an identity conflict was resolved'],
  ['suspend', 'a member was suspended'],
  ['token', 'an invitation was created'],
  ['token-revoke', 'an invitation was revoked'],
  ['unbar', 'a ban was lifted'],
  ['verify', 'a member was verified'],
  ['voter', 'a member was prepared to vote'],
]);

/** `robonet heal-report`. */
export async function showHealReport(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const client = clientFor(invocation);
  const { report } = await client.call('heal-report', {}, { signal });
  const { mesh } = await client.call('status', {}, { signal });
  const now = mesh === null ? null : { leader: mesh.leader, term: mesh.term, commitIndex: mesh.commitIndex };
  output.document('heal-report', { split: report, now });
  if (report === null) output.line('This node has seen no network partition since it joined.');
  else printReport(report, output);
  if (report !== null && now !== null)
    output.line(
      '',
      `now: ${now.leader === null ? 'no leader' : `leader ${printable(now.leader)}`}, term ${String(now.term)}; commit index ${String(now.commitIndex)}`,
    );
  return undefined;
}

function printReport({ from, until, sides, silent }: HealReport, output: Output): void {
  output.line(`The network was partitioned for ${formatDuration(until - from)}, until ${formatTimestamp(until)}.`);
  for (const [index, side] of sides.entries()) output.line('', ...sideLines(side, index + 1));
  if (silent.length > 0) output.line('', `no report from ${silent.map(printable).join(', ')}`);
}

function sideLines(side: HealedSide, number: number): readonly string[] {
  const { members, voters, leader, term, decided, refused, dropped } = side;
  const could =
    voters === null
      ? ''
      : voters.reached < voters.quorum
        ? `read-only: ${String(voters.reached)} of ${String(voters.all)}, need ${String(voters.quorum)}`
        : `${leader === null ? 'no leader' : `leader ${printable(leader)}`}, term ${String(term)}`;
  return [
    `side ${String(number)}: ${members.map(printable).join(', ')} (${could})`,
    ...group('decided', decided, (deed) => decisionWords(deed)),
    ...group('refused', refused, ({ what, node }) => `${what}, requested on ${printable(node)}`),
    ...group('dropped', dropped, (deed) => `${decisionWords(deed)} (never committed)`),
  ];
}

function group<Item extends PartitionAction>(
  heading: string,
  deeds: readonly Item[],
  words: (deed: Item) => string,
): readonly string[] {
  if (deeds.length === 0) return [`  ${heading}: nothing`];
  return [`  ${heading}:`, ...deeds.map((deed) => `    ${formatTimestamp(deed.at)}  ${words(deed)}`)];
}

function decisionWords({ what, index }: PartitionAction): string {
  return `${index === null ? '' : `#${String(index)} `}${DECISIONS.get(what) ?? printable(what)}`;
}
