import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { loss, onDelete, onPut, type WriteRule } from '#agent/platform/contract/request-text.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import { describeLimit, describeRange, describeRetention } from './model/describe.ts';
import { KEYS, removal, removedRange, retention, sizeLimit, snapshotId, volumeSet } from './public/records.ts';
import { parseSnapshot } from './public/snapshot-id.ts';

/** Returns the service in a key of the form `SERVICE.ID/ITEM`. */
const serviceOf = (name: string): string => name.split('.')[0] ?? '';
const itemOf = (name: string): string => name.slice(name.indexOf('/') + 1);

export const rules: readonly WriteRule[] = [
  onPut(KEYS.removed, removal, (_id, { service, volumes }, { current }) => {
    const existing = Object.keys(volumeSet.safeParse(current(KEYS.sets + service)).data?.volumes ?? {});
    const names = [...new Set([...existing, ...volumes])].join(', ');
    return [loss(`delete the volumes of ${service} (${names}) with all copies and snapshots`)];
  }),
  onDelete(KEYS.sets, (service, { names, after }) =>
    names(KEYS.removed).some((id) => removal.safeParse(after(KEYS.removed + id)).data?.service === service)
      ? []
      : undefined,
  ),
  onPut(KEYS.removedVolumes, z.int(), (name) => [loss(`delete the volume ${serviceOf(name)}/${itemOf(name)}`)]),
  onPut(KEYS.sets, volumeSet, (service, next, { current, names }) => {
    const before = volumeSet.parse(current(KEYS.sets + service));
    const removed = names(`${KEYS.removedVolumes}${service}.${before.id}/`);
    const volumes = Object.fromEntries(Object.entries(before.volumes).filter(([name]) => !removed.includes(name)));
    return isDeepStrictEqual(next, { ...before, volumes }) ? [] : undefined;
  }),
  onPut(KEYS.removedSnapshots, z.boolean(), (name) => {
    const { id, at } = parseSnapshot(snapshotId.parse(itemOf(name)));
    return [loss(`delete the snapshot of ${serviceOf(name)} from ${formatTimestamp(at)} (${id})`)];
  }),
  onPut(KEYS.removedRanges, removedRange, (name, { after }) => [
    loss(
      `delete ${describeRange(serviceOf(name), { after, before: snapshotId.parse(itemOf(name)) })}, with the data that only they hold`,
    ),
  ]),
  onPut(KEYS.limits, sizeLimit, (name, bytes) => [loss(describeLimit(serviceOf(name), [itemOf(name)], bytes))]),
  onPut(KEYS.retention, retention, (name, counts) => [
    loss(`keep ${describeRetention(counts)} of ${serviceOf(name)}, and delete those beyond that`),
  ]),
];
