/** Opens the state folders of a mesh that b4890c2d ran with every feature in use. */
import { readFileSync } from 'node:fs';
import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { followOwnClock, setClock } from '../stage/clocks.ts';
import { statusOf } from '../stage/documents.ts';
import { expectFeatureData, expectLaptopData } from '../stage/feature-data.ts';
import { useLan } from '../stage/lan.ts';
import { robonetProgram } from '../stage/programs.ts';
import { PORTABLE_CONFIG, RELEASED_FEATURE_STATE } from '../stage/released.ts';

const { recordedAt } = JSON.parse(readFileSync(join(RELEASED_FEATURE_STATE, 'expected.json'), 'utf8'));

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
  for (const host of [laptop, attic]) {
    await host.writeFile('/etc/robonet/config.yaml', PORTABLE_CONFIG);
    await copyFile(join(RELEASED_FEATURE_STATE, `${host.name}.tar.gz`), host.path('/var/tmp/state.tar.gz'));
    // Results and old versions expire, so the agents run a minute after the recording.
    await setClock(host, recordedAt + 60_000 - Date.now());
    // hardware.json describes the recording machine, so any other machine rightly reports changed hardware.
    await host.check([
      'sh',
      '-ec',
      'tar -xzf /var/tmp/state.tar.gz --exclude=hardware.json -C /; robonet agent install',
    ]);
  }
  await expectFeatureData(laptop, attic);
  await expectLaptopData(laptop);
  expect((await statusOf(laptop)).problems.filter(({ severity }) => severity !== 'notice')).toEqual([]);
});
