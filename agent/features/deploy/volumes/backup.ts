import type { StateKind } from '#agent/platform/feature.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { describeRetention } from './model/describe.ts';
import { folderNameOf, KEYS, retention, sizeLimit, volumeSet } from './public/records.ts';
import type { Retention } from './model/snapshots.ts';

/**
 * The snapshot retention rules in a backup. The contents of volumes are backed up separately, in their own generations.
 */
const rules: StateKind<Retention> = {
  kind: 'snapshot rule',
  schema: retention,
  isLast: true,
  list: ({ store }) =>
    store
      .at(KEYS.sets, volumeSet)
      .local.list('')
      .entries.flatMap(({ key: name, value: record }) => {
        const value = store.at(KEYS.retention, retention).local.get(folderNameOf(name, record))?.value;
        return value === undefined ? [] : [{ name, label: `of ${name}`, value }];
      }),
  plan: ({ name: volume, value }, { api, approve }) => ({
    grants: [`the deletion of all but ${describeRetention(value)}`],
    writes: [{ key: `volumes/${KEYS.retention}${folderNameOf(volume, { id: '*' })}`, value }],
    apply: () => api.call('volumes.set-retention', { volume, ...value }).then(approve),
  }),
};

const limits: StateKind<number> = {
  kind: 'volume limit',
  schema: sizeLimit,
  isLast: true,
  list: ({ store }) =>
    store
      .at(KEYS.sets, volumeSet)
      .local.list('')
      .entries.flatMap(({ key: service, value: record }) =>
        Object.keys(record.volumes).flatMap((volume) => {
          const value =
            store.at(KEYS.limits, sizeLimit).local.get(`${folderNameOf(service, record)}/${volume}`)?.value ?? 0;
          return value === 0 ? [] : [{ name: `${service}/${volume}`, value }];
        }),
      ),
  plan: ({ name: volume, value: bytes }, { api, approve }) => ({
    grants: [`a stop of its app beyond ${formatBytes(bytes)}`],
    writes: [{ key: `volumes/${KEYS.limits}${volume.replace('/', '.*/')}`, value: bytes }],
    apply: () => api.call('volumes.set-limit', { volume, bytes }).then(approve),
  }),
};

export const kinds: readonly StateKind[] = [rules, limits];
