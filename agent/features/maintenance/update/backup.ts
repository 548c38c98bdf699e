/** Backs up the address at which the mesh looks for releases, so that a restored mesh continues to follow it. */
import type { StateKind } from '#agent/platform/feature.ts';
import { type Channel, channel } from './public/schemas.ts';
import { describeChannel } from './rollout/describe.ts';
import { CHANNEL_KEY, readRecords } from './rollout/records.ts';

const followed: StateKind<Channel> = {
  kind: 'release address',
  schema: channel,
  isLast: true,
  list: ({ store }) => {
    const value = readRecords(store).channel;
    return value === undefined ? [] : [{ name: 'of roboNet', value }];
  },
  plan: ({ value }, { api, approve }) => ({
    writes: [{ key: `update/${CHANNEL_KEY}`, value }],
    grants: [`the right to ${describeChannel(value)}`],
    apply: () => api.call('update.follow', value).then(approve),
  }),
};

export const kinds: readonly StateKind[] = [followed];
