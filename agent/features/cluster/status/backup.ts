/** A backup holds no accepted risk, so a restored mesh reports each again. */
import * as z from 'zod';
import type { StateKind } from '#agent/platform/feature.ts';
import { ABSENCE_KEYS, allowedAbsenceOf } from '#agent/platform/peers/absence.ts';
import { formatLimit } from '#core/terminal/duration.ts';
import type { Millis } from '#core/time/time.ts';

const absences: StateKind<Millis> = {
  kind: 'expected absence',
  schema: z.number().positive(),
  list: (platform) =>
    platform.members
      .list()
      .map(({ aid, name }) => ({ name, label: `of ${name}`, value: allowedAbsenceOf(platform, aid) }))
      .filter(({ value }) => value > 0),
  plan: async ({ name, value: forMs }, { api, approve }) => {
    const node = (await api.call('status', {})).nodes.find((each) => each.name === name);
    if (node === undefined) return `no node has that name; it could be away for ${formatLimit(forMs)}`;
    if (node.voter) return 'it is a voter now';
    return {
      grants: [`no alert until it has been offline for ${formatLimit(forMs)}`],
      writes: [{ key: `status/${ABSENCE_KEYS}${node.aid}`, value: forMs }],
      apply: () => api.call('status.allow-absence', { node: node.aid, forMs }).then(approve),
    };
  },
};

export const kinds: readonly StateKind[] = [absences];
