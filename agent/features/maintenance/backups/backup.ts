/** A new mesh has another key, so a restore names the schedules and leaves their targets as they are. */
import * as z from 'zod';
import type { StateKind } from '#agent/platform/feature.ts';
import { formatLimit } from '#core/terminal/duration.ts';
import { ANY_NODE } from './contract.ts';
import { Registry } from './registry.ts';

const saved = z.object({ node: z.string(), everyMs: z.number() });

const schedules: StateKind<z.infer<typeof saved>> = {
  kind: 'backup schedule',
  schema: saved,
  list: (platform) =>
    new Registry(platform)
      .schedules()
      .map(({ path, hostName: node, everyMs }) => ({ name: `${path} on ${node}`, value: { node, everyMs } })),
  plan: ({ value: { node, everyMs } }, { nodeFor }) => {
    const on = node === ANY_NODE ? '' : ` --on ${nodeFor(node)}`;
    return `a new mesh needs a new folder; run \`robonet store backup TARGET${on} --every ${formatLimit(everyMs)}\``;
  },
};

export const kinds: readonly StateKind[] = [schedules];
