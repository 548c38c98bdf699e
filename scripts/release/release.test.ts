import { execFileSync, spawnSync } from 'node:child_process';
import { appendFileSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, expect, test } from 'vitest';
import { maintainerIn } from '#test/kit/release-folder.ts';
import { hostedCatalogue } from './parts.ts';
import { testReport } from './test-report.ts';

const top = mkdtempSync(join(tmpdir(), 'release-'));
afterAll(() => rmSync(top, { recursive: true }));
const { folder, publish } = maintainerIn(top);
const files = {
  [`robonet-linux-${process.arch}.gz`]: gzipSync('#!/bin/sh\necho robonet'),
  [`provision-linux-${process.arch}`]: '#!/bin/sh\n',
};

function install(env = process.env) {
  const prefix = mkdtempSync(join(top, 'my programs'));
  const { status } = spawnSync('sh', [join(folder, 'install.sh'), '--from', folder, '--prefix', prefix], { env });
  return [status, readdirSync(join(prefix, 'bin'))];
}

test('the script installs both programs, and minisign verifies it and the manifest', async () => {
  await publish('1.0.0', { files, keys: ['release', 'former'], url: "http://127.0.0.1:1/it's $(exit 9)/" });
  expect(install()).toEqual([0, ['provision', 'robonet']]);
  for (const file of ['install.sh', 'manifest.json'])
    execFileSync('minisign', ['-V', '-p', 'release.pub', '-m', file], { cwd: folder });
});

test('the script installs on a system without getconf', async () => {
  await publish('1.0.0', { files });
  writeFileSync(join(top, 'getconf'), '#!/bin/sh\nexit 127\n', { mode: 0o755 });
  expect(install({ PATH: `${top}:${process.env.PATH}` })).toEqual([0, ['provision', 'robonet']]);
});

test.each(Object.keys(files))('the script installs nothing if %s is altered', async (file) => {
  await publish('1.0.0', { files });
  appendFileSync(join(folder, file), gzipSync('\n'));
  expect(install()).toEqual([65, []]);
});

test("Imager's catalogue names the image at the release's address", () => {
  const local = JSON.stringify({ imager: {}, os_list: [{ name: 'roboNet', url: 'file:///build/pi.img.xz' }] });
  expect(JSON.parse(hostedCatalogue(local, 'http://nas.lan/robonet/'))).toEqual({
    imager: {},
    os_list: [{ name: 'roboNet', url: 'http://nas.lan/robonet/pi.img.xz' }],
  });
});

test('the test report lists failed, unrun and passed files separately', () => {
  const result = (isPassed) => ({ name: '', key: '', isPassed, at: '2027-01-02T03:04:05.000Z' });
  const report = testReport('1.0.0', 'abc  robonet-linux-x64\n', [
    { name: 'lan: a.test.ts', result: result(true) },
    { name: 'lan: b.test.ts', result: undefined },
    { name: 'images: c.test.ts', result: result(false) },
  ]);
  expect(report).toContain(`abc  robonet-linux-x64

Failed: 1 of 3 files
  images: c.test.ts (2027-01-02)

Not run: 1 of 3 files
  lan: b.test.ts

Passed: 1 of 3 files
  lan: a.test.ts (2027-01-02)
`);
});
