/** Opens the state folder of a node on which eaa91080 ran an app. Podman starts empty. */
import { expect, test } from 'vitest';
import { expectAppData } from '../stage/app-data.ts';
import { followOwnClock } from '../stage/clocks.ts';
import { robonetOk } from '../stage/documents.ts';
import { useLan } from '../stage/lan.ts';
import { shell } from '../stage/plugins.ts';
import { robonetProgram } from '../stage/programs.ts';
import { openState, RELEASED_APP_STATE } from '../stage/released.ts';

const lan = useLan(() => [
  {
    name: 'attic',
    kind: 'full',
    programs: { robonet: robonetProgram(), busybox: '/bin/busybox' },
    alterations: [followOwnClock],
  },
]);

// The recorded image is for x86-64.
test.runIf(process.arch === 'x64')('the app, its image, volume, name and backup open whole', async () => {
  const host = lan.host('attic');
  await openState(host, RELEASED_APP_STATE);
  await expectAppData(host, 'later');

  await shell(host, 'robonet backup restore --from /root/backup --volume notes --yes');
  await expectAppData(host, 'earlier');

  const check = () => host.run(['robonet', 'backup', 'restore', '--yes', '--from', '/root/backup', '--dry-run']);
  expect(await check()).toMatchObject({ code: 0 });
  await shell(host, 'for chunk in /root/backup/volumes/data/*; do echo rot >$chunk; done');
  expect(await check()).toMatchObject({ code: 2, stdout: expect.stringMatching(/volume notes\/\w+: damaged/) });
});

test.runIf(process.arch === 'x64')('a new installation puts no volume into the deleted image of this one', async () => {
  const host = lan.host('attic');
  expect(await shell(host, '! robonet agent uninstall --purge 2>&1')).toContain('the volume notes/');
  // A purge would unmount the pool.
  await shell(host, 'robonet agent uninstall; rm -rf /{var/lib,etc,run}/robonet; robonet init again');
  await shell(host, 'robonet service run memo --volume data -- sleep 1000');
  expect(await robonetOk(host, ['volume', 'list'])).toMatchObject({ volumes: [{ service: 'memo', kind: 'local' }] });
  expect(await shell(host, 'journalctl -u robonet')).toContain('is mounted from a deleted file');
});
