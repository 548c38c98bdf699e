/** The steps of a revocation. It shuts the operator out first, and then takes over what they set up. */
import * as z from 'zod';
import { dependantsOf } from '#agent/features/cluster/approvals/public/dependants.ts';
import type { Dependant } from '#agent/platform/authority/dependants.ts';
import type { OperationSteps } from '#agent/platform/feature.ts';
import { isTransient } from '#agent/platform/operations/rules.ts';
import { hex } from '#core/bytes/bytes.ts';
import { isFault } from '#core/errors/fault.ts';
import { parsePublicKey } from '#mesh/driver/operator-key.ts';
import { adoptionId, type Revocation, revocation } from './public/revocation.ts';

/** The most dependants listed in the result, because an operation's result is limited in size. */
const LISTED_MAX = 40;

/** The takeovers that were tried, by adoption ID: null for a success, or the reason for the failure. */
const tried = z.record(z.string(), z.string().nullable());
type Tried = z.output<typeof tried>;

interface Observed {
  readonly isOperator: boolean;
  readonly dependants: readonly Dependant[];
  readonly tried: Tried;
}

const steps: OperationSteps<Revocation, Observed, Dependant | 'revoke', Tried> = {
  kind: revocation,
  checkpoint: tried,
  async observe({ input, platform, checkpoint = {}, signal }) {
    const key = hex(parsePublicKey(input.operator.key));
    const isOperator = platform.node.credentials.operator(key) !== undefined;
    const dependants = isOperator ? [] : await dependantsOf(platform.api, { key }, { signal });
    return { isOperator, dependants, tried: checkpoint };
  },
  nextStep({ operator, adoptions }, observed) {
    if (observed.isOperator) return { kind: 'step', step: 'revoke', text: `shutting ${operator.name} out` };
    const isDue = (each: Dependant): boolean =>
      each.adoption !== undefined && adoptions.includes(adoptionId(each)) && !(adoptionId(each) in observed.tried);
    // What has stopped with the revocation comes first.
    const due = observed.dependants.filter(isDue).sort((a, b) => Number(b.ends) - Number(a.ends))[0];
    if (due !== undefined) return { kind: 'step', step: due, text: `taking over ${due.what}` };
    const left = observed.dependants.flatMap((each) => {
      const { what, ends, next } = each;
      const failure = observed.tried[adoptionId(each)];
      return failure === null ? [] : [{ what: failure === undefined ? what : `${what} (${failure})`, ends, next }];
    });
    return { kind: 'done', result: left.slice(0, LISTED_MAX) };
  },
  async perform(step, { input, callApproved, checkpoint, save }) {
    if (step === 'revoke') return callApproved('approvals.revoke-operator', input.operator);
    if (step.adoption === undefined) return undefined;
    const failure = await callApproved(step.adoption.method, step.adoption.input as never).then(
      () => null,
      (error: unknown) => (isFault(error) && !isTransient(error) ? error.message.slice(0, 150) : Promise.reject(error)),
    );
    return save({ ...checkpoint, [adoptionId(step)]: failure });
  },
};

export const operations: readonly OperationSteps[] = [steps];
