/** Adds and revokes the people who may operate the mesh. */
import * as z from 'zod';
import { contract as approvals, type OperatorView } from '#agent/features/cluster/approvals/contract.ts';
import { dependantsOf } from '#agent/features/cluster/approvals/public/dependants.ts';
import { requireQuorum } from '#agent/features/cluster/approvals/public/quorum.ts';
import { dependantWarnings } from '#agent/features/cluster/changes/public/node-plan.ts';
import { adoptionId, revocation, revocationResult } from '#agent/features/cluster/operations/public/revocation.ts';
import { defineChange, type RunContext } from '#agent/platform/changes/change.ts';
import { hex } from '#core/bytes/bytes.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { printable } from '#core/terminal/table.ts';
import { parsePublicKey } from '#mesh/driver/operator-key.ts';

const LAST_ADMIN = 'This is the last admin. Without one, high-risk commands need `robonet approve` on a voter.';

export const addOperator = defineChange({
  name: 'access.add-operator',
  summary: 'Add an operator.',
  method: 'approvals.add-operator',
  input: approvals.api['approvals.add-operator'].input,
  isDirect: true,
  async plan(operator, { api }) {
    const approval = await api.call('approvals.preview', { kind: 'operator-add', operator });
    return { steps: [`add the operator ${operator.name} as ${operator.role}`], approval, resolved: null };
  },
  async run(_, { api, input: operator, callApproved }) {
    await callApproved('approvals.add-operator', operator);
    const { self } = await api.call('status', {});
    return {
      message: `Added the operator ${operator.name} as ${operator.role}.`,
      hints: [
        `To connect from another computer: robonet context add ${self.address ?? self.name} --fingerprint ${self.fingerprint}`,
      ],
      result: { operator },
    };
  },
});

export const revokeOperator = defineChange({
  name: 'access.revoke-operator',
  summary: 'Revoke an operator on every node.',
  method: 'approvals.revoke-operator',
  input: z.strictObject({
    operator: z.string().describe('a name or a public key'),
    keep: z.boolean().default(false).describe('take over what the operator has set up'),
    by: z.string().optional().describe('the admin who signs; admins cannot take over from themselves'),
  }),
  async plan({ operator: typed, keep, by }, { api }) {
    const operators = await api.call('approvals.operators', {});
    const operator = operators.find(({ name, key }) => name === typed || key === typed);
    if (operator === undefined)
      throw new Fault(ERROR_CODE.unknownMember, `no operator is named '${printable(typed)}'`, {
        next: inTerminal('`robonet operator list` shows them.'),
      });
    requireQuorum(await api.call('status', {}));
    const isLastAdmin = operator.role === 'admin' && operators.filter(({ role }) => role === 'admin').length === 1;
    const dependants = await dependantsOf(api, { key: hex(parsePublicKey(operator.key)) }, {});
    const adoptable = by === operator.name ? [] : dependants.filter(({ adoption }) => adoption !== undefined);
    const kept = keep ? adoptable : [];
    const canKeep = !keep && adoptable.length > 0;
    return {
      steps: [`revoke the operator ${operator.name}`, ...kept.map(({ what }) => `take over ${what}`)],
      warnings: [
        ...(isLastAdmin ? [LAST_ADMIN] : []),
        ...dependantWarnings(dependants.filter((each) => !kept.includes(each))),
        ...(canKeep ? [`With --keep, you take over: ${adoptable.map(({ what }) => what).join('; ')}.`] : []),
      ],
      approval: await api.call('approvals.preview', { kind: 'operator-revoke', operator }),
      resolved: { operator, dependants, adoptable },
    };
  },
  async run({ operator, dependants, adoptable }, context) {
    const { keep, by } = context.input;
    const message = `Revoked the operator ${operator.name}.`;
    if (!keep || adoptable.length === 0) {
      await revokeOnly(operator, by === operator.name, context);
      return { message, result: { operator, dependants } };
    }
    const adoptions = adoptable.map(adoptionId);
    const left = revocationResult.parse(await context.operate(revocation, { operator, adoptions }));
    return { message, hints: dependantWarnings(left), result: { operator, dependants: left } };
  },
});

/**
 * Revokes an operator without taking over what they have set up. That is a single request, so it is not run as an
 * operation.
 */
async function revokeOnly(
  operator: OperatorView,
  isOwn: boolean,
  { api, callApproved }: RunContext<unknown>,
): Promise<void> {
  try {
    await callApproved('approvals.revoke-operator', operator);
  } catch (error) {
    // Revoking one's own key closes the connection. A refused login shows that it worked.
    const isRefused = (refusal: unknown): boolean => isFault(refusal, ERROR_CODE.operatorNotPermitted);
    if (!isOwn || !(await api.call('approvals.operators', {}).then(() => false, isRefused))) throw error;
  }
}
