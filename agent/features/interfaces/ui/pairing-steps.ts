/**
 * The steps of a pairing. The browser's record has no effect until its key belongs to an operator, so adding the
 * operator comes last.
 */
import { deviceOf } from '#agent/platform/definitions/protected-services.ts';
import type { OperationSteps, StepContext } from '#agent/platform/feature.ts';
import { hex } from '#core/bytes/bytes.ts';
import { parsePublicKey } from '#mesh/driver/operator-key.ts';
import { devicePairing, type NewDevice, operatorOf } from './pairing-kind.ts';

interface Observed {
  readonly isRecorded: boolean;
  readonly isOperator: boolean;
}

const keyOf = ({ key }: NewDevice): string => hex(parsePublicKey(key));

/**
 * Stores the admin's signature on the pairing. A node that is offline now accepts the new admin only with this
 * signature.
 */
async function keepSignature({ id, input, platform }: StepContext<NewDevice>): Promise<void> {
  const signed = (await platform.use('operations')).signed(id);
  if (signed !== undefined) await (await platform.use('voters')).keepPairing(keyOf(input), signed);
}

const steps: OperationSteps<NewDevice, Observed, 'record' | 'admit'> = {
  kind: devicePairing,
  async check(device, { api }) {
    // The preview refuses a name or a key that is taken.
    await api.call('approvals.preview', { kind: 'operator-add', operator: operatorOf(device) });
  },
  observe: ({ input, platform }) => ({
    isRecorded: deviceOf(platform, keyOf(input))?.role === input.role,
    isOperator: platform.node.credentials.operator(keyOf(input))?.name === input.name,
  }),
  nextStep({ name }, { isRecorded, isOperator }) {
    if (!isRecorded) return { kind: 'step', step: 'record', text: 'recording the device' };
    return isOperator ? { kind: 'done' } : { kind: 'step', step: 'admit', text: `letting ${name} in` };
  },
  async perform(step, context) {
    const { input, callApproved } = context;
    const { key, role, isRecoveryCode = false } = input;
    if (step === 'record') return callApproved('ui.add-device', { key, role, isRecoveryCode });
    if (role === 'admin') await keepSignature(context);
    return callApproved('approvals.add-operator', operatorOf(input));
  },
};

export const operations: readonly OperationSteps[] = [steps];
