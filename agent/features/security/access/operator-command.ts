/** `robonet operator add` and `revoke`. */
import { clientFor } from '#agent/cli/connection.ts';
import { checkedOperator, type Operator } from '#agent/features/cluster/approvals/public/operators.ts';
import { agrees } from '#agent/features/cluster/approvals/public/prompt.ts';
import { currentAdmin } from '#agent/features/cluster/approvals/public/signing.ts';
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { OPERATOR_ROLES } from '#mesh/approvals/operators.ts';
import { ensureOperatorKey, formatPublicKey, loadOperatorKey } from '#mesh/driver/operator-key.ts';
import { addOperator, revokeOperator } from './public/operator-changes.ts';

export function add(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const role = OPERATOR_ROLES.find((known) => known === invocation.text('role')) ?? 'admin';
  const [name = '', key] = invocation.arguments;
  const options = { document: 'operator-added' };
  if (key !== undefined) return runChange(addOperator, checkedOperator(name, role, key), invocation, context, options);
  const withKey = (publicKey: Uint8Array): Operator => checkedOperator(name, role, formatPublicKey(publicKey));
  // Only the run creates a missing key. Any unused key gives the same plan.
  const planned = withKey(loadOperatorKey(context.env)?.key.publicKey ?? new Uint8Array(32));
  const run: typeof addOperator.run = (resolved, running) =>
    addOperator.run(resolved, { ...running, input: withKey(ensureOperatorKey(context.env).key.publicKey) });
  return runChange({ ...addOperator, run }, planned, invocation, context, options);
}

export async function revoke(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const by = (await currentAdmin(clientFor(invocation), context))?.name;
  const input = { operator: invocation.argument(0) ?? '', keep: invocation.flag('keep'), by };
  const canAsk = process.stdin.isTTY && process.stdout.isTTY && !invocation.flag('yes');
  const run: typeof revokeOperator.run = async (resolved, running) => {
    const offersKeeping = !input.keep && canAsk && resolved.adoptable.length > 0;
    const keep = offersKeeping ? await agrees('Keep them running, with your rights?', context.signal) : input.keep;
    return revokeOperator.run(resolved, { ...running, input: { ...running.input, keep } });
  };
  return runChange({ ...revokeOperator, run }, input, invocation, context, { document: 'operator-revoked' });
}
