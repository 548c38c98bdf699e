import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { ObjectInfo } from './object-info.ts';
import { forEachLimited } from '#agent/platform/control/concurrency.ts';
import { patient, type Work } from './transfer.ts';

export const DELETIONS_AT_ONCE = 16;

export function removeObjects(
  client: ApiCaller,
  objects: readonly ObjectInfo[],
  acceptRisk: boolean,
  context: Work,
): Promise<void> {
  return forEachLimited(objects, DELETIONS_AT_ONCE, async ({ name }) => {
    await client.call('objects.remove', { name, acceptRisk }, patient(context));
  });
}
