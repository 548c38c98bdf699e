/** `invite`, `approve` and `deny`: admission of new nodes. */
import { remoteInvitationWarning } from '#mesh/node/relay/invitation-advice.ts';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { findNode } from '#agent/cli/find-node.ts';
import { answerRequest } from '#agent/features/cluster/approvals/public/answer-command.ts';
import { approved } from '#agent/features/cluster/approvals/public/approval.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { checkInvitation, checkWaiting, checkWritable } from './admission-checks.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatRelative } from '#core/terminal/duration.ts';
import { printable } from '#core/terminal/table.ts';
import { parseFingerprint } from '#mesh/hcth/identity-text.ts';
import type { InviteOptions } from '#mesh/node/state/views.ts';
import { confirmDeparture } from './public/confirm-removal.ts';
import { closeForGood } from './remove-command.ts';
import type { Acceptance } from './public/only-copies.ts';

export const inviteRoles = ['member', 'voter', 'observer'] as const satisfies readonly InviteOptions['role'][];

export async function invite(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output, signal } = context;
  const role = inviteRoles.find((candidate) => candidate === invocation.text('role')) ?? 'member';
  const isRemote = invocation.flag('remote');
  const options: InviteOptions & { remote?: true } = {
    ...(isRemote && { remote: true }),
    role,
    uses: invocation.number('uses') ?? 1,
    expiresInMs: invocation.number('expires') ?? 3_600_000,
    label: invocation.text('label') ?? null,
    ...(invocation.flag('unattended') ? { unattended: true } : {}),
  };
  if (invocation.flag('dryRun')) {
    await checkWritable(clientFor(invocation), context);
    return sayWould(
      context,
      `create an invitation for ${String(options.uses)} ${isRemote ? 'remote device' : role}${options.uses === 1 ? '' : 's'}, valid until ${formatTimestamp(systemClock.wall() + options.expiresInMs)}`,
    );
  }
  const client = clientFor(invocation);
  const { request, ...invitation } = await client.call('invite', options, { signal });
  if (request !== null) await approved(client, { request, value: null }, context);
  output.document('invitation', invitation);
  output.line(invitation.token);
  const warning = isRemote ? remoteInvitationWarning(invitation.token) : undefined;
  if (warning !== undefined) output.note(warning);
  output.note(
    `invitation ${invitation.tokenId} to ${printable(invitation.meshName)}: ${String(invitation.uses)} use${invitation.uses === 1 ? '' : 's'}, role ${invitation.role}, expires ${formatRelative(invitation.expiresAt, systemClock.wall())} (${formatTimestamp(invitation.expiresAt)})`,
    'Keep it secret. On the new machine, run `robonet join --token-file FILE` (or pipe it to `--token-file -`).',
  );
  return undefined;
}

export async function listInvitations(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const invitations = await clientFor(invocation).call('invitations', {}, { signal });
  output.document('invitations', { invitations });
  const now = systemClock.wall();
  const rows = invitations.map(({ tokenId, role, uses, expiresAt, standing, label }) => [
    tokenId,
    role,
    String(uses),
    standing === 'open' ? formatRelative(expiresAt, now) : standing,
    printable(label ?? ''),
  ]);
  output.table(['ID', 'ROLE', { heading: 'USES LEFT', align: 'right' }, 'EXPIRES', 'LABEL'], rows);
  if (rows.length === 0) output.note('No invitations. Create one with `robonet invite`.');
  return undefined;
}

export async function revokeInvitation(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const tokenId = invocation.argument(0) ?? '';
  if (invocation.flag('dryRun')) {
    await checkInvitation(clientFor(invocation), tokenId, context);
    return sayWould(context, `revoke the invitation ${tokenId}`);
  }
  await clientFor(invocation).call('revoke-invitation', { tokenId }, { signal: context.signal });
  context.output.document('revoked', { tokenId });
  context.output.line(`Revoked the invitation ${printable(tokenId)}.`);
  return undefined;
}

/** A request ID, whose length always differs from a fingerprint's. */
const REQUEST = /^[0-9a-f]{8}([0-9a-f]{24})?$/i;

/** `robonet approve FINGERPRINT|REQUEST`. */
export async function approve(invocation: Invocation, context: VerbContext): Promise<undefined> {
  if (REQUEST.test(invocation.argument(0) ?? '')) return answerRequest(invocation, context, true);
  const fingerprint = completeFingerprint(invocation.argument(0) ?? '');
  const client = clientFor(invocation);
  const replaces = invocation.text('replaces');
  let acceptance: Acceptance = {};
  if (replaces !== undefined) {
    const former = findNode(await client.call('status', {}, { signal: context.signal }), replaces);
    acceptance = await confirmDeparture(client, 'close', former, invocation, context);
  }
  if (invocation.flag('dryRun')) {
    const status = await checkWritable(client, context);
    checkWaiting(status, fingerprint, true);
    return sayWould(
      context,
      `approve the machine with fingerprint ${fingerprint}`,
      ...(replaces === undefined
        ? []
        : [`permanently close the identity of ${printable(replaces)}, which it replaces`]),
    );
  }
  const isClosed =
    replaces !== undefined && (await closedByOthersToo(client, fingerprint, replaces, acceptance, context));
  const request = await client.call(
    'approve',
    { fingerprint, ...(replaces === undefined || isClosed ? {} : { replaces, ...acceptance }) },
    { signal: context.signal },
  );
  context.output.document('approved', { request });
  context.output.line(
    `${printable(request.name)} (${request.fingerprint}) at ${printable(request.address)} is approved.`,
  );
  if (replaces !== undefined) context.output.line(`The old identity of ${printable(replaces)} is permanently closed.`);
  return undefined;
}

/** With several voters, closing the old identity needs their approval, so this waits for it before the new machine is admitted. */
async function closedByOthersToo(
  client: AgentClient,
  fingerprint: string,
  replaces: string,
  acceptance: Acceptance,
  context: VerbContext,
): Promise<boolean> {
  const status = await client.call('status', {}, { signal: context.signal });
  const machine = status.requests.find((request) => request.fingerprint === parseFingerprint(fingerprint));
  if (status.nodes.filter(({ voter }) => voter).length < 2 || machine === undefined) return false;
  await closeForGood(client, findNode(status, replaces), { replacedBy: machine.aid, ...acceptance }, context);
  return true;
}

/** `robonet deny FINGERPRINT|REQUEST`. */
export async function deny(invocation: Invocation, context: VerbContext): Promise<undefined> {
  if (REQUEST.test(invocation.argument(0) ?? '')) return answerRequest(invocation, context, false);
  const fingerprint = completeFingerprint(invocation.argument(0) ?? '');
  const client = clientFor(invocation);
  if (invocation.flag('dryRun')) {
    checkWaiting(await client.call('status', {}, { signal: context.signal }), fingerprint, false);
    return sayWould(context, `deny the machine with fingerprint ${fingerprint} and record the attempt`);
  }
  const request = await client.call(
    'deny',
    { fingerprint, reason: invocation.text('reason') ?? 'denied by an operator' },
    { signal: context.signal },
  );
  context.output.document('denied', { request });
  context.output.line(
    `${printable(request.name)} (${request.fingerprint}) at ${printable(request.address)} is denied; the attempt is recorded.`,
  );
  return undefined;
}

// Requires the full fingerprint, because comparing it is what authenticates the node.
function completeFingerprint(text: string): string {
  if (text.replace(/[^0-9A-Za-z]/g, '').length === 16) return text;
  throw new Fault(
    'RN-CLI-001',
    `'${printable(text)}' is neither a 16-character fingerprint (XXXX-XXXX-XXXX-XXXX) nor an 8-digit request ID`,
    {
      next: 'Get the fingerprint from `robonet identity show` on the joining machine, or the request ID from `robonet requests`.',
    },
  );
}
