/** `robonet operator`: the people who may confirm high-risk commands. */
import { clientFor } from '#agent/cli/connection.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { ensureOperatorKey, formatPublicKey, loadOperatorKey } from '#mesh/driver/operator-key.ts';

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
