/**
 * Upgrades a running mesh of b4890c2d node by node, while a service runs.
 * With ROBONET_RECORD_STATE=1 it also writes the fixtures that journeys/feature-state.test.ts opens.
 */
import { copyFile, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { allowOlderDocuments, statusOf } from './stage/documents.ts';
import { expectFeatureData, expectLaptopData, writeFeatureData } from './stage/feature-data.ts';
import { useLan } from './stage/lan.ts';
import { adopt, expectHealthy, found, waitForMembers } from './stage/mesh.ts';
import { shell } from './stage/plugins.ts';
import { robonetProgram } from './stage/programs.ts';
import { PORTABLE_CONFIG, RELEASED_FEATURE_STATE, releasedProgram } from './stage/released.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

const NAMES = ['laptop', 'attic'];
const LONG = { timeout: 900_000 };
const programs = () => ({ busybox: '/bin/busybox', 'robonet-new': robonetProgram() });

allowOlderDocuments();

const lan = useLan(() => [
  { name: 'laptop', programs: programs() },
  { name: 'attic', kind: 'full', programs: programs() },
]);
const members = () => NAMES.map(lan.host);

test('b4890c2d builds a mesh with every feature in use', LONG, async () => {
  const [laptop, attic] = members();
  for (const host of members()) {
    await host.writeFile('/etc/robonet/config.yaml', PORTABLE_CONFIG);
    await copyFile(releasedProgram('robonet', 'b4890c2d'), host.path('/usr/local/bin/robonet'));
  }
  await found(laptop);
  await adopt(laptop, [attic]);
  await waitForMembers(laptop, NAMES);
  await shell(laptop, 'robonet node verify attic');
  await writeFeatureData(laptop);
  await expectFeatureData(laptop, attic);
  if (process.env['ROBONET_RECORD_STATE'] === '1') await recordFixtures();
});

test("the features work after each node's upgrade, and the service is not restarted", LONG, async () => {
  const [laptop, attic] = members();
  const update = async (host) => {
    await shell(host, 'robonet-new update --self');
    await expectHealthy(members());
    await expectFeatureData(laptop, attic);
  };
  const starts = () => shell(attic, 'cat /var/lib/robonet-services/web/starts');
  const before = await starts();
  await update(attic);
  await update(laptop);
  await expectLaptopData(laptop);
  expect(await starts()).toBe(before);
  expect((await statusOf(laptop)).problems.filter(({ severity }) => severity !== 'notice')).toEqual([]);
  await expectNobodyQuarantined(lan);
});

async function recordFixtures() {
  await mkdir(RELEASED_FEATURE_STATE, { recursive: true });
  await writeFile(
    join(RELEASED_FEATURE_STATE, 'expected.json'),
    `${JSON.stringify({ recordedAt: Date.now() }, null, 2)}\n`,
  );
  for (const host of members()) await shell(host, 'robonet agent stop');
  for (const host of members()) {
    const paths = [
      'var/lib/robonet',
      ...(host.name === 'laptop' ? ['root/.config/robonet', 'root/backup', 'root/s3.env'] : []),
    ];
    await host.check([
      'tar',
      '-czf',
      '/var/tmp/state.tar.gz',
      '--exclude=agent.log',
      '--exclude=reserve',
      '-C',
      '/',
      ...paths,
    ]);
    await copyFile(host.path('/var/tmp/state.tar.gz'), join(RELEASED_FEATURE_STATE, `${host.name}.tar.gz`));
  }
  for (const host of members()) await shell(host, 'robonet agent start');
  await expectHealthy(members());
  await expectFeatureData(...members());
}
