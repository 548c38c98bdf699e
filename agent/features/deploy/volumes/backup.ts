import type { StateKind } from '#agent/platform/feature.ts';
import { describeRetention } from './describe.ts';
import { folderNameOf } from './local-set.ts';
import { KEYS, retention, volumeSet } from './records.ts';
import type { Retention } from './snapshots.ts';

/** The contents of volumes have generations of their own. */
const rules: StateKind<Retention> = {
  kind: 'snapshot rule',
  schema: retention,
  isLast: true,
  list: ({ store }) =>
    store
      .at(KEYS.sets, volumeSet)
      .local.list('')
      .entries.flatMap(({ key: name, value: { id } }) => {
        const value = store.at(KEYS.retention, retention).local.get(folderNameOf(name, id))?.value;
        return value === undefined ? [] : [{ name, label: `of ${name}`, value }];
      }),
  plan: ({ name: volume, value }, { api, approve }) => ({
    grants: [`the deletion of all but ${describeRetention(value)}`],
    apply: () => api.call('volumes.set-retention', { volume, ...value }).then(approve),
  }),
};

export const kinds: readonly StateKind[] = [rules];
