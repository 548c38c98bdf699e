/** Operators: people's signing keys, recorded in the log with a role. No agent holds such a key. */
import { hex } from '#core/bytes/bytes.ts';
import { RmpReader } from '#core/msgpack/reader.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';
import { APPROVAL_LIMITS as LIMITS } from './limits.ts';
import type { Order } from './request.ts';

/** The roles that an operator can have. Only an admin's signature confirms a high-risk command. */
export const OPERATOR_ROLES = ['admin', 'user', 'viewer'] as const;
export type OperatorRole = (typeof OPERATOR_ROLES)[number];

export const OPERATOR_NAME = /^[\p{L}\p{N}_][\p{L}\p{N}._@-]{0,47}$/u;
const NAME_BYTES_MAX = 192;

export interface Operator {
  readonly name: string;
  readonly role: OperatorRole;
  /** Ed25519 public key. */
  readonly key: Uint8Array;
}

/** The mesh's operators, by their public key in hexadecimal. */
export type Operators = ReadonlyMap<string, Operator>;

export function adminOf(operators: Operators, key: Uint8Array): Operator | undefined {
  const operator = operators.get(hex(key));
  return operator?.role === 'admin' ? operator : undefined;
}

export function adminCount(operators: Operators): number {
  return [...operators.values()].filter(({ role }) => role === 'admin').length;
}

export function hasAdmin(operators: Operators): boolean {
  return adminCount(operators) > 0;
}

/** Encodes the arguments of `operator-add` and `operator-revoke` as [name, role, key]. */
export function encodeOperator({ name, role, key }: Operator): Uint8Array {
  const writer = new RmpWriter(128);
  writer.arrayHead(3);
  writer.str(name);
  writer.str(role);
  writer.bin(key);
  return writer.copy();
}

export function decodeOperator(args: Uint8Array): Operator | undefined {
  const reader = new RmpReader(args);
  if (reader.arrayHead() !== 3) return undefined;
  const name = reader.str(NAME_BYTES_MAX);
  const roleName = reader.str(16);
  const key = reader.bin(32)?.slice();
  const role = OPERATOR_ROLES.find((known) => known === roleName);
  return name === undefined || role === undefined || key === undefined || !reader.atEnd
    ? undefined
    : { name, role, key };
}

/**
 * Applies an `operator-add` or `operator-revoke` command. Returns the new operators, or the reason why the command is
 * invalid. Other commands change nothing.
 */
export function changeOperators(operators: Operators, { operation, args }: Order): Operators | string {
  if (operation !== 'operator-add' && operation !== 'operator-revoke') return operators;
  const operator = decodeOperator(args);
  if (operator === undefined) return 'the operator does not decode';
  const id = hex(operator.key);
  const existing = operators.get(id);
  if (operation === 'operator-revoke')
    return existing?.name === operator.name
      ? new Map([...operators].filter(([key]) => key !== id))
      : `${operator.name} is not an operator`;
  if (existing !== undefined) return `this key already belongs to the operator ${existing.name}`;
  if ([...operators.values()].some(({ name }) => name === operator.name))
    return `an operator named ${operator.name} already exists`;
  if (operators.size >= LIMITS.operatorsMax) return `a mesh has at most ${LIMITS.operatorsMax} operators`;
  return new Map(operators).set(id, operator);
}
