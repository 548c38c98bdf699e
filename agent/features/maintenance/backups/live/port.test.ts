import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { LIVE_FILES } from './port.ts';

vi.mock('#agent/platform/workloads/root-script.ts', () => ({
  runAsRoot: async ({ script, words }) =>
    execFileSync('sh', ['-euc', script, 'sh', ...words], { stdio: 'pipe' }).toString(),
}));

function folder() {
  const path = mkdtempSync(join(tmpdir(), 'live (files+'));
  onTestFinished(() => rmSync(path, { recursive: true }));
  const sh = (script) => execFileSync('sh', ['-ec', `sleep 0.02; ${script}`], { cwd: path });
  sh('mkdir -p cache deep/er; printf 1234 >db; printf 56 >cache/thumb; ln -s db link');
  const scan = (options = {}) => LIVE_FILES.linux({}).scan(path, { excludes: ['cache', '**/*.log'], ...options });
  return { path, sh, scan };
}

test.runIf(process.platform === 'linux')('only a file has a digest', async () => {
  const { path } = folder();
  const digests = ['db', 'cache', 'absent'].map((name) => LIVE_FILES.linux({}).digestOf(join(path, name)));
  expect(await Promise.all(digests)).toEqual([hash('sha256', '1234'), undefined, undefined]);
});

test.runIf(process.platform === 'linux')('compares chunks only with a file that lies in the path', async () => {
  const { path, sh } = folder();
  sh('ln -s ../db deep/out; ln -s .. deep/up');
  const has = (root, file, text = '23') =>
    LIVE_FILES.linux({}).hasChunks(join(path, root), file, [{ offset: 1, length: 2, sha256: hash('sha256', text) }]);
  expect([await has('', 'db'), await has('db', ''), await has('', 'db', '24')]).toEqual([true, true, false]);
  for (const file of ['../db', 'out', 'up/db', 'absent', 'er']) expect(await has('deep', file), file).toBe(false);
});

describe.runIf(process.platform === 'linux')('a scan', () => {
  test.each([
    ['printf 9 1<>db', true],
    ['cp -p db cache/; printf 9 1<>db; touch -r cache/db db', true],
    ['mv db other', true],
    ['rm db', true],
    ['ln -sf deep link', true],
    ['mkdir deep/empty', true],
    ['cat db', false],
    ['echo >cache/new', false],
    ['echo >deep/er/app.log; echo >top.log', false],
  ])('after `%s`, has another fingerprint: %s', async (script, isChanged) => {
    const { sh, scan } = folder();
    const before = await scan({ precedesCopy: true });
    sh(script);
    expect((await scan()).fingerprint !== before.fingerprint).toBe(isChanged);
  });

  test('counts the bytes that are not excluded, and names the changed files', async () => {
    const { sh, scan } = folder();
    sh('rm link');
    const since = Date.now();
    sh('printf 7 >"deep/new\nline"');
    expect(await scan({ since })).toMatchObject({ bytes: 5, isCutOff: false, changed: ['deep/new?line'] });
    expect(await scan({ excludes: ['**'] })).toMatchObject({ bytes: 0 });
  });

  test('fails for a path that is not there', async () => {
    const scan = LIVE_FILES.linux({}).scan(join(folder().path, 'absent'), { excludes: [] });
    await expect(scan).rejects.toThrow('it is not there');
  });
});
