/** What is put behind the start-up files of a tiny system, and the check itself, run here. `npm run test:images` starts the real ones. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, describe, expect, it } from 'vitest';
import { isThere } from '#scripts/toolchain/needs.mjs';
import { writeTree } from './base.ts';
import { layOutDisk } from './disk-layout.ts';
import { imagePartition } from './card/boot-partition.ts';
import { machineOf } from './card/personalise.ts';
import { sha256Of } from './publish.ts';
import { findRecipes } from './recipes.ts';
import { addCheck, addWarning, type Built, CHECK_NAME } from './start-check.ts';
import { sumsOf } from './start-parts.ts';

const IMAGES = resolve(import.meta.dirname, '../../images');
const SYSTEM = {
  'usr/bin/perl': '\0libm.so.6\0',
  'usr/bin/md5sum': '',
  'usr/lib/aarch64-linux-gnu/libm.so.6': '\0libc.so.6\0',
  'usr/lib/aarch64-linux-gnu/libc.so.6': '',
  'usr/lib/firmware/with a blank': 'radio',
  'usr/lib/modules/7/modules.dep': 'fs/fat.ko:\nfs/vfat.ko: fs/fat.ko\n',
  'usr/lib/modules/7/modules.builtin': 'fs/nls_ascii.ko\n',
  'usr/lib/modules/7/fs/fat.ko': '',
  'usr/lib/modules/7/fs/vfat.ko': '',
};
const missing = ['mcopy', 'mkfs.fat', 'sfdisk', 'debugfs'].filter((tool) => !isThere(tool));
const folder = mkdtempSync(join(tmpdir(), 'start-'));
afterAll(() => {
  rmSync(folder, { recursive: true });
});

async function folderWith(files: Readonly<Record<string, string>>): Promise<string> {
  const path = mkdtempSync(join(folder, 'files-'));
  await writeTree(new Map(Object.entries(files).map(([name, text]) => [name, { text, executable: false }])), path);
  return path;
}

async function tiny(id: string, drivers = ['vfat', 'nls_ascii']): Promise<Built> {
  const recipe = { ...findRecipes(IMAGES).find((each) => each.id === id)!, drivers };
  const fat = await folderWith(
    id === 'mini-pc' ? { 'EFI/debian/grub.cfg': 'old' } : { 'config.txt': 'initramfs initrd\n', initrd: 'Debian' },
  );
  await layOutDisk({
    disk: `${fat}.img`,
    root: await folderWith(SYSTEM),
    fat,
    date: recipe.date,
    fatMebibytes: 36,
    roomMebibytes: 8,
  });
  return { recipe, disk: `${fat}.img` };
}

function onCard({ disk }: Built, name: string): Buffer {
  return spawnSync('mtype', ['-i', `${disk}@@4M`, `::/${name}`]).stdout;
}

describe.skipIf(missing.length > 0)(
  `the start of an image${missing.length === 0 ? '' : ` (skipped: no ${missing.join(', ')})`}`,
  () => {
    it("has the check behind Debian's files, with sums, libraries and drivers in their order", async () => {
      const pi = await tiny('raspberry-pi');
      await addCheck(pi);
      expect(onCard(pi, 'initrd').toString('latin1', 0, 8)).toBe('Debian\0\0');
      const archive = gunzipSync(onCard(pi, 'initrd').subarray(8)).toString();
      for (const part of [
        await sumsOf(await folderWith(SYSTEM)),
        'gnu/libc.so.6\0',
        '000-fat.ko\0',
        '001-vfat.ko\0',
        'BOOT=robonet',
      ])
        expect(archive).toContain(part);
      expect(archive).not.toContain('wrong-machine\0');
      await expect(addCheck(await tiny('raspberry-pi', ['genet']))).rejects.toThrow('has no driver genet');
    });

    it('of a PC has words for a Raspberry Pi, is still known as that of a PC, and is the same when it is made again', async () => {
      const pc = await tiny('mini-pc');
      const again = await tiny('mini-pc');
      const pi = await tiny('raspberry-pi');
      for (const image of [pc, again]) {
        await addCheck(image);
        await addWarning(image, pi);
      }
      expect(onCard(pc, 'EFI/debian/grub.cfg').toString()).toContain(CHECK_NAME);
      expect(gunzipSync(onCard(pc, 'initrd').subarray(8)).toString()).toContain('its card is for a PC (amd64)');
      expect(gunzipSync(onCard(pc, CHECK_NAME)).toString()).not.toContain('its card is for a PC');
      expect(machineOf(await imagePartition(pc.disk))).toBe('PC');
      expect(await sha256Of(again.disk)).toBe(await sha256Of(pc.disk));
    });
  },
);

it('the check passes a sound system, and names a file that is altered or gone', async () => {
  const system = await folderWith(SYSTEM);
  writeFileSync(`${system}.sums`, await sumsOf(system));
  const check = (): readonly unknown[] => {
    const { status, stdout } = spawnSync(join(IMAGES, 'common/start/robonet/check'), [system, `${system}.sums`], {
      env: { PATH: '/usr/bin:/bin' },
    });
    return [status, stdout.toString()];
  };
  expect(check()).toEqual([0, '']);
  writeFileSync(join(system, 'usr/lib/firmware/with a blank'), 'rodeo');
  expect(check()).toEqual([1, expect.stringMatching(/^its card is damaged .*: \/usr\/lib\/firmware\/with a blank\n$/)]);
  rmSync(join(system, 'usr/bin/perl'));
  expect(check()).toEqual([1, expect.stringMatching(/: \/usr\/bin\/perl\n$/)]);
});
