/** Opens the state folders of a mesh that b4890c2d ran with every feature in use. */
import { expect, test } from 'vitest';
import { followOwnClock } from '../stage/clocks.ts';
import { statusOf } from '../stage/documents.ts';
import { expectFeatureData, expectLaptopData } from '../stage/feature-data.ts';
import { useLan } from '../stage/lan.ts';
import { robonetProgram } from '../stage/programs.ts';
import { openState, RELEASED_FEATURE_STATE } from '../stage/released.ts';

const lan = useLan(() =>
  ['laptop', 'attic'].map((name) => ({
    name,
    kind: 'full',
    programs: { robonet: robonetProgram(), busybox: '/bin/busybox' },
    alterations: [followOwnClock],
  })),
);

test('the data of every feature opens whole', async () => {
  const laptop = lan.host('laptop');
  const attic = lan.host('attic');
  for (const host of [laptop, attic]) await openState(host, RELEASED_FEATURE_STATE);
  await expectFeatureData(laptop, attic);
  await expectLaptopData(laptop);
  expect((await statusOf(laptop)).problems.filter(({ severity }) => severity !== 'notice')).toEqual([]);
});
