/** A card in a reader, written by `provision image --personalise … --write`: what is on it afterwards, and what its writer and the mesh hear of one that fails, stays silent or is damaged. */
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { PendingBoard } from '#agent/features/cluster/discovery/public/pending-board.ts';
import { REPORTS_PER_MINUTE_MAX } from '#agent/features/cluster/onboarding/public/limits.ts';
import type { InvitationShown } from '#mesh/node/state/views.ts';
import { partitionsOf } from '#provisioner/image/partitions.ts';
import { type CommandResult, runChecked, runCommand } from '#test/lan/lab/command.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { seedOn, smallImage, withAgentOf } from '#test/lan/stage/card.ts';
import { eventsOf, robonetOk, statusOf } from '#test/lan/stage/documents.ts';
import { useLan } from '#test/lan/stage/lan.ts';
import { adopt, found, waitForMembers } from '#test/lan/stage/mesh.ts';
import { provisionProgram, robonetProgram } from '#test/lan/stage/programs.ts';

const MEBIBYTE = 1024 ** 2;
const readers: string[] = [];
let folder = '';

const lan = useLan(
  () => ['laptop', 'server'].map((name) => ({ name, programs: { robonet: robonetProgram() } })),
  async () => {
    await found(lan.host('laptop'), { trustProfile: 'lab' });
    await adopt(lan.host('laptop'), [lan.host('server')]);
    for (const host of lan.lab.hosts) await waitForMembers(host, ['laptop', 'server'], lan.evidence);
  },
);
const patiently = { withinMs: 60_000, everyMs: 500, evidence: lan.evidence };

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'cards-'));
  await smallImage(folder);
  mkdirSync(join(folder, 'small'));
  await runChecked(['mount', '-t', 'tmpfs', '-o', 'size=16m', 'small', join(folder, 'small')]);
});
afterAll(async () => {
  for (const reader of readers) await runCommand(['losetup', '--detach', reader]);
  await runCommand(['umount', join(folder, 'small')]);
  rmSync(folder, { recursive: true, force: true });
});

/** A reader with a card of this size in it. */
async function cardOf(mebibytes: number, file: string): Promise<string> {
  writeFileSync(join(folder, file), '');
  truncateSync(join(folder, file), mebibytes * MEBIBYTE);
  const reader = (await runChecked(['losetup', '--find', '--show', join(folder, file)])).stdout.trim();
  readers.push(reader);
  return reader;
}

async function write(reader: string, name: string, image = 'image.img'): Promise<CommandResult> {
  const words = ['--name', name, '--write', reader, '--fixed-disk', '--confirm', reader, '--out', folder];
  return runCommand([provisionProgram(), 'image', '--personalise', join(folder, image), ...words], {
    env: await withAgentOf(lan.host('laptop'), folder),
  });
}

async function textsAt(host: string, wanted: string): Promise<readonly string[]> {
  return (await eventsOf(lan.host(host))).filter(({ code }) => code === wanted).map(({ text }) => text);
}

/** At the member that had nothing to do with it. */
async function serverHears(words: RegExp): Promise<void> {
  await waitFor(`the server hears ${String(words)}`, patiently, async () =>
    (await textsAt('server', 'CARD_FAILED')).some((text) => words.test(text)),
  );
}

async function invitations(): Promise<readonly InvitationShown[]> {
  return (await robonetOk<{ readonly invitations: readonly InvitationShown[] }>(lan.host('laptop'), ['invite', 'list']))
    .invitations;
}

test('a card is written and read back, and carries its seed', async () => {
  const reader = await cardOf(64, 'card');
  const { code, stderr } = await write(reader, 'attic');
  expect(code, stderr).toBe(0);
  expect(await seedOn(join(folder, 'card'))).toContain('name: attic');
});

test('refuses a card that is too small, and reports a card that fails during the write and revokes its invitation', async () => {
  const small = await write(await cardOf(20, 'too-small'), 'barn');
  expect([small.code, small.stderr]).toEqual([
    expect.any(Number),
    expect.stringContaining('has 20 MiB, the image needs'),
  ]);
  expect(small.code).not.toBe(0);
  // It takes 16 MiB and then fails, as a card does that was pulled out or has less in it than it says.
  const failing = await write(await cardOf(64, 'small/card'), 'shed');
  expect(failing.code).toBe(1);
  expect(failing.stderr).toContain('RN-PROV-075');
  await expect(partitionsOf(join(folder, 'small/card'))).rejects.toThrow();
  await serverHears(/^laptop reports: no card was made for barn: .* has 20 MiB, the image needs/);
  await serverHears(/no card was made for shed: .* disappeared after/);
  const cards = (await invitations())
    .filter(({ label }) => label !== null)
    .map(({ label, standing }) => `${String(label)}: ${standing}`);
  expect(cards.sort()).toEqual(['PC card for attic: open', 'PC card for shed: revoked']);
});

test('an image that is cut or altered is told to its writer and to the mesh', async () => {
  const reader = await cardOf(64, 'unused');
  for (const name of ['cut.img', 'altered.img']) copyFileSync(join(folder, 'image.img'), join(folder, name));
  truncateSync(join(folder, 'cut.img'), 42 * MEBIBYTE);
  writeFileSync(join(folder, 'altered.img.sha256'), '0'.repeat(64));
  expect((await write(reader, 'porch', 'cut.img')).stderr).toMatch(
    /failure was reported to the mesh[^]*the image is truncated/,
  );
  await serverHears(/for porch: the image is truncated/);
  expect((await write(reader, 'porch', 'altered.img')).stderr).toContain('truncated, corrupted or modified');
  await serverHears(/for porch: altered.img does not match/);
  expect((await write(reader, 'porch', 'typo.img')).stderr).toContain('there is no image');
  expect((await textsAt('laptop', 'CARD_FAILED')).join(), 'a mistyped name is not').not.toContain('typo.img');
});

test('a member cannot fill the events of others with reports', async () => {
  const reports = Array.from({ length: REPORTS_PER_MINUTE_MAX + 1 }, (_, index) => `card ${String(index)} broke`);
  for (const text of reports) await robonetOk(lan.host('laptop'), ['invite', 'failed', text]);
  const countAt = async (host: string): Promise<number> =>
    (await textsAt(host, 'CARD_FAILED')).filter((text) => text.endsWith(' broke')).length;
  expect(await countAt('laptop')).toBe(reports.length);
  // The four before them count as well, for as long as their minute lasts.
  expect(await countAt('server')).toBeGreaterThanOrEqual(REPORTS_PER_MINUTE_MAX - 4);
  expect(await countAt('server')).toBeLessThanOrEqual(REPORTS_PER_MINUTE_MAX);
});

test('the mesh speaks for a silent card, until its board says without an agent that it is damaged: on its screen, by its light, on the LAN', async () => {
  const laptop = lan.host('laptop');
  const board = lan.host('server');
  for (const host of [board, laptop]) await host.check(['robonet', 'agent', 'stop']);
  // Ten minutes pass in six seconds.
  await laptop.writeFile('/etc/robonet/config.yaml', 'clock_rate: 100\n');
  await laptop.check(['robonet', 'agent', 'start']);
  const isSilent = async (): Promise<boolean> =>
    (await statusOf(laptop)).problems.some(({ code }) => code === 'CARD_SILENT');
  await waitFor('it stands in the status', patiently, isSilent);

  await board.writeFile(
    '/srv/announce',
    readFileSync(join(import.meta.dirname, '../../images/common/start/robonet/announce'), 'utf8'),
  );
  await board.writeFile('/srv/seed', await seedOn(join(folder, 'card')));
  await board.writeFile('/srv/lights/ACT/brightness', '');
  // It ends with its host.
  await board.check([
    'sh',
    '-c',
    'setsid -f perl /srv/announce "its card is damaged" /srv/seed /srv/lights /srv/screen < /dev/null > /dev/null 2>&1',
  ]);
  const { value } = await waitFor('the laptop lists it', patiently, async () =>
    (await robonetOk<{ readonly pending: readonly PendingBoard[] }>(laptop, ['requests'])).pending.at(0),
  );
  expect(value).toMatchObject({
    name: 'attic',
    reason: 'its card is damaged',
    address: board.address,
    mac: board.card.mac,
  });
  await waitFor('its screen shows a message', patiently, async () =>
    (await board.readFile('/srv/screen')).includes('roboNet  attic\nPENDING  its card is damaged'),
  );
  for (const level of ['1', '0'])
    await waitFor(
      'its light flashes',
      { ...patiently, everyMs: 50 },
      async () => (await board.readFile('/srv/lights/ACT/brightness')) === level,
    );
  await waitFor('it is silent no more', patiently, async () => !(await isSilent()));
  expect(await textsAt('laptop', 'CARD_SILENT')).toEqual([
    expect.stringContaining('the card for attic has not been seen; it boots only a 64-bit PC (amd64)'),
  ]);
});
