/** Opens the state folder and the whole backup of a mesh that a0c9b775 ran. Podman starts empty. */
import { readFileSync } from 'node:fs';
import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { DAY } from '#core/time/time.ts';
import { followOwnClock, setClock, shellWithOwnClock as shell } from '../stage/clocks.ts';
import { robonetOk, statusOf } from '../stage/documents.ts';
import { expectHomeData } from '../stage/home-data.ts';
import { useLan } from '../stage/lan.ts';
import { robonetProgram } from '../stage/programs.ts';
import { openState, RELEASED_HOME_STATE } from '../stage/released.ts';

const expected = JSON.parse(readFileSync(join(RELEASED_HOME_STATE, 'expected.json'), 'utf8'));

const machine = (name) => ({
  name,
  kind: 'full',
  programs: { robonet: robonetProgram(), busybox: '/bin/busybox' },
  alterations: [followOwnClock],
});
const lan = useLan(() => [machine('attic')]);

// The recorded image is for x86-64.
describe.runIf(process.arch === 'x64')('the app, its source, the certificates and the paired device', () => {
  test('open whole, and an earlier version returns with its files and password', async () => {
    const host = lan.host('attic');
    await openState(host, RELEASED_HOME_STATE);
    await expectHomeData(host, expected);
    expect(await robonetOk(host, ['app', 'history', 'notes'])).toMatchObject({ versions: expected.versions });
    expect((await statusOf(host)).problems.filter(({ severity }) => severity !== 'notice')).toEqual([]);

    await shell(host, 'robonet app rollback notes --yes');
    const inApp = await shell(host, "robonet app exec notes web -- sh -c 'echo $TOKEN $(cat /www/site/*)'");
    expect(inApp).toBe('hunter2 second');
  });

  test('return on a new mesh from the backup and the recovery key', async () => {
    await lan.host('attic').powerCut();
    const host = await lan.lab.addHost(machine('cellar'));
    // A wrong clock has dated the first generation 600 days after the second. By now both dates have passed.
    await setClock(host, expected.recordedAt + 601 * DAY - Date.now());
    await copyFile(join(RELEASED_HOME_STATE, 'attic.tar.gz'), host.path('/srv/state.tar.gz'));
    await shell(
      host,
      `tar -xmzf state.tar.gz root; robonet init again
robonet backup restore --from /srv/root/backup --key-file root/.config/robonet/recovery-*.key --yes`,
    );
    await expectHomeData(host, expected);
  });
});
