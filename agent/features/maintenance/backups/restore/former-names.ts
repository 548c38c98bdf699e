/** Finds the volumes of a renamed app in the backups from before its renaming. */
import type { AgentClient } from '#agent/api/client.ts';
import { namesSet } from '#agent/features/deploy/volumes/public/node-sets.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';
import { referenceOf, volumesOfMesh } from '../run/volume-backup.ts';

/** Returns the present `SERVICE/VOLUME` of each former one, for the volume or service that is `wanted`. */
export async function presentNamesOf(
  client: AgentClient,
  context: WorkContext,
  wanted: string,
): Promise<ReadonlyMap<string, string>> {
  const { volumes } = await volumesOfMesh(client, context);
  const own = volumes.filter((volume) => referenceOf(volume) === wanted || namesSet(wanted, volume.service));
  return new Map(
    own.flatMap((volume) =>
      (volume.formerNames ?? []).map((service) => [referenceOf({ service, name: volume.name }), referenceOf(volume)]),
    ),
  );
}
