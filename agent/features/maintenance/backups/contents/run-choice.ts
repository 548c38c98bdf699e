/** The owner's choice of host paths and images, as one run applies it. */
import type { AgentClient } from '#agent/api/client.ts';
import { patient } from '#agent/features/storage/objects/public/transfer.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';
import { type Choice, type Contents, type Include, withoutIncluded, withWords } from '../model/contents.ts';
import type { Destination } from '../model/schemas.ts';
import { includeOfManifest, includeOfSchedule } from '../public/migrations.ts';
import { hostPathIdsOf, type Manifest } from '../state/manifest.ts';

export interface RunChoice extends Choice {
  /** The ids of the host paths that the backup has already. */
  readonly held: readonly string[];
}

/** Returns the options of this run, on top of those of the target's schedule or else of its last run. */
export function choiceOf(
  given: { readonly include: Include | undefined; readonly excludes: readonly string[] | undefined },
  known: Destination | null,
  earlier: Manifest | undefined,
): RunChoice {
  const remembered = known?.schedule == null ? includeOfManifest(earlier) : includeOfSchedule(known.schedule);
  return {
    include: withWords(remembered, given.include),
    excludes: withoutIncluded(given.excludes ?? earlier?.excludes ?? known?.lastGood?.excludes ?? [], given.include),
    held: [...hostPathIdsOf(earlier?.items ?? []), ...(known?.lastGood?.hostPaths ?? [])],
  };
}

export function contentsOfMesh(
  client: AgentClient,
  context: WorkContext,
  choice: RunChoice,
  isPlan: boolean,
): Promise<Contents> {
  return client.call('backups.contents', { ...choice, isPlan }, patient(context));
}
