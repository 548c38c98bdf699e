import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';
import { eventually, startAgents, type TestAgent, type TestAgents } from '#test/kit/agents.ts';
import { panels } from './panels.ts';

let mesh: TestAgents;
let attic: TestAgent;
let shed: TestAgent;
const pipeIn = (text: string | Buffer) =>
  vi.spyOn(process, 'stdin', 'get').mockReturnValue(Readable.from([Buffer.from(text)]) as never);
const documentsOf = ({ out }) =>
  out
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));

function startWorker(agent: TestAgent, ...words: string[]) {
  const interrupt = new AbortController();
  const ended = agent.robonet(['worker', 'start', ...words], interrupt.signal);
  return { ended, stop: () => (interrupt.abort('interrupted'), ended) };
}

beforeAll(async () => {
  mesh = await startAgents(['attic', 'shed']);
  [attic, shed] = mesh.agents as [TestAgent, TestAgent];
}, 60_000);
afterEach(() => vi.restoreAllMocks());
afterAll(() => mesh.stop());

test('a command gets each input as one argument, and results come in input order', async () => {
  const worker = startWorker(
    shed,
    'echo',
    '-j',
    '3',
    '--',
    'sh',
    '-c',
    'test "$1" != bad || { echo sorry >&2; exit 3; }; echo "<$1>"',
    'sh',
  );
  pipeIn('\ufeffa b\r\n\r\n$(id); `id`\r\nbad\r\nlast');
  const { code, out, err } = await attic.robonet(['pool', 'submit', 'echo', '--wait', '--id', 'x']);
  expect([code, out]).toEqual([2, '<a b>\n<$(id); `id`>\n<last>\n']);
  expect(err).toMatch(/'bad' failed on shed\/\d+: exited with code 3: sorry/);
  expect((await attic.robonet(['pool', 'jobs', 'echo', '--state', 'failed'])).out).toMatch(/x-4 +failed/);
  expect((await attic.robonet(['pool', 'retry', 'echo', '--dry-run'])).out).toBe('would retry 1 job\n');
  expect(documentsOf(await attic.robonet(['pool', 'status', 'echo', '--json']))[0].pools).toMatchObject([
    { jobs: { succeeded: 3, failed: 1 } },
  ]);
  expect((await attic.robonet(['pool', 'status', 'ecko'])).err).toContain('did you mean echo?');
  pipeIn('a b\n\nother\n');
  expect(await attic.robonet(['pool', 'submit', 'echo', '--id', 'x'])).toMatchObject({
    code: 65,
    err: expect.stringContaining('job x-3 with other input'),
  });
  pipeIn('a b\nnew\n');
  expect((await attic.robonet(['pool', 'submit', 'echo', '--id', 'x'])).out).toContain(
    'submitted 1 job to pool echo, and skipped 1 duplicate',
  );
  expect((await worker.stop()).code).toBe(0);
});

test('map sends each file, returns the results of successes, and resumes', async () => {
  const folder = join(mesh.folder, 'my photos');
  mkdirSync(folder);
  const items = ['a', 'b', 'bad', 'gone'].map((name) => join(folder, `${name}.txt`));
  for (const [index, text] of ['one', 'two', 'bad'].entries()) writeFileSync(items[index]!, text);
  const script = 'tr a-z A-Z < "$1" > "$2"; ! grep -q bad "$1" && echo "$ROBONET_JOB_ID"';
  const map = () => {
    pipeIn(items.join('\n'));
    return attic.robonet([
      'map',
      '--resume',
      join(folder, 'done'),
      '--transferfile',
      '{}',
      '--return',
      '{.}.out',
      '--',
      'sh',
      '-c',
      script,
      'sh',
      '{}',
      '{.}.out',
    ]);
  };
  expect(await map()).toMatchObject({
    code: 2,
    out: '1\n2\n',
    err: expect.stringContaining('gone.txt cannot be sent'),
  });
  expect([readFileSync(join(folder, 'b.out'), 'utf8'), existsSync(join(folder, 'bad.out'))]).toEqual(['TWO', false]);
  for (const item of items.slice(1)) writeFileSync(item, 'new');
  rmSync(join(folder, 'b.out'));
  expect(await map()).toMatchObject({ code: 0, out: '1\n2\n3\n4\n' });
  expect(['a', 'b', 'bad'].map((name) => readFileSync(join(folder, `${name}.out`), 'utf8'))).toEqual([
    'ONE',
    'NEW',
    'NEW',
  ]);
  writeFileSync(items[0], 'edited');
  expect(await map()).toMatchObject({ code: 0, err: expect.stringContaining('3 of 4 items came from') });
  expect(readFileSync(join(folder, 'a.out'), 'utf8')).toBe('EDITED');
  items.push(join(folder, 'a.text'));
  expect(await map()).toMatchObject({ code: 65, err: expect.stringContaining('would both return') });
});

test('a resumed map repeats only the item that failed', async () => {
  const map = (broken, ...flags) => {
    pipeIn('a\nb\n');
    const options = ['--resume', join(mesh.folder, 'failed.done'), '--env', `BROKEN=${broken}`, ...flags];
    return attic.robonet(['map', ...options, '--', 'sh', '-c', 'test $1 != $BROKEN && echo $1', 'sh']);
  };
  expect(await map('b')).toMatchObject({ code: 2, out: 'a\n' });
  expect(await map('a')).toMatchObject({ code: 65 });
  expect(await map('a', '--keep-results')).toMatchObject({ code: 0, out: 'a\nb\n' });
});

test('map numbers its items, and resumes one whose file changed while it ran', async () => {
  pipeIn('a\nb\n');
  expect(await attic.robonet(['map', '--', 'echo', '{#}', '{1}'])).toMatchObject({ code: 0, out: '1 a\n2 b\n' });
  const source = join(mesh.folder, 'changing.txt');
  writeFileSync(source, 'old');
  const options = ['--resume', `${source}.done`, '--trc', '{.}.{#}', '--', 'cp', '{}', '{.}.{#}'];
  async function* thenChange() {
    yield Buffer.from(`${source}\n`);
    writeFileSync(source, 'newer');
  }
  vi.spyOn(process, 'stdin', 'get').mockReturnValue(thenChange() as never);
  await attic.robonet(['map', ...options]);
  pipeIn(source);
  expect(await attic.robonet(['map', ...options])).toMatchObject({
    code: 0,
    err: expect.not.stringContaining('came from'),
  });
  expect(readFileSync(join(mesh.folder, 'changing.1'), 'utf8')).toBe('newer');
});

test('map resumes with results that are older than its script or variables only if it is told to', async () => {
  const script = join(mesh.folder, 'say.sh');
  const source = join(mesh.folder, "-it's {} $x*\n.txt");
  writeFileSync(source, 'odd');
  const map = async (text: string, variable: string, ...more: string[]) => {
    writeFileSync(script, text);
    pipeIn(source);
    const options = ['-0', '--resume', `${script}.done`, '--file', script, '--env', variable, '--transferfile', '{}'];
    const { out, err } = await attic.robonet(['map', ...options, ...more, '--', 'sh', 'say.sh', '{}']);
    return [out.trim(), err.includes('1 result from before --file or --env changed')];
  };
  expect(await map('cat "$1"', 'A=1')).toEqual(['odd', false]);
  expect(await map('echo new', 'A=1')).toEqual(['', true]);
  expect(await map('cat "$1"', 'A=2')).toEqual(['', true]);
  expect(await map('echo new', 'A=1', '--keep-results')).toEqual(['odd', false]);
  expect(await map('cat "$1"', 'A=1')).toEqual(['odd', false]);
});

test('a large result of map is not stored with its task', async () => {
  const path = join(mesh.folder, 'large');
  pipeIn(path);
  const { code, err } = await attic.robonet([
    'map',
    '--on',
    'shed',
    '--return',
    '{}',
    '--',
    'sh',
    '-c',
    'head -c 1000000 /dev/zero > "$1"',
    'sh',
    '{}',
  ]);
  expect([code, readFileSync(path).length], err).toEqual([0, 1_000_000]);
  for (const agent of mesh.agents) expect((await agent.client.call('tasks', {}))[0].outputBytes).toBeLessThan(70_000);
});

test('deployed workers get approved secrets, which their results do not show', async () => {
  writeFileSync(join(mesh.folder, 'token'), 'quince');
  await attic.robonet(['secret', 'set', 'token', '--on', 'shed', '--file', join(mesh.folder, 'token')]);
  const started = await attic.robonet([
    'worker',
    'start',
    'keyed',
    '--on',
    'shed',
    '--secret',
    'T=token',
    '--yes',
    '--',
    'sh',
    '-c',
    'echo ${#T} $T',
    'sh',
  ]);
  expect(started.code, started.err).toBe(0);
  expect((await attic.robonet(['pool', 'submit', 'keyed', 'x', '--wait'])).out).toBe('6 ******\n');
  const record = () => readFileSync(join(shed.platform('pools').directory, 'worker-grants.json'), 'utf8');
  expect(record()).toContain('keyed');
  await attic.robonet(['worker', 'stop', 'keyed']);
  await eventually(() => expect(record()).not.toContain('keyed'));
});

test('a long-lived worker survives a poison job, which is parked while the jobs beside it succeed', async () => {
  const program = `require('readline').createInterface({ input: process.stdin }).on('line', (line) => {
    const { id, input } = JSON.parse(line);
    if (input.poison) { console.error('out of cheese'); process.exit(9); }
    console.log('debugging');
    setTimeout(() => console.log(JSON.stringify({ id, output: { twice: 2 * input.n } })), 30);
  })`;
  const worker = startWorker(shed, 'twice', '--json-lines', '-j', '4', '--', process.execPath, '-e', program);
  const results = documentsOf(
    await attic.robonet([
      'pool',
      'submit',
      'twice',
      '--id',
      'j',
      '--json-input',
      '{"n":1}',
      '{"poison":true}',
      '{"n":2}',
      '--wait',
      '--json',
    ]),
  );
  expect(results).toMatchObject([
    { output: { twice: 2 } },
    { state: 'parked', failures: { length: 3 } },
    { output: { twice: 4 } },
  ]);
  expect((await attic.robonet(['pool', 'jobs', 'twice', 'j-2'])).out).toContain('exited with code 9: out of cheese');
  await eventually(() =>
    expect(shed.platform('pools').problems()).toContainEqual(expect.objectContaining({ code: 'POOL_PARKED' })),
  );
  // The last attempt has ended the worker, which then starts again.
  await eventually(async () =>
    expect((await attic.robonet(['do', 'pool status'])).out).toContain(
      'Pool twice has 1 worker, 0 unfinished jobs and 1 failed.',
    ),
  );
  const [, workers, stuck] = await panels[0]!.load({ api: attic.client, item: 'twice' });
  expect([workers, stuck]).toMatchObject([
    { rows: { length: 1 } },
    { rows: [{ cells: ['j-2', { text: 'parked' }, expect.anything(), expect.stringContaining('cheese')] }] },
  ]);
  expect((await attic.robonet(['pool', 'cancel', 'twice', 'j-2'])).out).toBe('cancelled 1 job\n');
  expect((await attic.robonet(['pool', 'drain', 'twice', 'shed'])).out).toMatch(/^drained shed\//);
  expect(await worker.ended).toMatchObject({ code: 0, err: expect.stringContaining('ignored a line') });
});

test('mistakes are refused before anything runs', async () => {
  const refusal = async (...words: string[]) => {
    const { code, err } = await attic.robonet(words);
    return `${code} ${err}`;
  };
  expect(await refusal('worker', 'start', 'p', '--', 'no-such-program')).toMatch(
    /^65 .*not a program on this computer/,
  );
  expect(await refusal('worker', 'start', 'p', '--json-lines', '--', 'false')).toMatch(
    /^65 [^]*the program exited with code 1/,
  );
  expect(await refusal('worker', 'start', 'a/b', '--', 'true')).toMatch(/invalid pool/);
  expect(await refusal('map', '--', 'bash', '-ec', 'echo {}')).toMatch(/^65 .*shell text[^]*"\$1"/);
  expect(await refusal('worker', 'start', 'p', '--all', '--', 'fator')).toMatch(
    /^69 .*shed: it has no program 'fator'/,
  );
  expect(await refusal('map', '--timeout', '8d', '--', 'true')).toMatch(
    /^64 robonet: --timeout must be at most 7d\n[^]*Correct --timeout/,
  );
  expect(await refusal('pool', 'cancel', 'p')).toMatch(/^64 .*--all/);
  pipeIn('{"a":1}\n{a:2}\n');
  expect(await refusal('pool', 'submit', 'p', '--json-input')).toMatch(/^65 .*input 2 is not JSON/);
  pipeIn(Buffer.from('cafe\ncafé\n', 'latin1'));
  expect(await refusal('pool', 'submit', 'p')).toMatch(/^65 .*line 2 of the input is not UTF-8/);
  const notes = join(mesh.folder, 'notes.txt');
  writeFileSync(notes, 'my notes\n');
  expect(await refusal('map', '--resume', notes, '--', 'echo')).toMatch(/^65 .*was not written by/);
  expect((await attic.robonet(['pool', 'jobs', 'p'])).out).toBe('');
});

test('a semaphore admits its limit in order, and passes on the exit code', async () => {
  const go = join(mesh.folder, 'go');
  const run = (agent: TestAgent, ...words: string[]) => agent.robonet(['semaphore', 'run', 'gate', ...words]);
  const holder = run(attic, '--', 'sh', '-c', 'until test -e "$0"; do sleep 0.05; done; exit 7', go);
  await eventually(async () => expect((await shed.robonet(['semaphore', 'list'])).out).toMatch(/gate +1 +attic/));
  const next = run(shed, '--json', '--', 'test', '-e', go);
  expect((await run(shed, '--limit', '2', '--', 'true')).err).toContain('in use with a limit of 1');
  expect((await run(shed, '--timeout', '1ms', '--', 'true')).code).toBe(75);
  writeFileSync(go, '');
  expect([(await holder).code, (await next).code]).toEqual([7, 0]);
});

test('a barrier passes all parties or fails all, and can be used again', async () => {
  const arrive = (agent: TestAgent, timeout: string) =>
    agent.robonet(['barrier', 'wait', 'start', '3', '--timeout', timeout, '--json']);
  const patient = arrive(attic, '1m');
  await eventually(async () =>
    expect((await shed.robonet(['barrier', 'list'])).out).toBe('start: 1 of 3 parties have arrived\n'),
  );
  for (const { code, out } of await Promise.all([patient, arrive(shed, '1ms')]))
    expect([code, out]).toEqual([75, expect.stringContaining('2 of 3 parties')]);
  expect(
    (await Promise.all([attic, shed, shed, attic, shed, shed].map((agent) => arrive(agent, '1m')))).map(
      ({ code }) => code,
    ),
  ).toEqual([0, 0, 0, 0, 0, 0]);
});

test('a map with more output than the pools can keep leaves the results of a larger pool', async () => {
  const pools = await attic.platform('pools').use('pools');
  const worker = pools.work('unread', () => 'x'.repeat(36_000), { concurrency: 8 });
  const jobs = Array.from({ length: 80 }, (_, index) => ({ id: String(index) }));
  await Promise.all(jobs.map((job) => pools.run('unread', job)));
  await worker.drain();
  pipeIn('item\n'.repeat(100));
  const { code, out } = await attic.robonet(['map', '--', 'printf', '%36000s\\n']);
  expect([code, out.length]).toEqual([0, 100 * 36_001]);
  const { pools: views } = await attic.client.call('pools.status', { pool: 'unread' });
  expect(views[0].jobs.succeeded).toBe(80);
}, 120_000);
