/** Reverts one node's changes through every feature that declares `FEATURE.revert-node`. */
import type { Platform } from '#agent/platform/feature.ts';
import type { RevertReport } from '#agent/platform/revert.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { UndoResult } from './contract.ts';
import { SENTINEL_LIMITS as LIMITS } from './limits.ts';

interface Request {
  readonly node: string;
  readonly since: number;
  readonly dryRun: boolean;
}

/** Sentinel does not count a revert as harm, so a lone node could otherwise use one to delete an honest node's objects. */
export function refuseMassRevert(name: string, reports: readonly RevertReport[]): void {
  const count = reports.reduce((sum, { reverted }) => sum + reverted, 0);
  if (count <= LIMITS.harmMax) return;
  throw new Fault('RN-MESH-131', `reverting ${count} changes needs an operator's key, because this node has not seen ${name} do harm`, {
    effect: 'Nothing was reverted.',
    next: 'Run this command where your operator key is.',
  });
}

/** A feature that fails does not keep the others from reverting. */
export async function revertEverywhere({ features, api }: Platform, request: Request, signal: AbortSignal): Promise<Pick<UndoResult, 'reports' | 'failures'>> {
  // The methods are found at run time, so their names have no type.
  const call = api.call.bind(api) as (method: string, input: Request, options: { signal: AbortSignal }) => Promise<RevertReport>;
  const result: Pick<UndoResult, 'reports' | 'failures'> = { reports: [], failures: [] };
  for (const feature of features) {
    const method = `${feature.name}.revert-node`;
    if ((await feature.contract?.())?.contract.api?.[method] === undefined) continue;
    signal.throwIfAborted();
    try {
      result.reports.push(await call(method, request, { signal }));
    } catch (error) {
      result.failures.push({ feature: feature.name, error: messageOf(error) });
    }
  }
  return result;
}
