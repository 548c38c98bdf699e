/**
 * Descriptions of rollouts and release channels that several clients show. `describeRollout` and `describeChannel`
 * complete "Would …".
 */
import { describeCron } from '#core/terminal/cron.ts';
import { describeUpdate } from '#agent/features/cluster/holds/public/interruptions.ts';
import type { Channel, Source } from '../public/schemas.ts';
import type { Rollout } from './records.ts';

export const describeSource = (source: Source): string => ('url' in source ? source.url : source.file);

export function describeRollout({ version, source, isCancelled }: Rollout): string {
  return isCancelled
    ? `stop installing roboNet ${version}; nodes that have it keep it`
    : `install roboNet ${version} from ${describeSource(source)} on every node, beginning with one`;
}

export function describeChannel(channel: Channel | null): string {
  if (channel === null) return 'stop looking for new releases of roboNet';
  const { url, cron, timezone } = channel;
  return cron === null
    ? `look for a new release of roboNet at ${url} once a day, and report it`
    : `install each new release of roboNet from ${url} ${describeCron(cron)} (${timezone})`;
}

/**
 * Describes why a rollout has stopped at the nodes in `names`. Without a `failure`, those nodes went offline and have
 * not returned.
 */
export function describeStop(version: string, names: string, failure: string | undefined): string {
  const cause = failure ?? 'they went offline while they installed it, and have not returned';
  return `${describeUpdate(version)} has stopped at ${names}: ${cause}`;
}
