import { spawnSync } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { expect, onTestFinished, test } from 'vitest';
import { descriptorWriter } from './standard-streams.ts';

function opened(path, flags) {
  const descriptor = openSync(path, flags);
  onTestFinished(() => closeSync(descriptor));
  return descriptor;
}

test('a folder on standard input is an error, and a file is read as usual', () => {
  const script = `import { repairStandardStreams } from ${JSON.stringify(new URL('standard-streams.ts', import.meta.url).href)};
    repairStandardStreams();
    process.stdin.on('error', ({ code }) => console.log(code)).pipe(process.stdout);`;
  const read = (path) =>
    spawnSync(process.execPath, ['--input-type=module', '-e', script], { stdio: [opened(path, 'r')], encoding: 'utf8' })
      .stdout;
  expect(read(import.meta.dirname)).toBe('EISDIR\n');
  expect(read(import.meta.filename)).toBe(readFileSync(import.meta.filename, 'utf8'));
});

test.each([
  ['SIGINT', 'RN-CLI-003'],
  ['SIGCONT', 'end'],
])('a pipe that ends together with %s gives %s', (name, outcome) => {
  const script = `import { failInputOnInterrupt } from ${JSON.stringify(new URL('standard-streams.ts', import.meta.url).href)};
    const ending = new AbortController();
    process.on('SIGINT', () => ending.abort('interrupted'));
    failInputOnInterrupt(ending.signal);
    process.stdin.on('data', () => process.kill(process.pid, '${name}')).on('end', () => console.log('end')).on('error', ({ code }) => console.log(code));`;
  expect(
    spawnSync(process.execPath, ['--input-type=module', '-e', script], { input: 'partial', encoding: 'utf8' }).stdout,
  ).toBe(`${outcome}\n`);
});

test('the writer for a device writes at once, and reports a full one', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'robonet-streams-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const writer = descriptorWriter(opened(join(folder, 'disk'), 'w'));
  for (const text of ['one', '', 'two']) writer.write(text);
  expect(readFileSync(join(folder, 'disk'), 'utf8')).toBe('onetwo');
  await expect(pipeline(['x'], descriptorWriter(opened('/dev/full', 'w')))).rejects.toMatchObject({ code: 'ENOSPC' });
});
