import { mkdirSync, mkdtempSync, readFileSync, rmSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { readSeed, type Seed } from '#provisioner/seed/seed.ts';
import { seedText } from '#provisioner/seed/seed-text.ts';
import { isThere } from '#scripts/toolchain/needs.mjs';
import { PODMAN_PACKAGES } from '#core/node/install-podman.ts';
import { assemble, expectAgentFor } from './assemble.ts';
import { baseKey, writeTree } from './base.ts';
import { copyToFat, layOutDisk } from './disk-layout.ts';
import { openImage } from './open-image.ts';
import { fatOf, partitionsOf, rootOf } from './partitions.ts';
import { imagePartition } from './card/boot-partition.ts';
import { personalise, planCard } from './card/personalise.ts';
import { publish, sha256Of } from './publish.ts';
import { findRecipes, type Recipe } from './recipes.ts';
import { useTool } from './tools.ts';

const missing = ['mcopy', 'mkfs.fat', 'sfdisk', 'bmaptool', 'xz', 'debugfs'].filter((tool) => !isThere(tool));
const recipes = findRecipes(resolve(import.meta.dirname, '../../images'));
const pi = recipes.find(({ id }) => id === 'raspberry-pi')!;
const signal = new AbortController().signal;
let folder = '';
let readAt = Date.now() / 1_000;
const at = (name: string): string => join(folder, name);
/** A file of the root file system inside a disk file. */
const ofRoot = async (disk: string, question: string): Promise<string> =>
  useTool(['debugfs', '-R', question, rootOf(disk, (await partitionsOf(disk)).rootAt)]);
const inFat = async (disk: string, path: string): Promise<string> =>
  useTool(['mtype', '-i', fatOf(disk, (await partitionsOf(disk)).fatAt), `::/${path}`]);

/** A system of three files stands in for Debian: everything behind it is the real thing. */
async function smallDisk(name: string, fat: Readonly<Record<string, string>>): Promise<string> {
  const root = at(`${name}-root`);
  const boot = at(`${name}-fat`);
  for (const path of [join(root, 'etc/systemd/system'), join(root, 'boot/firmware'), boot])
    mkdirSync(path, { recursive: true });
  writeFileSync(join(root, 'etc/os-release'), 'ID=debian\n');
  readAt += 60;
  // As files of packages are: older than the image, and read at another time in each build.
  utimesSync(join(root, 'etc/os-release'), readAt, 1_700_000_000);
  for (const [file, text] of Object.entries(fat)) writeFileSync(join(boot, file), text);
  await layOutDisk({ disk: at(`${name}.img`), root, fat: boot, date: pi.date, fatMebibytes: 36, roomMebibytes: 8 });
  return at(`${name}.img`);
}

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'image-'));
  if (missing.length > 0) return;
  writeFileSync(at('agent'), '#!/bin/sh\necho agent\n');
  await assemble({
    recipe: pi,
    base: await smallDisk('base', { 'config.txt': 'arm_64bit=1\n' }),
    agent: at('agent'),
    seed: seedText({}),
    output: at('ours.img'),
  });
});
afterAll(() => {
  rmSync(folder, { recursive: true, force: true });
});

const skipped = missing.length === 0 ? '' : ` (skipped: no ${missing.join(', ')})`;

describe.skipIf(missing.length > 0)(`an image${skipped}`, () => {
  it('has the agent, its unit and what starts at boot, owned by root, and a seed to be edited', async () => {
    const disk = at('ours.img');
    expect(await ofRoot(disk, 'cat /usr/local/bin/robonet')).toBe('#!/bin/sh\necho agent\n');
    expect(await ofRoot(disk, 'cat /etc/systemd/system/robonet.service')).toContain(
      'ExecStart=/usr/local/bin/robonet agent',
    );
    expect(await ofRoot(disk, 'stat /usr/lib/robonet/grow')).toMatch(/Mode: {2}0755[\s\S]*User: +0 +Group: +0/);
    const started = await ofRoot(disk, 'ls -p /etc/systemd/system/multi-user.target.wants');
    for (const unit of ['robonet.service', 'robonet-seed.service', 'robonet-screen.path'])
      expect(started).toContain(`/${unit}/`);
    expect(started).not.toContain('ssh.service');
    expect(readSeed(await inFat(disk, 'robonet.yaml'))).toEqual({ kind: 'seed', seed: {} });
    expect(await inFat(disk, 'config.txt')).toBe('arm_64bit=1\n');
    // Where the seed is: not by its label, which people change.
    const { partitiontable } = JSON.parse(await useTool(['sfdisk', '--json', disk])) as {
      readonly partitiontable: { readonly id: string };
    };
    expect(await ofRoot(disk, 'cat /etc/fstab')).toMatch(
      new RegExp(`^PARTUUID=${partitiontable.id.slice(2)}-01 +/boot/firmware `, 'm'),
    );
    await useTool([
      'sh',
      '-c',
      'dd if="$1" of="$2" bs=1M skip=40 status=none && e2fsck -fn "$2"',
      'sh',
      disk,
      at('root.ext4'),
    ]);
  });

  it('of a Raspberry Pi says in a PC whose card it is, and its partitions stay where they were, the first as plain FAT32', async () => {
    const [made, base] = ['ours.img', 'base.img'].map((name) => readFileSync(at(name)).subarray(0, 512)) as [
      Buffer,
      Buffer,
    ];
    expect(made.subarray(0, 440).toString('latin1')).toContain(
      'This card is for a Raspberry Pi, and this is a PC.\r\n',
    );
    base[450] = 0x0c;
    base.writeUInt32LE(0x726f626e, 440);
    expect(made.subarray(440)).toEqual(base.subarray(440));
    expect(await inFat(at('ours.img'), 'EFI/BOOT/BOOTX64.EFI')).toMatch(/^MZ/);
  });

  it('is the same to the last byte when it is made again', async () => {
    await assemble({
      recipe: pi,
      base: at('base.img'),
      agent: at('agent'),
      seed: seedText({}),
      output: at('again.img'),
    });
    expect(await sha256Of(at('again.img'))).toBe(await sha256Of(at('ours.img')));
    const base = await smallDisk('other', { 'config.txt': 'arm_64bit=1\n' });
    expect(await sha256Of(base)).toBe(await sha256Of(at('base.img')));
  });

  it('is packed with checksum, block map and a description that fits it', async () => {
    writeFileSync(at('packages'), 'systemd 257\n');
    const published = await publish(pi, at('ours.img'), at('packages'));
    const {
      imager,
      os_list: [entry],
    } = JSON.parse(readFileSync(at('ours.rpi-imager-manifest'), 'utf8'));
    expect(imager.devices).toMatchObject([{ tags: entry.devices }]);
    expect(entry).toMatchObject({
      extract_sha256: await sha256Of(at('ours.img')),
      image_download_size: published.bytes,
      init_format: 'none',
      devices: pi.devices,
    });
    expect(readFileSync(at('ours.img.bmap'), 'utf8')).toContain('<Range');
    await openImage(published.image, at('unpacked.img'), signal);
    expect(await sha256Of(at('unpacked.img'))).toBe(published.diskSha256);
    // One bit on its way, and half of it missing: both are said before anything is written.
    const bytes = readFileSync(published.image);
    bytes[bytes.length >> 1]! ^= 1;
    writeFileSync(published.image, bytes);
    await expect(openImage(published.image, at('x.img'), signal)).rejects.toThrow(/does not match .*\.sha256/);
    rmSync(`${published.image}.sha256`);
    await expect(openImage(published.image, at('x.img'), signal)).rejects.toThrow('cannot be unpacked');
    truncateSync(at('unpacked.img'), 20 * 1024 ** 2);
    await expect(partitionsOf(at('unpacked.img'))).rejects.toThrow('the image is truncated');
  });
});

describe.skipIf(missing.length > 0)(`a card${skipped}`, () => {
  const seed: Seed = {
    name: 'attic',
    mesh: 'home',
    wifi: { country: 'DE', network: 'My "Wi-Fi"', password: '0123456789' },
    ssh_key: [`ssh-ed25519 ${'A'.repeat(68)} me`],
    time_zone: 'Europe/Berlin',
  };
  const noAgent = (): Promise<Readable> => Promise.reject(new Error('our image has one'));
  async function prepare(disk: string, agent = noAgent) {
    const partition = await imagePartition(disk);
    await personalise(partition, await planCard(partition, seed), agent);
  }

  it('with a roboNet image gets the seed as a commented robonet.yaml', async () => {
    await useTool(['cp', at('base.img'), at('card.img')]);
    await copyToFat(
      fatOf(at('card.img'), (await partitionsOf(at('card.img'))).fatAt),
      (mkdirSync(at('seed')), writeFileSync(at('seed/robonet.yaml'), 'old'), at('seed')),
      pi.date,
    );
    await prepare(at('card.img'));
    const text = await inFat(at('card.img'), 'robonet.yaml');
    expect(readSeed(text)).toEqual({ kind: 'seed', seed });
    expect(text).toContain('# Who may log in as root over SSH.');
  });

  it('of Raspberry Pi OS is told by cloud-init to take the agent and the mesh from the card, and nothing twice', async () => {
    const disk = await smallDisk('raspios', {
      'user-data': '#cloud-config\n',
      'meta-data': 'instance_id: rpios-image\n',
      'network-config': '',
    });
    await prepare(disk, async () => Readable.from(['packed']));
    expect(readSeed(await inFat(disk, 'robonet.yaml'))).toEqual({
      kind: 'seed',
      seed: { name: 'attic', mesh: 'home' },
    });
    expect(await inFat(disk, 'robonet.gz')).toBe('packed');
    const user = await inFat(disk, 'user-data');
    expect(user).toMatch(/^#cloud-config\n/);
    expect(parse(user)).toMatchObject({
      hostname: 'attic',
      timezone: 'Europe/Berlin',
      users: [{ name: 'pi', lock_passwd: true }],
    });
    expect(parse(await inFat(disk, 'network-config'))).toMatchObject({
      network: { wifis: { wlan0: { 'access-points': { 'My "Wi-Fi"': { password: '0123456789' } } } } },
    });
    expect(await inFat(disk, 'robonet-setup.sh')).toContain('systemctl enable --now --no-block ssh');
  });

  it('of the 32-bit Raspberry Pi OS is refused; that of the 64-bit one is known for what it is', async () => {
    const files = { 'user-data': '', 'meta-data': '', 'config.txt': '', 'kernel8.img': '' };
    await expect(prepare(await smallDisk('armhf', { ...files, 'kernel7.img': '' }))).rejects.toThrow('a 32-bit system');
    const disk = await smallDisk('arm64', files);
    expect(await planCard(await imagePartition(disk), seed)).toMatchObject({
      needsAgent: true,
      machine: 'Raspberry Pi',
    });
  });

  it('of an image that can be told nothing is refused with what to do', async () => {
    await expect(prepare(await smallDisk('preseed', { 'rpi-preseed.toml': '' }))).rejects.toThrow('rpi-preseed');
    await expect(prepare(await smallDisk('bare', { 'cmdline.txt': '' }))).rejects.toMatchObject({
      code: 'RN-PROV-073',
    });
    writeFileSync(at('text.img'), 'x'.repeat(600));
    await expect(partitionsOf(at('text.img'))).rejects.toThrow('is not a card image');
  });
});

describe('recipes', () => {
  it('take no agent for another processor', async () => {
    const [own, other] = process.arch === 'x64' ? recipes : recipes.toReversed();
    await expectAgentFor(own!, process.execPath);
    await expect(expectAgentFor(other!, process.execPath)).rejects.toThrow(
      `the agent is for ${own!.architecture}, and the image ${other!.id} is for`,
    );
  });

  it('name packages, files and boards; whatever goes into the system changes its key', () => {
    expect(recipes.map(({ id }) => id)).toEqual(['mini-pc', 'raspberry-pi']);
    for (const { packages, files } of recipes)
      expect([packages.includes('openssh-server'), files.has('usr/lib/robonet/grow')]).toEqual([true, true]);
    const changed: Recipe = { ...pi, base: new Map([...pi.base, ['etc/x', { text: 'y', executable: false }]]) };
    expect(
      new Set([
        baseKey(pi, null),
        baseKey(changed, null),
        baseKey({ ...pi, packages: [] }, null),
        baseKey(pi, 'http://mirror'),
      ]).size,
    ).toBe(4);
  });

  it('files can be written out as they lie in the folder', async () => {
    await writeTree(pi.files, at('tree'));
    expect(readFileSync(at('tree/usr/lib/robonet/grow'), 'utf8')).toMatch(/^#!\/bin\/sh/);
  });
});

it('puts the packages that a node would install into every image', () => {
  for (const { packages } of findRecipes(join(import.meta.dirname, '../../images')))
    expect(packages).toEqual(expect.arrayContaining([...PODMAN_PACKAGES, 'rclone', 'rsync']));
});
