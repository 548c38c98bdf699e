/** `robonet policy`: the mesh's rules for admitting nodes and approving commands. */
import { clientFor } from '#agent/cli/connection.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';

export async function showPolicy(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const policy = await clientFor(invocation).call('policy', {}, { signal });
  output.document('policy', policy);
  const { admission, voters, decisions, commands } = policy;
  output.line(
    `admission: ${admission}; ${String(voters)} voter${voters === 1 ? '' : 's'}, ${String(decisions)} must agree to a decision; rights: ${policy.rights}`,
    ...((policy.admins ?? 1) > 1
      ? [`${String(policy.admins)} different admins must sign a command that needs manual approval`]
      : []),
    '',
  );
  const rows = commands.map(({ name, risk, what, needed, set, person }) => [
    name,
    risk,
    needed === null
      ? 'at least two voters'
      : `${String(needed)} of ${String(voters)}${set ? ' (set)' : ''}${person ? ', one of them manual' : ''}`,
    what,
  ]);
  output.table(['COMMAND', 'CLASS', 'APPROVALS', 'PURPOSE'], rows);
  return undefined;
}
