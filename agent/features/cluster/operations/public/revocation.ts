/** Revoking an operator whose apps, backups, alerts and workflows the revoking admin takes over. */
import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { ADOPTIONS, type Dependant, dependantsMethod } from '#agent/platform/authority/dependants.ts';
import type { OperationKind } from '#agent/platform/contract/operation.ts';
import { onlyChangesAuthors } from '#agent/platform/definitions/adoption.ts';
import { OPERATOR_NAME, OPERATOR_ROLES } from '#mesh/approvals/operators.ts';

const input = z.object({
  operator: z.object({ name: z.string().regex(OPERATOR_NAME), role: z.enum(OPERATOR_ROLES), key: z.string().max(64) }),
  /**
   * The IDs (`adoptionId`) of the definitions that the admin saw in the plan and takes over. Whatever the operator has
   * changed since is not taken over.
   */
  adoptions: z.array(z.string().max(12)).max(1_000),
});
export type Revocation = z.output<typeof input>;

/** The result of a revocation: the dependants that the admin must still deal with. */
export const revocationResult = dependantsMethod.output;

export const adoptionId = ({ adoption }: Dependant): string =>
  hash('sha256', JSON.stringify(adoption ?? null), 'base64url').slice(0, 12);

export const revocation: OperationKind<Revocation> = {
  name: 'operations.revoke',
  input,
  needsAdmin: false,
  title: ({ operator }) => `revoking ${operator.name}`,
  locks: ({ operator }) => [`operator ${operator.key}`],
  permits: ({ operator }, call) =>
    call.method === 'approvals.revoke-operator'
      ? isDeepStrictEqual({ ...call.input }, operator)
      : ADOPTIONS.some((method) => method === call.method),
  approves: (_input, request) => onlyChangesAuthors(request),
};
