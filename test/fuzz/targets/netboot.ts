/** What any device on the LAN can post to a node that answers network boots. */
import { ZodError } from 'zod';
import { parseReport } from '#agent/features/cluster/onboarding/netboot/rules.ts';
import { utf8 } from '#core/bytes/bytes.ts';
import type { FuzzTarget } from '#scripts/fuzz/target.ts';
import { promise } from '../promises.ts';

export const netbootTargets: readonly FuzzTarget[] = [
  {
    name: 'pc-report',
    promise: 'a report is refused, or keeps every disk and no control character',
    seeds: () => [
      utf8('started\tMini\t\nsda\t8000000000\tssd\tused\t0123456789abcdef\tSSD\t1\tntfs,\n'),
      utf8('other'),
    ],
    tokens: ['\t', '\n', 'empty', 'failed'].map(utf8),
    run: (input) => {
      const text = Buffer.from(input).toString();
      try {
        const { disks, model, error } = parseReport(text);
        promise(disks.length === (text.match(/\n[^\n]/g) ?? []).length, 'each line is a disk');
        promise(!/\p{C}/u.test([model, error, ...disks.flatMap(Object.values)].join()), 'texts are printable');
        return true;
      } catch (error) {
        if (error instanceof ZodError) return false;
        throw error;
      }
    },
  },
];
