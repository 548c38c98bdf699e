import type { OperationView } from '#agent/platform/operations/view.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, faultFromReport } from '#core/errors/fault.ts';

/** Returns why the operation of a deployment has ended before its commit. */
export function failureOf({ error }: OperationView): Fault {
  if (error != null) return faultFromReport(error);
  const effect = 'The service was not changed.';
  return new Fault(ERROR_CODE.interrupted, 'the deployment was cancelled', { effect, changedNothing: true });
}
