import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { afterAll, expect, test } from 'vitest';
import { ResultFiles, withOutputs } from './result-files.ts';
import { secretMask } from './secret-mask.ts';

const root = mkdtempSync(join(tmpdir(), 'results-'));
const fresh = () => mkdtempSync(join(root, 'x'));
afterAll(() => rmSync(root, { recursive: true }));

function run(script, outputs) {
  const [program, ...words] = withOutputs({ id: 'id', outputs }, ['sh', '-c', script]);
  return spawnSync(program, words, { cwd: fresh() });
}

test('output and files arrive whole in chunks of any size', () => {
  const wanted = ['out/', '-e mpty'];
  const { stdout, status } = run(String.raw`printf 'a\377'; mkdir out; printf 'x\0y' > out/é; : > '-e mpty'; exit 3`, wanted);
  expect(status).toBe(3);
  for (let size = 1; size <= stdout.length; size += 1) {
    const [folder, parts] = [fresh(), []];
    const files = new ResultFiles('id', wanted, folder);
    for (let at = 0; at < stdout.length; at += size) parts.push(...files.push(stdout.subarray(at, at + size)));
    expect([parts, files.end().isComplete]).toEqual([[97, 255], true]);
    expect(['out/é', '-e mpty'].map((name) => readFileSync(join(folder, name), 'utf8'))).toEqual(['x\0y', '']);
  }
});

test('a missing file fails the task', () => {
  const { status, stderr } = run('true', ['a']);
  expect([status, String(stderr)]).toEqual([1, 'robonet: the command did not create a\n']);
});

test('neither an unwanted nor a cut-off file is saved', () => {
  const folder = fresh();
  const files = new ResultFiles('id', ['a'], folder);
  files.push(run('echo hello | tee a ab', ['ab', 'a']).stdout.subarray(0, -3));
  expect([files.end().isComplete, readdirSync(folder)]).toEqual([false, []]);
});

test('a secret is masked across chunks', async () => {
  expect(await text(Readable.from(['a hun', 'ter2 hun']).pipe(secretMask(['hunter2'])))).toBe('a ******* hun');
});
