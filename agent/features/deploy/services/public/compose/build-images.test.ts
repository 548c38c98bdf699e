import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { stageFacts } from '#test/kit/stage-facts.ts';
import { buildImages, packContext } from './build-images.ts';

function folderWith(files) {
  const folder = mkdtempSync(join(tmpdir(), 'robonet-context-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  stageFacts(folder, { '.env': '', 'a.py': '', 'c++/b.py': '', 'src/.env': '', 'src/c.py': '', ...files });
  return folder;
}

test.each([
  [{ '.dockerignore': '\uFEFF.*\r\n# note\r\nc++/\r\nA.py\r\n' }, 'a.py src src/.env src/c.py'],
  [{ '.dockerignore': '**/.*\n/*/*.py' }, 'a.py c++ src'],
  [{ '.dockerignore': '*\n!*.py' }, 'a.py'],
  [{ '.dockerignore': '*\n!./src/c.py' }, 'src src/c.py'],
  [{ '.dockerignore': '*\n!**/b.py\n!s*/c.py' }, 'c++ c++/b.py src src/c.py'],
  [{ '.dockerignore': 'a.py', 'Dockerfile.dockerignore': '*\n!a.py' }, 'a.py'],
])('%j sends %s', async (files, expected) => {
  const folder = folderWith(files);
  const input = await buffer(packContext(folder, join(folder, 'Dockerfile')));
  const [, ...names] = execFileSync('tar', ['-t'], { input, encoding: 'utf8' }).trim().split(/\/?\n/);
  expect(names.sort().join(' ')).toBe(expected);
});

test('no image gets its name if a later build fails', async () => {
  const context = folderWith({});
  const calls = [];
  const client = {
    call: (method) => calls.push(method),
    async *stream(_method, { dockerfile }, { body }) {
      await buffer(body);
      if (dockerfile === 'bad') throw new Error('the build failed');
      yield { text: '', digest: 'built' };
    },
  };
  const builds = ['good', 'bad'].map((image) => ({ image, context, file: context, options: { dockerfile: image } }));
  await expect(
    buildImages(client, builds, {}, { output: { note: () => undefined, complain: () => undefined } }),
  ).rejects.toThrow('failed');
  expect(calls).toEqual([]);
});
