/** The operation that sets the clocks. */
import * as z from 'zod';
import type { OperationKind } from '#agent/platform/contract/operation.ts';
import { clockSetting } from './schemas.ts';

const input = z.object({ clocks: z.array(clockSetting.extend({ name: z.string() })).min(1) });
export type TimeInput = z.infer<typeof input>;

export const timeSetting: OperationKind<TimeInput> = {
  name: 'time.set',
  input,
  needsAdmin: true,
  title: () => "setting the mesh's time",
  locks: () => ['time'],
  permits: ({ clocks }, { method, input: asked }) =>
    method === 'time.set-here' &&
    clocks.some(
      ({ node, boot, bootedAt }) => node === asked['node'] && boot === asked['boot'] && bootedAt === asked['bootedAt'],
    ),
};
