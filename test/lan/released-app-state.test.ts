/** With ROBONET_RECORD_STATE=1, writes the fixture that journeys/app-state.test.ts opens. */
import { copyFile, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'vitest';
import { expectAppData, writeAppData } from './stage/app-data.ts';
import { allowOlderDocuments } from './stage/documents.ts';
import { useLan } from './stage/lan.ts';
import { found } from './stage/mesh.ts';
import { shell } from './stage/plugins.ts';
import { PORTABLE_CONFIG, RELEASED_APP_STATE, releasedProgram } from './stage/released.ts';

const robonet = releasedProgram('robonet', 'eaa91080');

allowOlderDocuments();

const lan = useLan(() => [{ name: 'attic', kind: 'full', programs: { robonet, busybox: '/bin/busybox' } }]);

test('eaa91080 serves the data that later releases must open', { timeout: 600_000 }, async () => {
  const host = lan.host('attic');
  await host.writeFile('/etc/robonet/config.yaml', PORTABLE_CONFIG);
  await found(host);
  await writeAppData(host);
  await expectAppData(host, 'later');
  if (process.env['ROBONET_RECORD_STATE'] !== '1') return;

  await shell(
    host,
    `robonet agent stop
fsfreeze --freeze /run/robonet-volumes/pool
trap 'fsfreeze --unfreeze /run/robonet-volumes/pool' EXIT
tar -Sczf /var/tmp/state.tar.gz --exclude=agent.log --exclude=reserve -C / var/lib/robonet root/.config/robonet root/backup`,
  );
  await mkdir(RELEASED_APP_STATE, { recursive: true });
  await copyFile(host.path('/var/tmp/state.tar.gz'), join(RELEASED_APP_STATE, 'attic.tar.gz'));
  await writeFile(
    join(RELEASED_APP_STATE, 'expected.json'),
    `${JSON.stringify({ recordedAt: Date.now() }, null, 2)}\n`,
  );
});
