/** Reverts one node's changes to `undoable` keys, and through every method `FEATURE.revert-node`. */
import type { ApiContext } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { RevertReport, RevertRequest } from '#agent/platform/contract/revert.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { UndoResult } from './contract.ts';
import { SENTINEL_LIMITS as LIMITS } from './limits.ts';
import type { UndoableRecords } from './undoable-records.ts';

/**
 * Throws if a revert without an operator key would change more than `harmMax` stored files. The other nodes count a
 * revert like any other change, and would quarantine this node halfway.
 */
export function refuseMassRevert(reports: readonly RevertReport[]): void {
  const count = reports.find(({ what }) => what === 'objects')?.reverted ?? 0;
  if (count <= LIMITS.harmMax) return;
  throw new Fault(ERROR_CODE.operatorNotPermitted, `reverting ${count} objects needs an operator's key`, {
    effect: 'Nothing was reverted.',
    changedNothing: true,
    next: 'Run this command where your operator key is. If it has a passphrase, run `ssh-add` first.',
  });
}

/**
 * Reverts a node's changes in every feature, and returns the reports and failures. A feature that fails does not stop
 * the rest.
 */
export async function revertEverywhere(
  platform: Platform,
  records: UndoableRecords,
  request: RevertRequest,
  { principal, signal }: Pick<ApiContext, 'principal' | 'signal'>,
): Promise<Pick<UndoResult, 'reports' | 'failures'>> {
  const { features, api } = platform.as(principal);
  // The methods are found at run time, so their names have no type.
  const call = api.call.bind(api) as (
    method: string,
    input: RevertRequest,
    options: { signal: AbortSignal },
  ) => Promise<RevertReport>;
  const result: Pick<UndoResult, 'reports' | 'failures'> = { reports: [], failures: [] };
  const attempt = async (feature: string, revert: () => Promise<RevertReport>): Promise<void> => {
    signal.throwIfAborted();
    try {
      const { failures = [], ...report } = await revert();
      result.reports.push(report);
      result.failures.push(...failures.map(({ name, reason }) => ({ feature, name, error: reason })));
    } catch (error) {
      result.failures.push({ feature, error: messageOf(error) });
    }
  };
  // Revert the store keys first, because services need their images and names.
  for (const kind of records.kinds) await attempt(kind.feature.name, () => records.revert(kind, request, principal));
  for (const { name, contract } of features) {
    const method = `${name}.revert-node`;
    if ((await contract?.())?.contract.api?.[method] !== undefined)
      await attempt(name, () => call(method, request, { signal }));
  }
  return result;
}
