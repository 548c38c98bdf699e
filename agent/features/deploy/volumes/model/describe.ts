/** Wording and options that the agent, the commands and the web page share. */
import { counted } from '#agent/platform/contract/answers.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { VolumeSpace, VolumeView } from '../public/schemas.ts';
import type { LostWrites, VolumeSet } from '../public/records.ts';
import type { SnapshotRange } from './snapshot-space.ts';
import { parseSnapshot } from '../public/snapshot-id.ts';
import type { Retention } from './snapshots.ts';

export function describeDamage([first = '', ...others]: readonly string[]): string {
  return `${JSON.stringify(first.replace(/^\.\//, '').slice(0, 100))}${others.length === 0 ? '' : ' and other files'} cannot be read`;
}

export function describeState({ state, detail, pinned }: VolumeView): string {
  return detail === null ? (pinned === null ? state : `pinned: ${pinned}`) : `${state}: ${detail}`;
}

/** Returns the undismissed losses of a volume set, oldest first. */
export function lossesOf({
  loss,
  earlierLosses = [],
}: Pick<VolumeSet, 'earlierLosses' | 'loss'>): readonly LostWrites[] {
  return loss === null ? [] : [...earlierLosses, loss];
}

export function describeLoss(loss: LostWrites): string {
  const beside =
    ". Apart from a database's WAL or journal, it may also lack files from beside a mounted file, however old";
  return describePeriod(loss) + (loss.mayLackFilesBeside === true ? beside : '');
}

function describePeriod({ node, since, maxMs, until, isUnsynced }: LostWrites): string {
  if (until === null) return `lacks any changes made on ${node} after ${formatTimestamp(since)} by its clock`;
  if (until !== undefined)
    return `lacks the changes made on ${node} between ${formatTimestamp(since)} and ${formatTimestamp(until)} by its clock`;
  const extent = `up to ${counted(Math.ceil(maxMs / 1_000), 'second')}`;
  const origin = `those made on ${node} after ${formatTimestamp(since)} by its clock`;
  return isUnsynced === true
    ? `has everything that it had synced, but may lack ${extent} of other changes, ${origin}`
    : `lost ${extent} of changes, ${origin}`;
}

export function describeRetention({ tenMinutely, hourly, daily, weekly }: Retention): string {
  return `${String(tenMinutely)} ten-minutely, ${String(hourly)} hourly, ${String(daily)} daily and ${String(weekly)} weekly snapshots`;
}

export function describeLimit(service: string, volumes: readonly string[], bytes: number): string {
  const names = volumes.map((name) => `${service}/${name}`);
  if (bytes === 0) return `remove the limit of ${names.join(' and ')}`;
  return `stop ${service} when ${names.join(' or ')} grows beyond ${formatBytes(bytes)}`;
}

export function describeRange(service: string, { after, before }: Omit<SnapshotRange, 'bytes'>): string {
  const timeOf = (id: string): string => formatTimestamp(parseSnapshot(id).at);
  const start = after === null ? '' : `after ${timeOf(after)} and `;
  return `the snapshots of ${service} from ${start}before ${timeOf(before)}`;
}

/** Formats a volume's size, growth and snapshots. A question mark stands for what has not been measured. */
export function describeSpace(
  all: readonly VolumeSpace[],
  { service, name }: VolumeView,
): readonly [size: string, growth: string, snapshots: string] {
  const space = all.find((each) => each.service === service && each.name === name);
  if (space === undefined) return ['?', '?', '?'];
  const { bytes, limitBytes, bytesPerDay, snapshots, snapshotBytes } = space;
  const sizeOf = (value: number | null): string => (value === null ? '?' : formatBytes(Math.abs(value)));
  return [
    limitBytes === null ? sizeOf(bytes) : `${sizeOf(bytes)} of ${sizeOf(limitBytes)}`,
    bytesPerDay === null ? '?' : `${bytesPerDay < 0 ? '-' : '+'}${sizeOf(bytesPerDay)}/day`,
    snapshots === 0 ? '-' : `${String(snapshots)} (${sizeOf(snapshotBytes)})`,
  ];
}
