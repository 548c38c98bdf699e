/** `invite`, `approve` and `deny`: admission of new nodes. */
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';
import * as changes from './public/admission-changes.ts';
import { answerRequest } from './answer-command.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatRelative } from '#core/terminal/duration.ts';
import { printable } from '#core/terminal/table.ts';
import type { InviteOptions } from '#mesh/node/state/views.ts';

export const inviteRoles = ['member', 'voter', 'observer'] as const satisfies readonly InviteOptions['role'][];

export function invite(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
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
  return runChange(changes.invite, options, invocation, context, { document: 'invitation' });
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

/** Matches a request ID, whose length always differs from a fingerprint's. */
const REQUEST = /^[0-9a-f]{8}([0-9a-f]{24})?$/i;

/** `robonet approve FINGERPRINT|REQUEST`. */
export function approve(invocation: Invocation, context: VerbContext): Promise<number> {
  if (REQUEST.test(invocation.argument(0) ?? '')) return answerRequest(invocation, context, true);
  const fingerprint = completeFingerprint(invocation.argument(0) ?? '');
  const replaces = invocation.text('replaces');
  const options = { document: 'approved' };
  if (replaces === undefined) return runChange(changes.admitMachine, { fingerprint }, invocation, context, options);
  const input = { fingerprint, replaces, ifCopied: invocation.flag('ifCopied') };
  return runChange(changes.admitSuccessor, input, invocation, context, options);
}

/** `robonet deny FINGERPRINT|REQUEST`. */
export function deny(invocation: Invocation, context: VerbContext): Promise<number> {
  if (REQUEST.test(invocation.argument(0) ?? '')) return answerRequest(invocation, context, false);
  const input = {
    fingerprint: completeFingerprint(invocation.argument(0) ?? ''),
    reason: invocation.text('reason') ?? 'denied by an operator',
  };
  return runChange(changes.denyMachine, input, invocation, context, { document: 'denied' });
}

// Requires the full fingerprint, because comparing it is what authenticates the node.
function completeFingerprint(text: string): string {
  if (text.replace(/[^0-9A-Za-z]/g, '').length === 16) return text;
  throw new Fault(
    ERROR_CODE.invalidCommandLine,
    `'${printable(text)}' is neither a 16-character fingerprint (XXXX-XXXX-XXXX-XXXX) nor an 8-digit request ID`,
    {
      next: 'Get the fingerprint from `robonet identity show` on the joining machine, or the request ID from `robonet requests`.',
    },
  );
}
