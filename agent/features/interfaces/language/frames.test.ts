import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { features } from '#agent/features.ts';
import { caveatsOf } from '#agent/features/monitoring/logs/public/period.ts';
import { timelineAnswer } from '#agent/features/monitoring/logs/timeline-answer.ts';
import { errors as objectErrors } from '#agent/features/storage/objects/public/errors.ts';
import { callWords } from '#agent/features/work/workflows/public/plans/graph.ts';
import { pastAnswer } from '#agent/features/deploy/services/answers/past-answer.ts';
import { errors as workflowErrors } from '#agent/features/work/workflows/public/errors.ts';
import { troubleIn } from '#agent/platform/contract/answers.ts';
import { contractOf } from '#agent/runtime/declarations.ts';
import { Fault } from '#core/errors/fault.ts';
import { blindSentences, verdictOf } from '#test/kit/blind-sentences.ts';
import { namedLexicon, namesApi, NOW, readOnNamedMesh } from '#test/kit/sentence-mesh.ts';
import { corpus, corpusLexicon } from '#test/kit/sentences.ts';
import { parseCommandLine } from './do-command-line.ts';
import { readFailures } from './failures.ts';
import { Lexicon } from './lexicon.ts';
import { faultOf, interpret } from './planner.ts';
import { readSentence } from './read-sentence.ts';
import { changesSomething, planId } from './reading.ts';
import { answerFor, callByName } from './stage.ts';
import { rangeOf } from './time-range.ts';

const rows = readFileSync(join(import.meta.dirname, '../../../../test/vectors/sentences/frames.txt'), 'utf8')
  .split('\n')
  .filter((line) => /^[^#].* => /.test(line))
  .map((line) => line.split(' => '));
const methods = Object.assign({}, ...(await Promise.all(features.map(contractOf))).map(({ api }) => api));
const single = rows
  .filter(([sentence, meaning]) => !sentence.includes(' | ') && !/^(none|query|act|forge.ask)/.test(meaning))
  .map(([sentence]) => sentence);
const readings = new Map();
const isQuick = process.env.ROBONET_SKIP_LONG_TESTS === '1';
/** A refusal costs several parses, so a quick run gives each sentence one variant, in turn. */
const sampled = (variants, turn) => (isQuick ? [variants[turn % variants.length]] : variants);

test('sentences reach their methods with valid input', async () => {
  const wrong = [];
  for (const [said, meaning] of rows) {
    const reading = await readOnNamedMesh(...said.split(' | ').reverse());
    readings.set(said, reading);
    const [step] = reading.graph ?? [];
    const kind = step === undefined ? 'none' : (step.method ?? (changesSomething(reading) ? 'act' : 'query'));
    const text = step === undefined ? faultOf(reading).message : JSON.stringify(reading.graph);
    const [expected, ...words] = meaning.split(' ');
    const { command } = reading.intent ?? {};
    if (command !== undefined) await parseCommandLine(features, command);
    const isValid = command !== undefined || (methods[step?.method]?.input.safeParse(step.input).success ?? true);
    if (kind !== expected || !isValid || !words.every((word) => text.includes(word)))
      wrong.push(`${said} => ${kind} ${text}`);
  }
  expect(wrong).toEqual([]);
});

test('an order that is restated shows the sentence that will run, and has no plan if the state cannot be read', async () => {
  expect((await readOnNamedMesh('add another web replica')).sentence).toBe('scale web to 3 replicas');
  const api = {
    ...namesApi,
    call: (method) =>
      method === 'backups.list' ? Promise.reject(new Fault('RN-CLI-001', 'no answer')) : namesApi.call(method),
  };
  expect(await interpret('take a backup', { lexicon: namedLexicon, now: NOW }, features, api)).toMatchObject({
    message: expect.stringContaining('cannot be read now'),
  });
});

test('on a mesh without Pis, "pi" means a node', async () => {
  const mesh = { lexicon: new Lexicon({ names: ['attic', 'shed'], skills: [] }), now: NOW };
  expect((await interpret('reboot every pi except attic', mesh, features, namesApi)).sentence).toBe(
    'reboot every node except attic',
  );
  expect((await interpret('which pi is hot', mesh, features, namesApi)).sentence).toBe('which node is hot');
  expect((await interpret('how hot is the attic pi', mesh, features, namesApi)).graph[0].on).toEqual(['attic']);
});

test('a name that may be two things is asked about, unless its place tells', async () => {
  const services = ['web', 'web2', 'web-2', 'nas'].map((name) => ({ name, spec: { replicas: 1 } }));
  const own = { 'services.list': services, 'kv.list': { entries: [{ key: 'garden/pump' }] } };
  const api = { ...namesApi, call: async (method) => own[method] ?? namesApi.call(method) };
  const read = (said) =>
    interpret(said, { lexicon: new Lexicon({ names: ['nas', 'pi2', 'pi-2'], skills: [] }), now: NOW }, features, api);
  expect(faultOf(await read('stop web 2')).message).toMatch(/web2.*web-2/s);
  expect(faultOf(await read('reboot pi 2')).message).toMatch(/pi-2.*pi2/s);
  expect((await read('who changed garden/pump')).kind).not.toBe('graph');
  expect((await read('who changed the file garden/pump')).kind).toBe('graph');
  expect((await read('reboot pi2')).graph[0].on).toEqual(['pi2']);
  for (const name of ['web', 'nas'])
    expect((await read(`is ${name} running on ${name === 'web' ? 'nas' : 'pi2'}`)).graph[0].input).toEqual({ name });
});

test('a plan shows no value that was not given', async () =>
  expect(callWords((await readOnNamedMesh('silence nas alerts for 1 hour')).graph[0])).toBe(
    'alerts silence (node: nas, forMs: 3600000)',
  ));

test('a correction may change only what the answer is about', async () => {
  expect((await readOnNamedMesh('no, I meant the laptop', 'what services run on nas')).sentence).toBe(
    'what services run on laptop',
  );
  expect((await readOnNamedMesh('what about attic?', 'show the alerts on nas')).sentence).toBe(
    'show the alerts on attic',
  );
});

test('no sentence of the blind sets gets a wrong plan', async () => {
  const wrong = [];
  for (const one of [1, 2, 3, 4, 5].flatMap((set) => blindSentences(`typed-${set}`)))
    if (!/^(right|declined)$/.test(verdictOf(one, await readOnNamedMesh(one.sentence)))) wrong.push(one.sentence);
  expect(wrong).toEqual([]);
});

test('an unknown word leaves no plan, and a prohibition or a doubt no change', async () => {
  const wrong = [];
  const asked = new Set();
  for (const [turn, sentence] of single.entries()) {
    const reading = readings.get(sentence) ?? (await readOnNamedMesh(sentence));
    const isOrder = reading.kind === 'graph' && changesSomething(reading);
    if (isQuick && !isOrder && asked.has(reading.intent?.frame)) continue;
    asked.add(reading.intent?.frame);
    // A reason may have any words, so the unknown one goes into each clause.
    const clauses = sentence.split(/(?=, | because | for maintenance)/);
    const variants = [
      clauses.map((clause) => clause.replace(/^(, )?/, '$1xyzzy ')),
      clauses.map((clause) => `${clause} xyzzy`),
    ];
    for (const said of sampled(variants, turn).map((parts) => parts.join(' '))) {
      const { kind, graph } = await readOnNamedMesh(said);
      const isSearchedFor = sentence.startsWith('is there an app for') && graph?.[0].input.query.includes('xyzzy');
      if (kind === 'graph' && !isSearchedFor) wrong.push(said);
    }
    if (!isOrder) continue;
    for (const said of sampled(["don't #", 'never #', 'should we #', 'maybe #', '#, or not'], turn).map((form) =>
      form.replace('#', sentence),
    ))
      if ((await readOnNamedMesh(said)).intent?.isReadOnly === false) wrong.push(said);
  }
  expect(wrong).toEqual([]);
});

test('any sequence of known words gives a refusal, or a change only if it has a verb of change', async () => {
  const words = [...new Set(single.flatMap((sentence) => sentence.split(' ')))];
  const property = fc.asyncProperty(fc.array(fc.constantFrom(...words), { maxLength: 6 }), async (said) => {
    const reading = await readOnNamedMesh(`did ${said.join(' ')}`);
    expect(reading.kind === 'graph' && changesSomething(reading)).toBe(false);
  });
  await fc.assert(property, { seed: 1, numRuns: isQuick ? 40 : 200 });
});

test('frames change no plan of the machine queries on a mesh without names', async () => {
  const api = {
    stream: () => [],
    call: () =>
      Promise.resolve(
        Object.assign([], {
          workflows: [],
          runs: [],
          pools: [],
          objects: [],
          folders: [],
          entries: [],
          nodes: [],
          alerts: [],
          silences: [],
          rules: [],
          strikers: [],
        }),
      ),
  };
  const changed = [];
  for (const { sentence } of corpus.filter(({ meaning }) => meaning.includes('|'))) {
    const reading = await interpret(sentence, { lexicon: corpusLexicon, now: NOW }, features, api);
    if (reading.kind !== 'graph' || planId(reading) !== planId(readSentence(sentence, corpusLexicon)))
      changed.push(sentence);
  }
  expect(changed).toEqual([]);
});

test.each([
  ['is web ok', 'no, wiki', 'is wiki ok'],
  ['is web ok', 'and yesterday?', 'is web ok yesterday'],
  ['what happened last night', 'I meant yesterday', 'what happened yesterday'],
  ['how hot was nas last night', 'what about the laptop?', 'how hot was laptop last night'],
])('after "%s", "%s" replaces the value of its slot', async (previous, said, read) =>
  expect((await readOnNamedMesh(said, previous)).sentence).toBe(read),
);

describe('an answer', () => {
  const mesh = { status: { self: { name: 'nas' } }, lexicon: namedLexicon, now: NOW };
  const answerTo = async (sentence, outputs) => {
    const { graph, intent } = await readOnNamedMesh(sentence);
    const call = async (method) => {
      if (outputs[method] instanceof Fault) throw outputs[method];
      const none = { 'volumes.list': [], 'services.definitions': [], 'backups.list': [], 'backups.apps': [] };
      return { 'status.checked': { problems: [] }, ...none, ...outputs }[method];
    };
    const api = {
      call,
      stream: (_, { name, isPrefix }) =>
        outputs.versions.filter((one) => (isPrefix ? one.name.startsWith(name) : one.name === name)),
    };
    return (await answerFor(intent, await callByName(api, graph[0], intent), mesh, api)).text;
  };

  test.each(['did anything fail', 'has nas been ok', 'has nas been hot', 'have any services been down', 'was web up'])(
    'to "%s" reads a history',
    async (said) =>
      expect(await readOnNamedMesh(said)).toMatchObject({
        sentence: `${said} in the last 7 days`,
        timeless: expect.anything(),
      }),
  );

  test('says so if its source has no history, or if it ignores a value in the question', async () => {
    const outputs = {
      'sentinel.explain': { name: 'nas', stage: 'normal', notices: [] },
      'objects.retention': { keepMs: 1_000, folders: [] },
    };
    expect(await answerTo('was nas quarantined', outputs)).toMatch(/^The past is unknown/);
    expect(await answerTo('is nas quarantined', outputs)).toMatch(/^nas behaves/);
    expect(await answerTo('how long are old versions kept in docs', outputs)).toMatch(/^This is not limited to "docs"/);
  });

  const alert = (summary, severity) => ({
    summary,
    severity,
    nodes: [],
    state: 'firing',
    acknowledgedBy: null,
    endedAt: null,
  });
  const backup = {
    host: 'nas',
    path: '/b',
    schedule: { everyMs: 1_000, since: 0, ended: null },
    lastGood: null,
    lastFailure: { at: NOW, cause: 'full', next: 'Check the disk.' },
  };
  const sources = {
    'status.features': ['backups', 'pools', 'workflows'],
    'alerts.list': { alerts: [alert('Disk full', 'warning')] },
    'images.list': [
      { name: 'a', bytes: 1, usedBy: ['web'] },
      { name: 'b', bytes: 1, usedBy: [] },
    ],
    invitations: [{ standing: 'expired', expiresAt: NOW }],
    'workflows.list': {
      workflows: [{ name: 'sync', nextAt: NOW }],
      runs: [{ workflow: 'sync', state: 'failed', startedAt: NOW, endedAt: NOW }],
    },
    schedules: [],
    'backups.list': [backup],
    'pools.status': { pools: [{ name: 'thumbs', jobs: { failed: 1, parked: 1 } }] },
    'logs.search': { lines: [], truncated: false, unreachable: [] },
    'config.get': { nodes: [{ node: 'nas', settings: [{ value: false }] }] },
    status: {
      nodes: [
        { name: 'a', trust: { level: 1 } },
        { name: 'b', trust: { level: 3 } },
      ],
    },
    ask: [],
  };

  test.each([
    ['any critical alerts', /^No critical alerts are firing\. Not listed: 1 other alert/],
    ['any unacknowledged alerts', /^Disk full\.$/],
    ['which images are not used', /^1 unused image: b /],
    ['any open invitations', /^0 open invitations, of 1/],
    ['which workflows are failing', /^Failed recently: sync/],
    ['what is scheduled', /^1 schedule: the workflow sync on/],
    ['are my backups ok', /^The store's backup in .b on nas failed on .*, is overdue and has never succeeded/],
    ['which peer has the most trust', /^Trust levels, highest first: b 3/],
    ['search the logs of nas for timeout', /^It is unknown what happened on nas, where the log is turned off/],
  ])('to "%s" begins with what was asked', async (said, lead) => expect(await answerTo(said, sources)).toMatch(lead));

  test("does not report a service's last change as the time of its last start", async () => {
    const outputs = { 'services.history': [{ action: 'created', author: 'root', at: NOW }] };
    expect(await answerTo('when did mqtt last restart', outputs)).toMatch(
      /^When the program of mqtt last started is unknown/,
    );
    expect(await answerTo('who started mqtt', outputs)).toMatch(/^mqtt was created by root/);
  });

  test('to a negated question lists what is lacking', async () => {
    const on = (name, state) => ({ name, replicas: [{ node: 'nas', state }] });
    const outputs = {
      'services.list': [on('web', 'healthy'), on('mqtt', 'failing'), { name: 'wiki', replicas: [] }],
      'services.history': [],
    };
    expect(await answerTo('which services are not on nas', outputs)).toBe(
      'Mesh services that are not running on nas: mqtt (failing) and wiki.',
    );
    expect(await answerTo('which nodes do not run web', outputs)).toBe(
      'Nodes that are not running web: laptop, pi-attic and pi-kitchen.',
    );
  });

  test('about failures reads each feature', async () => {
    expect(
      (
        await readFailures({ range: rangeOf('today', NOW) }, features, { call: async (method) => sources[method] })
      ).toSorted(),
    ).toEqual([
      'Failed pool jobs, from unknown times: 2 in thumbs.',
      'The backup in /b on nas failed: full.',
      'The workflow sync failed 1 time.',
    ]);
  });

  test('about errors in a log finds them before the last line', () =>
    expect(troubleIn([{ text: 'Error: no disk' }, { text: 'GET /' }], ['trouble'])).toMatch(
      /1 with an error.*no disk/,
    ));

  test('is given for a workflow that never ran', async () => {
    const outputs = { 'workflows.show': new Fault(workflowErrors.workflowNotFound, 'no run') };
    expect(await answerTo('did the backup workflow fail', outputs)).toBe('No run of backup is recorded.');
  });

  test('names who deleted a file, also without its folder', async () => {
    const versions = [{ name: 'docs/old.txt', deleted: true, author: 'ada', storedAt: NOW, size: 0 }];
    for (const name of ['docs/old.txt', 'old.txt'])
      expect(await answerTo(`who deleted ${name}`, { versions })).toMatch(/^docs.old.txt was deleted by ada on Thu/);
  });

  test('tells a nested folder from a missing file', async () => {
    const versions = [
      { name: 'docs/2025/a.txt', deleted: false, author: 'ada', storedAt: NOW, size: 7 },
      { name: 'docs/2025/a.txt', deleted: false, author: 'ada', storedAt: NOW - 2, size: 100 },
      { name: 'docs/2025/b/c.txt', deleted: true, author: 'bo', storedAt: NOW - 1, size: 0 },
      { name: 'docs/2025-old/d.txt', deleted: false, author: 'ada', storedAt: NOW, size: 50 },
    ];
    for (const said of ['how big is docs/2025', 'who deleted docs/2025'])
      expect(await answerTo(said, { versions })).toMatch(
        /^The folder docs.2025 has 1 object of 7 B, and 1 deleted object\..*c.txt was deleted by bo/,
      );
    expect(await answerTo('how big is docs/2024', { versions })).toMatch(/^The store has no version/);
    const removing = (objects) =>
      answerTo('delete docs/2025 from the store', {
        'objects.remove': { removed: false },
        'objects.list': { objects, folders: [] },
      });
    expect(await removing(versions)).toMatch(/^Nothing was deleted: docs.2025 is a folder/);
    expect(await removing([])).toBe('docs/2025 does not exist.');
  });

  test('says where a deleted file or a nested folder is', async () => {
    const versions = [
      { name: 'docs/2025/a.txt', deleted: false, author: 'ada', storedAt: NOW, size: 7, copies: 1 },
      { name: 'docs/old.txt', deleted: true, author: 'bo', storedAt: NOW, size: 0 },
    ];
    const outputs = { versions, 'objects.where': new Fault(objectErrors.storedFileNotFound, 'there is no object') };
    expect(await answerTo('is docs/old.txt still there?', outputs)).toMatch(
      /^docs.old.txt is no longer in the store\..*deleted by bo/,
    );
    expect(await answerTo('where is docs/2025', outputs)).toMatch(
      /^The folder docs.2025 has 1 object.*1 copy – at risk/,
    );
    expect(await answerTo('where is docs/new.txt', outputs)).toMatch(/^The store has no version/);
  });

  const idle = [{ name: 'web', state: 'healthy', spec: { replicas: 0 }, replicas: [] }];
  const replicas = [{ node: 'nas', state: 'healthy', restarts: 5, detail: null }];
  const copies = [{ node: 'b', isOnline: true, ageMs: null, snapshotAt: null }];
  const loss = { node: 'b', since: NOW, maxMs: 9_000 };
  const disks = [{ name: 'nas', state: 'offline', usedBytes: 0, freeBytes: 0 }];
  const store = { objects: 0, bytes: 0, copiesWanted: 3, copiesNow: 1, settled: true, conflicts: 0, nodes: disks };

  test.each([
    ['is web running', 'services.list', idle, /^web is scaled to 0, so it is not running/],
    ['are all services ok', 'services.list', idle, /^web is scaled to 0/],
    ['which apps are running', 'services.list', idle, /web \(scaled to 0\)\. Stopped apps and services: blog/],
    [
      'is web running',
      'services.list',
      [{ ...idle[0], spec: { replicas: 1 }, replicas }],
      /at least 5 restarts.*can fall when an agent restarts/,
    ],
    [
      'list the volumes',
      'volumes.list',
      [{ service: 'wiki', state: 'ready', detail: null, pinned: null, copies, loss }],
      /no copy yet.*wiki lost up to 9 seconds/,
    ],
    ['is my data safe', 'objects.status', store, /New writes are refused.*nas \(offline\)/],
    ['is nas drained', 'drain-view', { name: 'nas', stage: 'cut-short' }, /^nas went offline before it was safe/],
    [
      'is nas quarantined',
      'sentinel.explain',
      { name: 'nas', stage: 'quarantine', finding: null, next: 'release', notices: [] },
      /^nas is quarantined/,
    ],
    [
      'sentinel status',
      'sentinel.status',
      { mode: 'enforce', doubt: null, peers: [{ stage: 'normal', notices: ['nas read files'] }] },
      /no peer\. nas read files/,
    ],
    [
      'run the doctor',
      'doctor',
      { findings: [{ level: 'warning', subject: 'nas', text: 'slow', next: null }] },
      /^1 finding: nas: slow/,
    ],
  ])('to "%s" agrees with the command for %s', async (said, method, output, text) =>
    expect(
      await answerTo(said, { [method]: output, 'services.history': [{ name: 'blog', action: 'stopped' }] }),
    ).toMatch(text),
  );

  test.each([
    ['which apps are not running?', /^Not running: none\./],
    ["which apps aren't healthy", /^Not healthy: none\./],
    ['which apps are running on nas', /^Running: wiki \(healthy\)\./],
    ['which services are down', /^Not running: web \(scaled to 0\)\./],
    ['which volumes have no copy?', /^Without an online copy: wiki.new [^.]*yet\)\)\. Unfiltered/],
    ['are any volumes unreplicated', /^Without an online copy: wiki.new/],
    ['which volumes have a copy', /^With an online copy: wiki.data [^.]*old\)\)\. Unfiltered/],
    ['which volumes are not pinned', /^That condition cannot be checked/],
    ['which apps have no volume', /^That condition cannot be checked/],
    ['which apps are slow', /^That condition cannot be checked/],
    ['which apps are down?', /^Not running: none/],
    ['how many apps are down?', /^Not running: none/],
    ['which apps are not down?', /^Running: wiki/],
    ['which volumes are not in sync?', /^That condition cannot be checked.*no copy yet.*3 s old/],
    ['which apps are unhealthy?', /^Not healthy: none/],
    ['which node holds the wiki volume', /^2 volumes/],
    ['what apps have I got', /^1 app/],
    ['show me all the volumes', /^2 volumes/],
  ])('to "%s" applies any condition, or declines it', async (said, text) => {
    const volume = { service: 'wiki', holder: 'nas', state: 'ready', detail: null, pinned: null, loss: null };
    const outputs = {
      'services.list': [...idle, { name: 'wiki', state: 'healthy', spec: { replicas: 1, containers: {} }, replicas }],
      'services.history': [],
      'volumes.list': [
        { ...volume, name: 'new', copies },
        { ...volume, name: 'data', copies: [{ ...copies[0], ageMs: 3_000 }] },
      ],
    };
    expect(await answerTo(said, outputs)).toMatch(text);
  });

  test.each([
    [[{ backedUpAt: NOW }], /^Apps without a complete backup: none/],
    [[{ backedUpAt: null }], /^Apps without a complete backup: wiki/],
    [[{ backedUpAt: NOW, isPartial: true }], /^Apps without a complete backup: wiki/],
    [[], /^No backup of an app is known/],
  ])('names the apps without a backup: %j', async (backups, text) => {
    const apps = backups.map((one) => ({ name: 'wiki', target: null, drill: null, ...one }));
    expect(await answerTo('which apps have no backup?', { 'backups.apps': apps, 'backups.list': [] })).toMatch(text);
  });

  test('about volumes names a missing data disk', async () => {
    const problems = [{ code: 'DATA_DISK_MISSING', severity: 'critical', text: 'no disk' }];
    const outputs = { 'volumes.list': [], 'status.checked': { problems } };
    expect(await answerTo('are my volumes ok?', outputs)).toContain('Critical: no disk.');
  });

  test('about a service finds an ordered restart, and the crashes before a stop', async () => {
    const change = (action, spec) => ({ action, spec, at: NOW - 1_000, author: 'ada' });
    const crash = {
      at: NOW - 2_000,
      node: 'nas',
      code: 'SERVICE_FAILING',
      level: 'warning',
      text: 'service blog is failing: exited',
    };
    const outputs = {
      ...sources,
      'services.list': [],
      'logs.timeline': { lines: [crash], truncated: false, unreachable: [] },
    };
    const restarted = [change('created', {}), change('updated', { generation: 7 })];
    expect(await answerTo('was web restarted today?', { ...outputs, 'services.history': restarted })).toMatch(
      /^web was restarted by ada/,
    );
    for (const said of ['did blog crash?', 'did blog crash today'])
      expect(await answerTo(said, { ...outputs, 'services.history': [change('stopped', null)] })).toMatch(
        /blog is failing: exited.*blog is not running/,
      );
  });

  test('about a service has the events and problems that name it, from any feature', async () => {
    const moved = {
      at: NOW - 2_000,
      node: 'nas',
      code: 'VOLUME_MOVED',
      level: 'warning',
      text: 'nas takes over the volumes of mqtt from laptop',
    };
    const problems = ['mqtt', 'mqtt-2'].map((name) => ({
      code: 'VOLUME_CHANGES_LOST',
      severity: 'critical',
      text: `service ${name} lost changes`,
    }));
    const timeline = { lines: [moved], truncated: false, unreachable: [] };
    const outputs = {
      ...sources,
      'services.list': [],
      'services.history': [],
      'logs.timeline': timeline,
      'status.checked': { problems },
    };
    expect(await answerTo('did mqtt have any problems today?', outputs)).toMatch(
      /takes over the volumes of mqtt.*Critical: service mqtt lost changes\.$/,
    );
  });

  test('names a blocked schedule', async () => {
    const workflows = [
      { name: 'sync', nextAt: null, triggers: ['every minute'], suspended: 'bob is no longer an operator' },
    ];
    expect(await answerTo('what is scheduled', { ...sources, 'workflows.list': { workflows } })).toMatch(
      /^1 schedule: the workflow sync, which is blocked: bob/,
    );
  });

  test('ranks apps, not processes', async () => {
    const list = Object.entries({ a: 1, b: 2, c: undefined }).map(([name, memoryBytes]) => ({
      name,
      replicas: [{ node: 'nas', memoryBytes }],
    }));
    expect(await answerTo('which app is using the most memory', { 'services.list': list })).toMatch(
      /first: b \(2 B\) and a .* of c is unknown/,
    );
  });

  test('says that an alert is silenced or acknowledged', async () => {
    const alerts = [
      { ...alert('Disk full', 'warning'), silenced: true },
      { ...alert('Hot', 'warning'), acknowledgedBy: 'ada' },
    ];
    expect(await answerTo('are any alerts firing', { 'alerts.list': { alerts } })).toBe(
      'Disk full (silenced). Hot (acknowledged by ada).',
    );
  });

  test('of a change records the person', async () => {
    const { graph, intent } = await readOnNamedMesh('set the log level to debug');
    expect(await callByName({ call: (_, input) => input }, graph[0], intent, () => 'ada')).toMatchObject({ by: 'ada' });
  });

  test('says where the log cannot know', () => {
    const events = (...lines) => ({ lines, truncated: false });
    const old = { at: NOW - 200_000_000, node: 'nas', text: '' };
    const caveats = (words, before, after, nodes) =>
      caveatsOf({ before, within: events(), after }, { range: rangeOf(words, NOW), nodes }, [], NOW).join(' ');
    expect(caveats('yesterday', events(old), events())).toBe('');
    expect(caveats('yesterday', events(), events())).toMatch(/^It is unknown/);
    expect(caveats('yesterday', events(old), events(), ['laptop'])).toMatch(/^It is unknown for laptop/);
    expect(caveats('last 90 days', events(old))).toMatch(/^Only 30 days/);
    expect(caveats('last night', events(old), events({ at: NOW, node: 'nas', code: 'NODE_STARTED' }))).toContain(
      'may have been off',
    );
  });
});

describe('time ranges, on Thursday 5 March at 14:30', () => {
  const local = (at) => (at === undefined ? 'now' : new Date(at).toString().slice(8, 21).replace(' 2026', ''));

  test.each([
    ['last night', '04 18:00', '05 08:00'],
    ['since tuesday', '03 00:00', 'now'],
    ['on thursday', '26 00:00', '27 00:00'],
    ['yesterday afternoon', '04 12:00', '04 18:00'],
    ['over last 6 hours', '05 08:30', 'now'],
    ['this week', '02 00:00', 'now'],
    ['at 3 am', '05 02:30', '05 03:30'],
    ['yesterday at 3 pm', '04 14:30', '04 15:30'],
    ['since 2 days ago', '03 00:00', 'now'],
  ])('%s', (words, from, to) => {
    const range = rangeOf(words, NOW);
    expect([local(range.from), local(range.to)]).toEqual([from, to]);
  });

  test.each(['this evening', 'tomorrow', 'at 25:00', 'last 3 apples', '3', 'in 2 hours'])('"%s" is none', (words) =>
    expect(rangeOf(words, NOW)).toBeUndefined(),
  );

  test('do not change the id of a plan as time passes', async () => {
    const idAt = async (now) =>
      planId(await interpret('what happened in the last hour', { lexicon: namedLexicon, now }, features, namesApi));
    expect(await idAt(NOW)).toBe(await idAt(NOW + 5_000));
  });
});

describe('an outage', () => {
  const event = (seconds, node, subject, state) => ({
    at: NOW + seconds * 1_000,
    node,
    code: `MEMBER_${state.toUpperCase()}`,
    level: state === 'down' ? 'warning' : 'info',
    text: `${subject} is ${state}: why`,
  });
  const sides = ['a', 'b'].flatMap((node) => [
    [node, 'nas'],
    ['nas', node],
  ]);
  const lines = [...sides.map((side) => event(0, ...side, 'down')), ...sides.map((side) => event(120, ...side, 'up'))];
  const ask = (timeline, self, background = {}, isAboutOutages = true) =>
    timelineAnswer(
      { truncated: false, unreachable: [], ...timeline },
      { range: rangeOf('today', NOW), self, isAboutOutages },
      { earlier: [], members: [], problems: [], ...background },
    ).text;

  test('counts if it began before the period', () => {
    const earlier = [event(-86_400, 'a', 'nas', 'down')];
    const members = [{ name: 'nas', isOnline: false }];
    expect(ask({ lines: [event(0, 'a', 'nas', 'up')] }, 'a', { earlier })).toMatch(
      /^nas was offline for .* from Wed 4 Mar at 14:30\.$/,
    );
    expect(ask({ lines: [] }, 'a', { earlier, members })).toMatch(
      /^nas was offline from Wed 4 Mar at 14:30, with no return in this period\.$/,
    );
    expect(ask({ lines: [] }, 'a', { members })).toBe('nas is offline now.');
    expect(ask({ lines: [] }, 'a', { earlier: [...earlier, event(-86_000, 'a', 'nas', 'up')] })).toBe(
      'No outage is recorded today.',
    );
    expect(ask({ lines: [] }, 'a', { earlier })).toBe('No outage is recorded today.');
  });

  test('that nobody saw shows as a start', () => {
    const start = { at: NOW + 110_000, node: 'nas', code: 'NODE_STARTED', level: 'info', text: 'started' };
    expect(ask({ lines: [start] }, 'a')).toMatch(/^The agent started without a recorded outage: nas on/);
    expect(ask({ lines: [...lines, start] }, 'a')).not.toContain('started');
  });

  test('does not precede the start of a new node', () => {
    const at = (seconds, code) => ({ at: NOW + seconds * 1_000, node: 'nas', code, level: 'info', text: '' });
    const installation = [at(0, 'NODE_STARTED'), at(5, 'JOINED')];
    expect(ask({ lines: installation }, 'a')).toBe('No outage is recorded today.');
    expect(ask({ lines: [...installation, at(20, 'NODE_STARTED')] }, 'a')).toMatch(/^The agent started without/);
  });

  test('is no warning for the node that only saw it', () => {
    const flapping = { at: NOW, node: 'a', code: 'MEMBER_UNSTABLE', level: 'warning', text: 'nas is flapping' };
    const about = (node) =>
      timelineAnswer(
        { lines: [flapping], truncated: false, unreachable: [] },
        { nodes: [node], range: rangeOf('today', NOW), self: 'a', isAboutOutages: true },
        { earlier: [], members: [], problems: [] },
      ).text;
    expect(about('a')).toBe('No outage is recorded for a today.');
    expect(about('nas')).toContain('1 warning');
  });

  test('comes after what was asked', () => {
    const about = (focus) =>
      timelineAnswer(
        { lines: [], truncated: false, unreachable: [] },
        { range: rangeOf('today', NOW), self: 'a', focus },
        { earlier: [], members: [], problems: [] },
      ).text;
    expect(about(['changes'])).toMatch(/^No change is recorded today/);
    expect(about(['failures'])).toMatch(/^No failure is recorded today/);
  });

  test('is not the only trouble', () => {
    const failed = ['a', 'b'].map((node) => ({
      at: NOW,
      node,
      code: 'WORKFLOW_FAILED',
      level: 'warning',
      text: 'run 1 failed',
    }));
    const alert = { at: NOW, node: 'a', code: 'ALERT_FIRING', level: 'notice', text: 'disk > 90' };
    const text = ask({ lines: [...failed, alert] }, 'a', { problems: [{ text: 'web is failing', nodes: [] }] }, false);
    expect(text).toMatch(
      /^The log has 2 warnings today: run 1 failed; disk > 90\. There is 1 problem now: web is failing\. No outage of a node/,
    );
  });

  test.each(['a', 'nas'])("is one episode from the majority's view, asked on %s", (self) => {
    expect(ask({ lines }, self)).toMatch(/^nas was offline for 2 ?m\w* from Thu 5 Mar at 14:30\.$/);
  });

  test('is not reported on the word of a node that was cut off itself', () => {
    const brief = [
      event(0, 'a', 'nas', 'down'),
      event(3, 'a', 'nas', 'up'),
      event(4, 'nas', 'b', 'down'),
      event(5, 'nas', 'b', 'up'),
    ];
    expect(ask({ lines: brief }, 'a')).toMatch(/^nas was offline for 3\S* ?s from [^.]*14:30\.$/);
  });

  test('counts for the services that the node had', () => {
    const placed = (seconds, node) => ({
      at: NOW + seconds * 1_000,
      code: 'SERVICE_PLACED',
      text: `service web is placed on ${node} (4a56dea)`,
    });
    const about = (hosts, earlier = [], later = []) =>
      pastAnswer(
        { lines: [...lines, ...later], truncated: false, unreachable: [] },
        { name: 'web', range: rangeOf('today', NOW) },
        { earlier, hosts, self: 'a' },
      ).text;
    expect(about(['nas'])).toMatch(/^web may have been down with its node: nas was offline for 2/);
    expect(about(['a'], [placed(-90_000, 'nas')], [placed(30, 'a')])).toContain('nas was offline');
    expect(about(['a'], [], [placed(30, 'a')])).toContain('nas was offline');
    const changed = (seconds, action) => ({
      at: NOW + seconds * 1_000,
      code: 'SERVICE_CHANGED',
      text: `service web was ${action} by root`,
    });
    expect(about(['a'], [], [changed(30, 'stopped'), changed(60, 'restored')])).toMatch(
      /^web was down from .*stopped by root\. No other/,
    );
    expect(about(['a'], [changed(-90_000, 'stopped')], [changed(60, 'restored')])).toMatch(/^web was down from Wed/);
    expect(about(['a'], [changed(-90_000, 'stopped'), changed(-89_000, 'restored')])).toMatch(/^No problem/);
    expect(about(['a'])).toBe('No problem of web is recorded today.');
    expect(about(['nas'], [placed(-90_000, 'a')], [placed(300, 'nas')])).toBe('No problem of web is recorded today.');
  });

  test('is unknown where records are missing', () => {
    expect(ask({ lines: [], truncated: true, unreachable: ['nas'] }, 'a')).toMatch(/Only the latest.*unknown for nas/);
  });
});
