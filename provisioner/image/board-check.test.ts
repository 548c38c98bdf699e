import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { writeTree } from './base.ts';
import { checkBoards } from './board-check.ts';
import { findRecipes } from './recipes.ts';

it('names each missing file, and follows links only inside the image', async () => {
  const root = mkdtempSync(join(tmpdir(), 'boards-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const file = { text: 'x', executable: false };
  const tree = {
    'a.dtb': file,
    'opt/real': file,
    'usr/lib/firmware/a.bin': { link: '/opt/real' },
    'usr/lib/firmware/b.bin': { link: process.execPath },
  };
  await writeTree(new Map(Object.entries(tree)), root);
  const boards = ['a', 'b'].map((name) => ({ name, deviceTree: `${name}.dtb`, wifiFirmware: [`${name}.bin`] }));
  expect(() => checkBoards({ id: 'pi', boards }, { root, fat: root })).toThrow(/boards: b lacks b.dtb, b.bin$/);
});

it('the support table claims exactly the boards that the build checks', () => {
  const project = resolve(import.meta.dirname, '../..');
  const rows = readFileSync(join(project, 'docs/reference/hardware.md'), 'utf8').matchAll(/^\| ([^|]+) \| either \|/gm);
  const checked = findRecipes(join(project, 'images')).flatMap(({ boards }) => boards.map(({ name }) => name));
  expect([...rows].flatMap(([, names]) => names!.split(', ')).sort()).toEqual(checked.sort());
});
