/** `robonet operator`: the people who may confirm high-risk commands. */
import { clientFor } from '#agent/cli/connection.ts';
import { hex } from '#core/bytes/bytes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { OPERATOR_ROLES } from '#mesh/approvals/operators.ts';
import { ensureOperatorKey, formatPublicKey, loadOperatorKey, parsePublicKey } from '#mesh/driver/operator-key.ts';
import { approved, approvingCaller } from './public/approval.ts';
import { dryRun } from './public/dry-run-output.ts';
import { adoptAll, dependantsOf, noteDependants } from './public/dependants.ts';
import { checkedOperator, recordOperator } from './public/operators.ts';
import { requireQuorum } from './public/quorum.ts';
import { agrees } from './public/run-operation.ts';
import { currentAdmin } from './public/signing.ts';
import type { Dependant } from '#agent/platform/authority/dependants.ts';

export async function listOperators(invocation: Invocation, { output, signal, env }: VerbContext): Promise<undefined> {
  const operators = await clientFor(invocation).call('approvals.operators', {}, { signal });
  const own = loadOperatorKey(env);
  const ownKey = own === null ? null : formatPublicKey(own.key.publicKey);
  output.document('operators', { operators });
  const rows = operators.map(({ name, role, key }) => [printable(key === ownKey ? `${name} (you)` : name), role, key]);
  if (rows.length === 0) output.note('This mesh has no operators. Add yourself with `robonet operator add NAME`.');
  else output.table(['NAME', 'ROLE', 'KEY'], rows);
  return undefined;
}

export function showKey({ output, env }: VerbContext): undefined {
  const { path, name, key } = ensureOperatorKey(env);
  const text = formatPublicKey(key.publicKey);
  output.document('operator-key', { path, key: text });
  output.line(text);
  output.note(`The private key is in ${path}. An admin adds you with \`robonet operator add ${name} KEY\`.`);
  return undefined;
}

export async function addOperator(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const role = OPERATOR_ROLES.find((known) => known === invocation.text('role')) ?? 'admin';
  const isDry = invocation.flag('dryRun');
  // A dry run creates no key; any unused one gives the same result.
  const ownKey = (): string =>
    formatPublicKey(
      (isDry ? loadOperatorKey(context.env) : ensureOperatorKey(context.env))?.key.publicKey ?? new Uint8Array(32),
    );
  const operator = checkedOperator(invocation.argument(0) ?? '', role, invocation.argument(1) ?? ownKey());
  const client = clientFor(invocation);
  if (isDry)
    return dryRun(client, { kind: 'operator-add', operator }, context, `add the operator ${operator.name} as ${role}`);
  await recordOperator(client, operator, context);
  context.output.document('operator-added', { operator });
  context.output.line(`Added the operator ${operator.name} as ${role}.`);
  const { self } = await client.call('status', {}, { signal: context.signal });
  context.output.note(
    printable(
      `To connect from another computer: robonet context add ${self.address ?? self.name} --fingerprint ${self.fingerprint}`,
    ),
  );
  return undefined;
}

export async function revokeOperator(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const client = clientFor(invocation);
  const typed = invocation.argument(0) ?? '';
  const operators = await client.call('approvals.operators', {}, { signal: context.signal });
  const operator = operators.find(({ name, key }) => name === typed || key === typed);
  if (operator === undefined)
    throw new Fault('RN-MESH-020', `no operator is named '${printable(typed)}'`, {
      next: '`robonet operator list` shows them.',
    });
  requireQuorum(await client.call('status', {}, { signal: context.signal }));
  if (operator.role === 'admin' && operators.filter(({ role }) => role === 'admin').length === 1)
    context.output.note('This is the last admin. Without one, high-risk commands need `robonet approve` on a voter.');
  const isOwn = (await currentAdmin(client, context))?.name === operator.name;
  let dependants = await dependantsOf(client, { key: hex(parsePublicKey(operator.key)) }, context);
  const adoptable = isOwn ? [] : dependants.filter(({ adoption }) => adoption !== undefined);
  const keeps = adoptable.length > 0 && (await wantsToKeep(invocation, adoptable, context));
  if (invocation.flag('dryRun')) {
    noteDependants(
      dependants.filter((each) => !keeps || !adoptable.includes(each)),
      context,
    );
    const steps = [...(keeps ? ['take these over'] : []), `revoke the operator ${operator.name}`];
    return dryRun(client, { kind: 'operator-revoke', operator }, context, ...steps);
  }
  if (keeps) dependants = await adoptAll(approvingCaller(client, context), dependants);
  try {
    await approved(client, await client.call('approvals.revoke-operator', operator), context);
  } catch (error) {
    // Revoking one's own key closes the connection. A refused login shows that it worked.
    if (
      !isOwn ||
      !isFault(await client.call('approvals.operators', {}).catch((refusal: unknown) => refusal), 'RN-MESH-131')
    )
      throw error;
  }
  context.output.document('operator-revoked', { operator, dependants });
  context.output.line(`Revoked the operator ${printable(operator.name)}.`);
  noteDependants(dependants, context);
  return undefined;
}

async function wantsToKeep(
  invocation: Invocation,
  saved: readonly Dependant[],
  context: VerbContext,
): Promise<boolean> {
  context.output.note(
    'They last changed these, which --keep takes over:',
    ...saved.map(({ what }) => printable(`  ${what}`)),
  );
  if (invocation.flag('keep')) return true;
  const asks = process.stdin.isTTY && process.stdout.isTTY && !invocation.flag('yes') && !invocation.flag('dryRun');
  return asks && agrees('Keep them running, with your rights?', context.signal);
}
