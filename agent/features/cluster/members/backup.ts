/**
 * Backs up which nodes are remote devices. Marking a node drains it and replaces keys, so a restore leaves that step to
 * the owner.
 */
import * as z from 'zod';
import type { StateKind } from '#agent/platform/feature.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';

const marks: StateKind<true> = {
  kind: 'remote device',
  schema: z.literal(true),
  list: ({ members }) =>
    members
      .list()
      .filter(isRemote)
      .map(({ name }) => ({ name, value: true })),
  plan: async ({ name }, { api }) => {
    const { nodes } = await api.call('status', {});
    if (!nodes.some((node) => node.name === name))
      return 'no node has that name; for it to get its apps back, add it as a remote device before you restore';
    throw new Error(
      `it is an ordinary member here, whose card opens everything; run \`robonet node remote ${name}\` before you restore`,
    );
  },
};

export const kinds: readonly StateKind[] = [marks];
