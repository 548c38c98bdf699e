/** Opens the state folder and the restic backup of a mesh that 7c9d13a4 ran. Podman starts empty. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { expectAppData } from '../stage/app-data.ts';
import { expectGlobalApp } from '../stage/card-data.ts';
import { followOwnClock, setClock, shellWithOwnClock as shell } from '../stage/clocks.ts';
import { useLan } from '../stage/lan.ts';
import { robonetProgram } from '../stage/programs.ts';
import { openState, RELEASED_CARD_STATE } from '../stage/released.ts';

const { invitation } = JSON.parse(readFileSync(join(RELEASED_CARD_STATE, 'expected.json'), 'utf8'));

const lan = useLan(() =>
  ['attic', 'card'].map((name) => ({
    name,
    kind: 'full',
    programs: { robonet: robonetProgram(), busybox: '/bin/busybox' },
    alterations: [followOwnClock],
  })),
);

// The recorded image is for x86-64.
describe.runIf(process.arch === 'x64')('the state of release 0.4', () => {
  test('opens whole, with the volume of its global app', async () => {
    await openState(lan.host('attic'), RELEASED_CARD_STATE);
    await expectAppData(lan.host('attic'), 'later');
    await expectGlobalApp(lan.host('attic'), 'reading');
  });

  test('restores a volume from its restic backup', async () => {
    const host = lan.host('attic');
    expect(await shell(host, "find /root/backup -path '*/snapshots/*'")).toMatch(/[\da-f]{64}/);
    await shell(host, 'robonet backup restore --from /root/backup --volume notes --yes');
    await expectAppData(host, 'earlier');
  });

  test('gives its confirmed card the global app and its password', async () => {
    const card = lan.host('card');
    await setClock(card, Number(await shell(lan.host('attic'), 'date +%s%3N')) - Date.now());
    await shell(card, `robonet agent install; echo ${invitation} | robonet join --token-file - --wait 60`);
    await expectGlobalApp(card, 'token');
  });
});
