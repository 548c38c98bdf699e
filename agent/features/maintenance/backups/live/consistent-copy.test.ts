import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { copyConsistently } from './consistent-copy.ts';
import { LIVE_FILES } from './port.ts';
import { watchRequest } from './schemas.ts';

vi.mock('#agent/platform/workloads/root-script.ts', () => ({
  runAsRoot: async ({ script, words }) =>
    execFileSync('sh', ['-euc', script, 'sh', ...words], { stdio: 'pipe' }).toString(),
}));

/**
 * Copies a real folder, and returns whether that took a pause. Unless it is paused, the app runs the scripts `early` and
 * `late` before and after each reading, with the number of the copy in `$n`.
 */
async function needsPause({ early = '', late = '' }) {
  const path = mkdtempSync(join(tmpdir(), 'growing-'));
  onTestFinished(() => rmSync(path, { recursive: true }));
  let copies = 0;
  let isPaused = false;
  const sh = (script) => execFileSync('sh', ['-ec', `n=${copies}; sleep 0.02; ${script}`], { cwd: path });
  sh('printf 0000 >film; printf 0000 >other');
  const port = LIVE_FILES.linux({});
  const call = async (_method, request) => {
    const { sources, step, since, copied } = watchRequest.parse(request);
    if (step === 'compare') return { isMatch: await port.hasChunks(path, copied.file, copied.chunks) };
    isPaused ||= step === 'pause';
    const at = Date.now();
    const { fingerprint, changed, states } = await port.scan(path, { ...sources[0], since });
    return { fingerprint, at, changed: [changed], states: [states] };
  };
  const { torn } = await copyConsistently(
    { call },
    { signal: new AbortController().signal, output: {} },
    {
      sources: [{ path, source: { service: 'camera', volume: 'films' } }],
      ignored: [],
      maySnapshot: false,
      async copy() {
        copies += 1;
        if (!isPaused) sh(early);
        const files = new Map(readdirSync(path).map((name) => [name, readFileSync(join(path, name))]));
        if (!isPaused) sh(late);
        return files;
      },
      chunksOf: async (files, _path, file) =>
        files.has(file)
          ? [{ offset: 0, length: files.get(file).length, sha256: hash('sha256', files.get(file)) }]
          : undefined,
    },
  );
  expect(torn).toBeUndefined();
  return isPaused;
}

describe.runIf(process.platform === 'linux')('a backup', () => {
  test.each([
    ['a file that grows', { early: 'echo $n >>film', late: 'echo $n >>film' }],
    ['a second file that begins to grow later', { late: 'echo $n >>film; [ $n = 1 ] || echo $n >>other' }],
    ['a growing file beside one that was rewritten once', { late: 'echo $n >>film; [ $n != 1 ] || echo 1 >other' }],
    ['a recorder that begins a new file', { late: 'if [ $n = 1 ]; then echo $n >>film; else echo $n >>next; fi' }],
  ])('pauses nothing for %s', async (_name, app) => {
    expect(await needsPause(app)).toBe(false);
  });

  test.each([
    ['a file that grows, and is rewritten after it was read', { late: 'echo $n >>film; printf $n 1<>film' }],
    ['a file that grows, and is rewritten before it is read', { early: 'echo $n >>film; printf $n 1<>film' }],
    ['a growing file beside one that is rewritten', { late: 'echo $n >>film; printf $n 1<>other' }],
    ['a file that is emptied and written again', { early: ': >film', late: 'printf 0000 >film' }],
    ['a growing file that names new files', { late: 'echo >part$n; echo $n >>film' }],
  ])('pauses the app for %s', async (_name, app) => {
    expect(await needsPause(app)).toBe(true);
  });
});
