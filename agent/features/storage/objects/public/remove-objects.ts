import type { AgentClient } from '#agent/api/client.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import type { ObjectInfo } from './object-info.ts';
import { forEachLimited } from '#agent/platform/control/concurrency.ts';
import { patient } from './transfer.ts';

const DELETIONS_AT_ONCE = 16;

export function removeObjects(
  client: AgentClient,
  objects: readonly ObjectInfo[],
  acceptRisk: boolean,
  context: VerbContext,
): Promise<void> {
  return forEachLimited(
    objects,
    DELETIONS_AT_ONCE,
    async ({ name }) => void (await client.call('objects.remove', { name, acceptRisk }, patient(context))),
  );
}
