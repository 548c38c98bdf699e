/** A scheduled backup has no key: on other nodes, its requests are those of the node that runs it. */
import type { Platform } from '../feature.ts';

export async function runsBackups(platform: Platform, node: string | undefined): Promise<boolean> {
  if (node === undefined) return false;
  for (const feature of platform.features)
    if ((await feature.runsBackups?.(platform.platformOf(feature), node)) === true) return true;
  return false;
}

/** Whether a member's request may be a scheduled backup's. This node knows which of its own requests are. */
export async function isFromBackupRunner(platform: Platform, from: string | undefined): Promise<boolean> {
  return from !== platform.members.self().aid && runsBackups(platform, from);
}
