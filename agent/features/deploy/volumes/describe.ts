/** Wording and options that the agent, the commands and the web page share. */
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VolumeView } from './contract.ts';
import type { Loss, VolumeSet } from './records.ts';
import type { Retention } from './snapshots.ts';

export function describeDamage([first = '', ...others]: readonly string[]): string {
  return `${JSON.stringify(first.replace(/^\.\//, '').slice(0, 100))}${others.length === 0 ? '' : ' and other files'} cannot be read`;
}

export function describeState({ state, detail, pinned }: VolumeView): string {
  return detail === null ? (pinned === null ? state : `pinned: ${pinned}`) : `${state}: ${detail}`;
}

/** Oldest first. */
export function lossesOf({ loss, earlierLosses = [] }: Pick<VolumeSet, 'earlierLosses' | 'loss'>): readonly Loss[] {
  return loss === null ? [] : [...earlierLosses, loss];
}

export function describeLoss({ node, since, maxMs, until }: Loss): string {
  if (until === null) return `lacks any changes made on ${node} after ${formatTimestamp(since)} by its clock`;
  if (until !== undefined)
    return `lacks the changes made on ${node} between ${formatTimestamp(since)} and ${formatTimestamp(until)} by its clock`;
  return `lost up to ${String(Math.ceil(maxMs / 1_000))} seconds of changes, those made on ${node} after ${formatTimestamp(since)} by its clock`;
}

export function describeRetention({ tenMinutely, hourly, daily, weekly }: Retention): string {
  return `${String(tenMinutely)} ten-minutely, ${String(hourly)} hourly, ${String(daily)} daily and ${String(weekly)} weekly snapshots`;
}
