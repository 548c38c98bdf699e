/** `robonet requests`: the machines and commands that wait for approval. */
import { clientFor } from '#agent/cli/connection.ts';
import { requestLines, shortId } from '#agent/features/cluster/approvals/public/approval.ts';
import type { PendingBoard } from '#agent/features/cluster/discovery/public/pending-board.ts';
import { denialText } from '#agent/lib/requests/sentences.ts';
import { ifUnsupported } from '#agent/platform/calls/older-agents.ts';
import { sentenceOf } from '#agent/platform/contract/answers.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatRelative } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { namesHeard, silentCards } from '#provisioner/seed/silent-cards.ts';
import { describeChoice } from './public/pc-disks.ts';
import { describeState, pcTitle, type PcView } from './public/pcs.ts';
import { readRole } from './role-command.ts';

export async function listRequests(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const client = clientFor(invocation);
  const { state, nodes, requests, approvals, pending } = await client.call('status', {}, { signal });
  const heard = namesHeard({ nodes, requests, pending });
  const cards = state === 'member' ? silentCards(await client.call('invitations', {}, { signal }), heard) : [];
  const pcs = state === 'member' ? ((await readRole(client, signal))?.pcs ?? []) : [];
  const denials = await client.call('approvals.denials', {}, { signal }).catch(ifUnsupported([]));
  const optional = { ...(pcs.length > 0 && { pcs }), ...(denials.length > 0 && { denials }) };
  output.document('requests', { requests, approvals, pending, cards, ...optional });
  for (const view of denials) output.line(printable(`${shortId(view)}  ${sentenceOf(denialText(view))}`));
  if (approvals.length > 0) {
    output.line(...approvals.flatMap((view) => requestLines(view, output.palette.dim)));
    output.note('To respond, run `robonet approve REQUEST` or `robonet deny REQUEST`, as an admin or on a voter.');
    if (requests.length + pending.length + cards.length + pcs.length === 0) return undefined;
    output.line('');
  }
  const now = systemClock.wall();
  const rows = requests.map((request) => [
    request.fingerprint,
    printable(request.name),
    printable(request.address),
    printable(request.capabilities?.model ?? request.capabilities?.profile ?? '-'),
    formatRelative(request.since, now),
    formatRelative(request.expiresAt, now),
  ]);
  output.table(['FINGERPRINT', 'NAME', 'ADDRESS', 'MACHINE', 'WAITING SINCE', 'EXPIRES'], rows);
  if (pending.length > 0) output.line('', 'Discovered, but not requesting to join:', ...pending.map(pendingLine));
  if (cards.length > 0)
    output.line(
      '',
      'Cards written, but not seen yet:',
      ...cards.map(({ tokenId, name, text }) => printable(`  ${tokenId}  ${name ?? '-'}  ${text}`)),
    );
  if (pcs.length > 0) {
    output.line('', 'PCs that have started from the network:', ...pcs.flatMap(pcLines));
    output.note('To install one, run `robonet colonize install MAC`, with `--erase DISK` unless it is empty.');
  }
  if (rows.length + pcs.length === 0) output.note('No machine is waiting to join.');
  if (rows.length > 0)
    output.note(
      'Compare each fingerprint with `robonet identity show` on that machine, then run `robonet node confirm FINGERPRINT`. If it should not get passwords, run `robonet approve FINGERPRINT`.',
    );
  return undefined;
}

/** Returns the line for a discovered machine that cannot request admission, with the details that it advertises. */
function pendingLine({ name, fingerprint, address, reason, model, memoryBytes, mac }: PendingBoard): string {
  const machine = [model, memoryBytes === null ? null : formatBytes(memoryBytes), mac]
    .filter((text) => text !== null)
    .join(', ');
  return printable(
    `  ${fingerprint === '' ? '-' : fingerprint}  ${name}  ${address}  ${machine}  ${reason ?? ''}`.trimEnd(),
  );
}

function pcLines(pc: PcView): readonly string[] {
  const known = pc.member === null ? '' : `, known as ${pc.member}`;
  return [
    `  ${pcTitle(pc)}${known}: ${describeState(pc)}`,
    ...pc.disks.map((disk) => `    ${describeChoice(disk)}`),
  ].map(printable);
}
