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
  const { stdout, status } = run(
    String.raw`printf 'a\377'; mkdir out; printf 'x\0y' > out/é; : > '-e mpty'; exit 3`,
    wanted,
  );
  expect(status).toBe(3);
  for (let size = 1; size <= stdout.length; size += 1) {
    const folder = fresh();
    const parts = [];
    const files = new ResultFiles('id', wanted, folder);
    for (let at = 0; at < stdout.length; at += size) parts.push(...files.push(stdout.subarray(at, at + size)));
    expect([parts, files.end().isComplete]).toEqual([[97, 255], true]);
    expect(['out/é', '-e mpty'].map((name) => readFileSync(join(folder, name), 'utf8'))).toEqual(['x\0y', '']);
  }
});

test('names that are not UTF-8 stay apart, and keep their bytes', () => {
  const folder = join(fresh(), '‛41');
  const { stdout } = run(
    String.raw`mkdir out; for name in 'a\376' 'a\377' 'b\nc' '‛FE'; do echo 1 > "out/$(printf "$name")"; done`,
    ['out'],
  );
  new ResultFiles('id', ['out'], folder).push(stdout);
  expect(readdirSync(join(folder, 'out'), 'latin1').sort()).toEqual([
    'a\xfe',
    'a\xff',
    'b\nc',
    Buffer.from('‛FE').toString('latin1'),
  ]);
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

test('a link is sent if it is named, and reported if it is in a folder', () => {
  const folder = fresh();
  const wanted = ['out', 'named'];
  const { stdout, stderr, status } = run(
    'mkdir out; head -c 70000 /dev/zero > out/a; ln -s a out/link; ln -s out/a named',
    wanted,
  );
  new ResultFiles('id', wanted, folder).push(stdout);
  expect([status, String(stderr)]).toEqual([0, 'robonet: ./out/link is not a regular file, and was left out\n']);
  expect([readdirSync(join(folder, 'out')), readFileSync(join(folder, 'named')).length]).toEqual([['a'], 70_000]);
});

test.each([
  ['a hunter2 MARK b', ['output']],
  ['a MARK hunter2', ['files']],
  ['a hun MARK ter2', []],
])('masking %s reports %s, in chunks of any size', async (all, expected) => {
  for (let size = 1; size <= all.length; size += 1) {
    const places = [];
    await text(
      Readable.from(all.match(new RegExp(`.{1,${size}}`, 'g'))).pipe(
        secretMask(['hunter2'], (where) => places.push(where), 'MARK'),
      ),
    );
    expect(places).toEqual(expected);
  }
});

test('a secret is masked across chunks', async () => {
  expect(await text(Readable.from(['a hun', 'ter2 hun']).pipe(secretMask(['hunter2'])))).toBe('a ******* hun');
});

const PROFILE = '[storage]\ntype = webdav\n  pass = x8Kd93mQ\nid\n';

test.each([
  ['whole', [PROFILE], `<${PROFILE}>`, `<${'*'.repeat(PROFILE.length)}>`],
  ['after word splitting', ['ab\n  cd\n'], '<ab cd>', '<*****>'],
  ['by line', [PROFILE], 'bad line: pass = x8Kd93mQ\r\n', 'bad line: ***************\r\n'],
  ['in JSON', ['a"b\\c'], '{"p":"a\\"b\\\\c"}', '{"p":"*******"}'],
  ['in a URL', ['p@ss wörd'], '//u:p%40ss%20w%C3%B6rd@db', `//u:${'*'.repeat(18)}@db`],
  ['in padded base64', ['hunter22'], '<aHVudGVyMjI=>', '<************>'],
  ['piped from echo to base64', ['hunter2'], 'aHVudGVyMgo=\n', '************\n'],
  ['as a field', ['{"token":"hunter22"}'], 'with hunter22', 'with ********'],
  ['that begins with another', ['hunter2', 'hunter2-admin'], 'hunter2-admin hunter2', '************* *******'],
  ['that looks like a setting', ['kim=letmein'], 'kim=letmein', '***********'],
  ['from a list of logins', ['kim:letmein\nlou:sesame'], 'lou:sesame', '**********'],
])('a secret is masked %s, in chunks of any size', async (_, secrets, written, shown) => {
  for (let size = 1; size <= written.length; size += 1)
    expect(await text(Readable.from(written.match(new RegExp(`.{1,${size}}`, 'gs'))).pipe(secretMask(secrets)))).toBe(
      shown,
    );
});

test('lines that a secret shares with unrelated files stay', async () => {
  const certificate = (body) => `-----BEGIN CERTIFICATE-----\n${body}\n-----END CERTIFICATE-----\n`;
  const written = `${certificate('b3RoZXI=')}[storage]\ntype = webdav\n`;
  expect(await text(Readable.from([written]).pipe(secretMask([PROFILE, certificate('c2VjcmV0')])))).toBe(written);
});
