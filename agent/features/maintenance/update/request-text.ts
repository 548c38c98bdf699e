import { access, change, inOrderTo, onDelete, onPut, type WriteRule } from '#agent/platform/contract/request-text.ts';
import { channel } from './public/schemas.ts';
import { describeChannel, describeRollout } from './rollout/describe.ts';
import { CHANNEL_KEY, CONFIRMED_KEY, rollout } from './rollout/records.ts';

export const rules: readonly WriteRule[] = [
  onPut(CONFIRMED_KEY, rollout, (_name, value) => [access(describeRollout(value))]),
  onPut(CHANNEL_KEY, channel, (_name, value) =>
    inOrderTo('change how roboNet gets its updates', [access(describeChannel(value))]),
  ),
  onDelete(CHANNEL_KEY, () => [change(describeChannel(null))]),
];
