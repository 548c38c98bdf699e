/**
 * Whether the node runs scheduled backups. A scheduled backup has no key, so other nodes see its requests as that
 * node's.
 */
import type { Platform } from '../feature.ts';
import { ignoreFault } from '#core/errors/fault.ts';
import { isRemote } from '../peers/remote.ts';
import { keySourceOf } from '../remote/borrowed-keys.ts';

/**
 * On a remote device, which cannot read the schedules, asks a voter what they let a node do. Undefined on other nodes,
 * and if no voter answers.
 */
export async function askVoterAboutRunner(
  platform: Platform,
  node: string,
): Promise<{ readonly runsSchedule: boolean; readonly mayReadHostPaths: boolean } | undefined> {
  const voter = isRemote(platform.members.self()) ? keySourceOf(platform) : undefined;
  return voter && platform.rpc.call(voter.aid, 'backups.runner-rights', { node }).catch(ignoreFault);
}

export async function runsBackups(platform: Platform, node: string | undefined): Promise<boolean> {
  if (node === undefined) return false;
  const told = await askVoterAboutRunner(platform, node);
  if (told !== undefined) return told.runsSchedule;
  for (const feature of platform.features)
    if ((await feature.runsBackups?.(platform.platformOf(feature), node)) === true) return true;
  return false;
}

/**
 * Whether a request from another node may belong to a scheduled backup. False for this node, which can identify its own
 * backup requests.
 */
export async function isFromBackupRunner(platform: Platform, from: string | undefined): Promise<boolean> {
  return from !== platform.members.self().aid && runsBackups(platform, from);
}
