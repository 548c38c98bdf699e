/** Reverts one node's changes through every feature that declares `FEATURE.revert-node`. */
import type { Platform } from '#agent/platform/feature.ts';
import type { RevertReport } from '#agent/platform/contract/revert.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { UndoResult } from './contract.ts';
import { SENTINEL_LIMITS as LIMITS } from './limits.ts';

interface Request {
  readonly node: string;
  readonly since: number;
  readonly dryRun: boolean;
  readonly includeUnverified: boolean | undefined;
}

/** To the other nodes a revert is a change like any other, so without a key they would quarantine this node half-way. */
export function refuseMassRevert(reports: readonly RevertReport[]): void {
  const count = reports.find(({ what }) => what === 'objects')?.reverted ?? 0;
  if (count <= LIMITS.harmMax) return;
  throw new Fault('RN-MESH-131', `reverting ${count} objects needs an operator's key`, {
    effect: 'Nothing was reverted.',
    changedNothing: true,
    next: 'Run this command where your operator key is. If it has a passphrase, run `ssh-add` first.',
  });
}

/** A feature that fails does not keep the others from reverting. */
export async function revertEverywhere(
  { features, api }: Platform,
  request: Request,
  signal: AbortSignal,
): Promise<Pick<UndoResult, 'reports' | 'failures'>> {
  // The methods are found at run time, so their names have no type.
  const call = api.call.bind(api) as (
    method: string,
    input: Request,
    options: { signal: AbortSignal },
  ) => Promise<RevertReport>;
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
