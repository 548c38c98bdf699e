/** `robonet shell`. */
import { createHash, randomBytes } from 'node:crypto';
import { clientFor } from '#agent/cli/connection.ts';
import { attachTerminal } from '#agent/cli/terminal.ts';
import {
  approveHighRiskCommand,
  type NeededCommand,
  planHighRiskCommand,
} from '#agent/features/cluster/changes/public/high-risk-command.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { findMember, membersOf } from '#agent/platform/peers/selection.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';

export async function openShell(invocation: Invocation, context: VerbContext): Promise<number> {
  const { signal, output } = context;
  const client = clientFor(invocation);
  const user = invocation.text('user');
  const command = invocation.arguments.slice(1);
  const {
    aid: node,
    name,
    self,
    liveness,
  } = findMember(membersOf(await client.call('status', {}, { signal })), invocation.argument(0) ?? '');
  if (!self && liveness !== 'up')
    throw new Fault(ERROR_CODE.noNodeAcceptsTask, `${name} is offline`, { next: 'Check it with `robonet status`.' });
  const token = randomBytes(16).toString('hex');
  const grant = user === undefined ? undefined : grantOfShell(user, token, { aid: node, name });
  const plan = async () =>
    grant === undefined
      ? { steps: [`open a shell in the sandbox on ${name}`] }
      : planHighRiskCommand(grant, invocation, context);
  const run = async (): Promise<number | undefined> => {
    if (output.json)
      throw new Fault(ERROR_CODE.invalidCommandLine, 'a terminal has no JSON output', {
        next: 'Use `robonet run --json`.',
      });
    if (grant !== undefined) await approveHighRiskCommand(grant, invocation, context);
    const term = invocation.env['TERM'] ?? 'xterm';
    const isPiped = command.length > 0 && !(process.stdin.isTTY && process.stdout.isTTY);
    const request = { node, command, term, token: grant === undefined ? undefined : token, isPiped };
    return attachTerminal(
      (size, body) => client.stream('terminal.open', { ...request, ...size }, { signal, body }),
      isPiped,
    );
  };
  return runLocalChange({ method: 'terminal.open', plan, run }, invocation, context);
}

function grantOfShell(
  user: string,
  token: string,
  { aid, name }: Record<'aid' | 'name', string>,
): NeededCommand<'terminal.grant-shell'> {
  return {
    name: 'terminal.grant-shell',
    input: { user, digest: createHash('sha256').update(token).digest('hex') },
    nodes: [aid],
    step: `open a shell as ${user} on ${name}`,
  };
}
