import { expect, test } from 'vitest';
import { features } from '#agent/features.ts';
import { namedLexicon, namesApi, NOW, readOnNamedMesh } from '#test/kit/sentence-mesh.ts';
import { Lexicon } from './lexicon.ts';
import { faultOf, interpret } from './planner.ts';
import { changesSomething } from './reading.ts';

test.each([
  ['get the apps off nas, I want to check its memory', 'drain nas'],
  ['get all work off nas, we have to replace its fan', 'drain nas'],
  ['nas is hot, get everything off nas, it is slow', 'drain nas'],
  ['I want wiki backed up', 'back up wiki'],
  ['we need the wiki to be backed up', 'back up wiki'],
  ['I want wiki up to date', 'update wiki'],
  ['get immich running, it is down', 'start immich'],
  ['I need everything off nas, I have to swap its power supply', 'drain nas'],
  ['I have to swap the power supply of nas, get everything off it', 'drain nas'],
  ['everything off nas, I need to swap a disk', 'drain nas'],
  ['get nas drained, I need to swap a disk', 'drain nas'],
  ['can we get everything off nas?', 'drain nas'],
  ['get a snapshot of wiki, I need to swap a disk', 'snapshot wiki'],
  ['I need a restart of wiki, it is slow', 'restart wiki'],
])('an order whose words could be a question stays an order beside its reason: %s', async (sentence, plain) => {
  expect(await readOnNamedMesh(sentence)).toMatchObject({ kind: 'graph', graph: (await readOnNamedMesh(plain)).graph });
});

test('an order beside a clause that is no reason is offered as a choice, and not answered', async () => {
  expect(await readOnNamedMesh('get everything off nas, is it ok?')).toMatchObject({
    kind: 'unclear',
    choices: ['get everything off nas'],
  });
});

test.each([
  ['have nas restarted, it is down', 'restart nas'],
  ['nas is down, have it restarted', 'restart nas'],
  ['nas should be restarted, it is down', 'restart nas'],
  ['have nas drained, it is hot', 'drain nas'],
  ['have wiki stopped', 'stop wiki'],
  ['wiki is down, it needs restarting', 'restart wiki'],
  ['get wiki running and show its status', 'get wiki running'],
])('"%s" is not answered as a question, but offers "%s"', async (sentence, choice) => {
  expect(await readOnNamedMesh(sentence)).toMatchObject({ kind: 'unclear', choices: [choice] });
});

test.each([
  ['wiki off', ['stop wiki', 'is wiki running']],
  ['the wiki off, please', ['stop wiki', 'is wiki running']],
  ['I need a second copy of wiki', ['does wiki have a copy', 'back up wiki']],
  ['wiki needs a second copy', ['does wiki have a copy', 'back up wiki']],
  ['add a standby for wiki', ['does wiki have a copy', 'back up wiki']],
  ['I wish wiki was backed up', ['status of wiki']],
  ['I want wiki healthy', ['status of wiki']],
  ['I want nas online', ['status of nas']],
])('the wish "%s" gets a question back, whose choices are understood', async (sentence, choices) => {
  expect(await readOnNamedMesh(sentence)).toMatchObject({ kind: 'unclear', choices });
  for (const choice of choices) expect((await readOnNamedMesh(choice)).kind).toBe('graph');
});

test.each([
  'has nas restarted, it is down',
  'nas restarted, is it ok',
  'has wiki stopped',
  'have wiki stopped?',
  'snapshots of wiki',
  'wiki off?',
  'I want the logs of wiki',
  'I need the temperature of nas',
  'I want to know if wiki is backed up',
])('"%s" stays a question', async (sentence) => {
  const reading = await readOnNamedMesh(sentence);
  expect([reading.kind, changesSomething(reading)]).toEqual(['graph', false]);
});

test.each([
  ['take a snapshot of wiki now', { name: 'volumes.take-snapshot', input: { volume: 'wiki' } }],
  ['snapshot wiki', { name: 'volumes.take-snapshot', input: { volume: 'wiki' } }],
  ['I want a snapshot of wiki', { name: 'volumes.take-snapshot', input: { volume: 'wiki' } }],
  ['fail over mqtt', { name: 'volumes.take-over', input: { node: 'pi-attic' } }],
  ['pi-attic died, start its apps elsewhere', { name: 'volumes.take-over', input: { node: 'pi-attic' } }],
  ['I want nas to be a server', { input: { edits: [{ key: 'class', node: 'nas', text: 'server' }] } }],
  ['take over from pi-attic', { name: 'volumes.take-over', input: { node: 'pi-attic' } }],
  ['pi-attic is dead, take over its apps', { name: 'volumes.take-over', input: { node: 'pi-attic' } }],
  ['go on without pi-attic', { name: 'volumes.take-over', input: { node: 'pi-attic' } }],
  ['make nas an edge node', { name: 'config.change', input: { edits: [{ key: 'class', node: 'nas', text: 'edge' }] } }],
  ['set the class of nas to laptop', { input: { edits: [{ key: 'class', node: 'nas', text: 'laptop' }] } }],
])('"%s" asks for the change of its button', async (sentence, change) => {
  expect((await readOnNamedMesh(sentence)).intent.change).toMatchObject(change);
});

test('"take a snapshot now" takes one of every app with volumes', async () => {
  expect(await readOnNamedMesh('take a snapshot now')).toMatchObject({ sentence: 'take a snapshot of mqtt and wiki' });
});

test.each([
  ['get immich off nas, I need to swap its disk', /no other node is online/],
  ['take over wiki', /wiki is not on a node that is offline/],
])('"%s" is refused with its cause', async (sentence, message) => {
  expect((await readOnNamedMesh(sentence)).message).toMatch(message);
});

test.each([
  ['shut down nas', 'down', 'refused'],
  ['reboot nas', 'down', 'refused'],
  ['shut down nas', 'up', 'graph'],
  ['shut down nas and pi-kitchen', 'up', 'refused'],
  ['shut down all nodes', 'down', 'graph'],
  ['shut down laptop', 'down', 'graph'],
  ['at 3 am reboot nas', 'down', 'graph'],
])('"%s", while one of three voters is %s, is %s as by its button', async (sentence, liveness, kind) => {
  const nodes = namedLexicon.names.map((name) => ({
    name,
    aid: name,
    fingerprint: name,
    self: name === 'laptop',
    voter: name !== 'laptop',
    liveness: name === 'pi-attic' ? liveness : 'up',
    capabilities: null,
    conditions: [],
  }));
  const status = { nodes, self: nodes[0], mesh: { quorum: 2 } };
  const reading = await interpret(sentence, { lexicon: namedLexicon, now: NOW, status }, features, namesApi);
  expect(reading.kind).toBe(kind);
  const advice = kind === 'refused' ? faultOf(reading).next : undefined;
  expect(advice ?? '').toMatch(kind === 'refused' ? /^(Bring pi-attic back first|Select fewer nodes)/ : /^$/);
});

test('a request to fix something is pointed to the problems', async () => {
  expect(faultOf(await readOnNamedMesh('fix the wiki'))).toMatchObject({
    message: 'a sentence must say which change to make',
    next: expect.stringContaining('what is wrong?'),
  });
});

const readWithNodes = (names, sentence) =>
  interpret(sentence, { lexicon: new Lexicon({ names, skills: [] }), now: NOW }, features, namesApi);

test.each([
  'get everything off #, I need to swap its power supply',
  'shut down #',
  'reboot # and b',
  'reboot node #',
  'take a snapshot of wiki, then reboot #',
  'what happens if # fails?',
  'does wiki have a copy on #?',
])('a node called "a" is read like any other node: %s', async (sentence) => {
  const { graph } = await readWithNodes(['attic', 'b'], sentence.replace('#', 'attic'));
  const expected = JSON.parse(JSON.stringify(graph).replaceAll('attic', 'a'));
  expect((await readWithNodes(['a', 'b'], sentence.replace('#', 'a'))).graph).toEqual(expected);
});

test('the alias of a node never means another node that has that name', async () => {
  expect((await readWithNodes(['a', 'node-a'], 'reboot a')).graph[0].on).toEqual(['a']);
});

test('the alias of a node never becomes part of a value', async () => {
  const sentence = 'set the key greeting to plan a';
  expect(JSON.stringify(await readWithNodes(['a', 'b'], sentence))).not.toContain('node-a');
});

test('a possible order with a word that may be a node is offered, and not answered', async () => {
  const reading = await readWithNodes(['a', 'b'], 'get everything off a quickly');
  expect(reading).toMatchObject({ kind: 'unclear', choices: [expect.stringContaining('node-a')] });
});

const answerTo = async (...asked) => (await wholeAnswerTo(...asked)).text;

async function wholeAnswerTo(sentence, output, results) {
  const { intent } = await readOnNamedMesh(sentence);
  const call = async (method) => ({ 'status.checked': { problems: [] }, ...results })[method];
  return intent.answer(output, { api: { call }, now: NOW, members: [], self: 'laptop' });
}

const COPY = { node: 'pi-attic', isOnline: true, snapshotAt: NOW, ageMs: 0 };

test.each([
  [[COPY], [], /^Yes\. .* on nas; copies: pi-attic/],
  [[COPY], ['/srv/films'], /^Only in part\. .*\/srv\/films/],
  [[{ ...COPY, isOnline: false }], [], /^No\. /],
  [[{ ...COPY, isDamaged: true }], [], /^No\. /],
  [[], [], /^No\. .*no other node has a copy/],
])('an app has a copy only if an online node has all of its data (%#)', async (copies, write, expected) => {
  const app = { name: 'wiki', spec: { volumes: { pages: {} }, grant: { write } } };
  const volumes = [{ service: 'wiki', name: 'pages', holder: 'nas', copies }];
  expect(await answerTo('is there a copy of the wiki?', [app], { 'volumes.list': volumes })).toMatch(expected);
});

test.each([
  ['does pi-attic have a copy of wiki?', /^Yes\. /],
  ['does wiki have a copy on laptop?', /^No\. /],
  ['does nas have a copy of wiki?', /^nas has the original\. /],
  ['which apps have no copy?', /^Without a copy: films\. With a copy on another node: wiki\.$/],
])('"%s" is answered for the node or the apps that it names', async (sentence, expected) => {
  const apps = [
    { name: 'wiki', spec: { volumes: { pages: {} } } },
    { name: 'films', spec: { grant: { write: ['/srv/films'] } } },
  ];
  const volumes = [{ service: 'wiki', name: 'pages', holder: 'nas', copies: [COPY] }];
  expect(await answerTo(sentence, apps, { 'volumes.list': volumes })).toMatch(expected);
});

test('an app that moves in a restart is said to stop in a failure, if status says so', async () => {
  const apps = [{ name: 'wiki', replicas: [{ node: 'nas' }] }];
  const results = {
    status: { nodes: [{ name: 'nas', aid: 'nas', fingerprint: 'nas', liveness: 'up' }] },
    'status.difference': {
      consequences: [{ kind: 'app', name: 'wiki', impact: 'moves', text: 'wiki moves from nas to pi-attic' }],
      dependants: [],
    },
    'status.availability': [{ service: 'wiki', survives: ['pi-attic'], text: 'survives others', reason: 'it is busy' }],
  };
  expect(await wholeAnswerTo('what happens if nas fails?', apps, results)).toMatchObject({
    text: 'wiki stops, and no other node takes it over.',
    rows: [{ consequence: 'Stops: wiki stops if nas fails: it is busy.' }],
  });
  expect(await wholeAnswerTo('what happens if I reboot nas?', apps, results)).toMatchObject({
    text: 'wiki continues on another node.',
    rows: [{ consequence: 'Moves: wiki moves from nas to pi-attic.' }],
  });
});

test('the answer about a failure names each app once, and leaves out the errors of other apps', async () => {
  const names = ['mail', 'wiki'];
  const apps = [...names.map((name) => ({ name, replicas: [{ node: 'nas' }] })), { name: 'web', replicas: [] }];
  const consequences = [
    { kind: 'backup', name: 'usb', impact: 'stops', text: 'the backup cannot run' },
    { kind: 'failover', name: 'mail and wiki', impact: 'degrades', text: 'failover is suspended for mail and wiki' },
    ...names.map((name) => ({ kind: 'app', name, impact: 'moves', text: `${name} moves` })),
  ];
  const problem = { code: 'SERVICE_FAILING', severity: 'critical', text: 'service web is failing', nodes: [] };
  const { text, rows } = await wholeAnswerTo('what happens if nas fails?', apps, {
    status: { nodes: [{ name: 'nas', aid: 'nas', fingerprint: 'nas', liveness: 'up' }] },
    'status.checked': { problems: [problem] },
    'status.difference': { consequences, dependants: [] },
    'status.availability': [],
  });
  expect(text).toBe(
    'mail and wiki continue on other nodes. Stops: the backup cannot run. Without nas, more is at risk. nas does not run web.',
  );
  expect(rows).toHaveLength(3);
});
