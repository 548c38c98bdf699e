/** Operators as commands name and register them. */
import type { AgentClient } from '#agent/api/client.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { ClientContext } from '#agent/platform/contract/work-context.ts';
import { printable } from '#core/terminal/table.ts';
import { OPERATOR_NAME, type OperatorRole } from '#mesh/approvals/operators.ts';
import { ensureOperatorKey, formatPublicKey, parsePublicKey } from '#mesh/driver/operator-key.ts';
import { approved } from './approval.ts';

export interface Operator {
  readonly name: string;
  readonly role: OperatorRole;
  /** The public key, as `formatPublicKey` prints it. */
  readonly key: string;
}

/**
 * Returns the first admin of a new mesh: `given` as `NAME:KEY`, or else the invoking user, whose key is created if
 * needed. `path` is that user's key file, and null with `given`.
 */
export function firstAdmin(
  given: string | undefined,
  { env }: ClientContext,
): { readonly operator: Operator; readonly path: string | null } {
  if (given !== undefined) {
    const [name = '', key = ''] = given.split(':');
    return { operator: checkedOperator(name, 'admin', key), path: null };
  }
  const { name, key, path } = ensureOperatorKey(env);
  return { operator: { name, role: 'admin', key: formatPublicKey(key.publicKey) }, path };
}

export async function recordOperator(client: AgentClient, operator: Operator, context: ClientContext): Promise<void> {
  await approved(client, await client.call('approvals.add-operator', operator), context);
}

export function checkedOperator(name: string, role: OperatorRole, key: string): Operator {
  if (OPERATOR_NAME.test(name)) return { name, role, key: formatPublicKey(parsePublicKey(key)) };
  throw new Fault(ERROR_CODE.invalidCommandLine, `'${printable(name)}' cannot be an operator's name`, {
    next: 'Give the name before the key: up to 48 letters, digits and . _ @ -',
  });
}
