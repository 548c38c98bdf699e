import { expect, test } from 'vitest';
import { features } from '#agent/features.ts';
import { Fault } from '#core/errors/fault.ts';
import { namedLexicon, namesApi, NOW, readOnNamedMesh } from '#test/kit/sentence-mesh.ts';
import { missingFrom } from './answer-type.ts';
import { interpret } from './planner.ts';

test.each([
  ['shut down the attic pi, I have to move it', 'shut down pi-attic'],
  ['I have to move the attic pi, shut it down', 'shut down pi-attic'],
  ["I'm going on holiday so turn off the kitchen pi", 'shut down pi-kitchen'],
  ["restart immich because the photos won't load", 'restart immich'],
  ['stop immich to save some memory', 'stop immich'],
  ['drain nas so I can swap the sd card', 'drain nas'],
  ['would you be a darling and reboot nas', 'reboot nas'],
  ['immich is acting up, give it a restart', 'restart immich'],
  ['turn off immich, the kids should be asleep', 'stop immich'],
  ['make a backup to /mnt/usb before I leave', 'make a backup to /mnt/usb'],
  ['bring immich back up please', 'start immich'],
  ['please show the update history of immich', 'history of immich'],
  ['is mealie available to install please', 'search the catalogue for mealie'],
  ['nas is acting up, give it a reboot', 'reboot nas'],
  ['pls restart immich its stuck', 'restart immich'],
  ["stop immich, I'll start it again later", 'stop immich'],
  ['start immich, my daughter needs it tomorrow', 'start immich'],
  ['shut down nas for now', 'shut down nas'],
  ['immich is slow, do a restart', 'restart immich'],
  ['immich is down, get it running', 'start immich'],
  ["stop immich for now because I'm swapping the router", 'scale immich to 0'],
])('a reason or politeness leaves the order: %s', async (sentence, plain) => {
  expect(await readOnNamedMesh(sentence)).toMatchObject({ kind: 'graph', graph: (await readOnNamedMesh(plain)).graph });
});

test.each([
  'reboot nas, I changed my mind',
  'reboot nas, I am joking',
  'reboot nas, I was told not to',
  'reboot nas, that was the wrong one',
  'stop immich, that would be a disaster',
  'shut down nas, the backup has to finish',
  'stop immich, it must keep running',
  'stop immich, we leave it on',
  'my son said, reboot nas',
  'shut down nas, I have to move it tomorrow',
  'shut down nas, I need that only if it is hot',
  'reboot all nodes, the nas is busy',
  'restart web, mqtt is stuck too',
  'the light in the kitchen is on, turn it off',
  'the nas fan is loud, turn it off',
  'reboot nas as soon as the backup has finished',
  'reboot nas, this evening',
  'reboot nas, just asking',
  'reboot nas, pending approval from my wife',
  'delete the wiki, just the cache',
  'the camera in attic hangs, reboot it',
  'stop web for an hour',
  'stop web, it is slow, and wipe the disk',
])('a clause that may limit or withdraw the order is no reason: %s', async (sentence) => {
  expect((await readOnNamedMesh(sentence)).kind).not.toBe('graph');
});

test.each([
  'no need to update immich',
  'no reboot',
  'no restart immich',
  'no pi-attic',
  'reboot nas, no need to stop web',
])('a "no" that may negate corrects no order: %s', async (sentence) =>
  expect((await readOnNamedMesh(sentence, 'shut down nas')).kind).not.toBe('graph'),
);

test.each(['install Uptime Kuma', "I'd like to try uptime-kuma, can you set it up"])(
  'a name of one word may be typed as two: %s',
  async (sentence) => {
    const call = async (method) =>
      method === 'catalog.search' ? { apps: [{ id: 'uptimekuma' }] } : namesApi.call(method);
    const reading = await interpret(sentence, { lexicon: namedLexicon, now: NOW }, features, { ...namesApi, call });
    expect(reading.intent.command).toEqual(['app', 'install', 'uptimekuma']);
  },
);

test('finds a deleted file by its folder when that folder has no other file', async () => {
  const listing = { objects: [{ name: 'photos/beach.jpg' }], folders: ['photos/'] };
  const api = { ...namesApi, call: async (method) => (method === 'objects.list' ? listing : namesApi.call(method)) };
  const sentence = 'bring back the file I deleted from docs';
  expect(await interpret(sentence, { lexicon: namedLexicon, now: NOW }, features, api)).toMatchObject({
    graph: [{ method: 'objects.restore', input: { name: 'docs/deed.txt' } }],
  });
});

test.each([
  ['stop immich', 'scale immich to 0'],
  ['stop immich on nas', 'scale immich to 0'],
  ['take immich offline until I say so', 'scale immich to 0'],
  ['uninstall immich', 'remove the immich app'],
  ['I never use immich, get rid of it', 'remove the immich app'],
  ['update all my apps', 'update wiki and immich'],
  ['get immich updated', 'update immich'],
  ['hi, I need immich back on', 'start immich'],
  ['let immich update on its own', 'turn on automatic updates for immich'],
  ['attic is never coming back, remove it', 'remove pi-attic from the mesh'],
  ['I need an ad blocker', 'find an app for "ad block"'],
  ['what port did I put immich on', 'what port does immich use'],
  ['check nas for anything suspicious', 'run a security scan on nas and report anomalies'],
  ["the wiki won't load on my phone, is it down?", 'status of wiki'],
  ["I'd like to have mealie installed", 'install mealie'],
  ['I deleted the deed by mistake, get it back', 'restore docs/deed.txt'],
  ['recover the file I deleted from docs', 'restore docs/deed.txt'],
  ['how many days has nas gone without a restart', 'uptime of nas'],
  ["I've been away for a week, what did I miss?", 'what happened in the last week'],
  ["I'm looking for an app to host git repos, is there one?", 'find an app for "git repos"'],
  ['would you mind backing everything up?', 'back up now'],
  ["install nas's pending updates", 'update the packages on nas'],
  ['free space in the file store', 'how full is the store'],
  ['will immich get new versions on its own', 'show the automatic updates of immich'],
  ['initiate a reboot of the nas box right this minute', 'reboot nas'],
  ["move nas's apps elsewhere", 'drain nas'],
  ['allow apps on nas again', 'undrain nas'],
  ['start a security audit', 'run a security scan'],
  ['install security updates on nas', 'update the packages on nas'],
  ['roll back immich by one version', 'roll back immich'],
  ['make immich available again', 'start immich'],
  ['check that my backup really restores', 'test the backup'],
  ['has any node rebooted today', 'uptime of all nodes'],
  ['how close is nas to being full', 'disk space of nas'],
  ['try a test restore', 'test the backup'],
  ['how many days has nas been on', 'uptime of nas'],
])('"%s" is "%s"', async (sentence, plain) => {
  expect(await readOnNamedMesh(sentence)).toMatchObject({ kind: 'graph', graph: (await readOnNamedMesh(plain)).graph });
});

test.each([
  'stop immich on the laptop',
  'remove nas',
  'allow apps on nas?',
  'never start the immich update',
  'have immich restart if it hangs',
  'roll back immich by two versions',
  'install only security updates on nas',
  'can we have immich back',
  'get mealie from the catalog and put it on nas',
  'is the backup encrypted',
  'delete the folder in docs',
  'delete a folder from docs',
  'delete the folder in the folder docs',
  'delete from the folder docs',
  'delete the files in the docs folder',
  'delete docs',
  'remove attic temporarily',
  'remove the wiki volume but keep the data',
  'get immich updated?',
  'is my phone backed up',
  'disk usage of shed',
  'how hot is the landing node',
  'reboot all 3 nodes',
  'delete the tax file from pictures',
  'which plugins are not set up',
  'how do I put immich away',
])('no rewording changes what is meant: %s', async (sentence) => {
  expect((await readOnNamedMesh(sentence)).kind).not.toBe('graph');
});

test('a question that begins with "do" is no order', async () => {
  expect((await readOnNamedMesh('do my apps update')).intent.isReadOnly).toBe(true);
});

test('if the list of services cannot be loaded, the refusal says so instead of calling the name unknown', async () => {
  const call = (method) =>
    method === 'services.list' ? Promise.reject(new Fault('RN-MESH-021', 'late')) : namesApi.call(method);
  const reading = await interpret('is immich up', { lexicon: namedLexicon, now: NOW }, features, { ...namesApi, call });
  expect(reading.message).toMatch(/^the mesh did not list its .*service/);
});

test.each([
  ["what is the wiki's password", undefined],
  ['repaint the attic pi', undefined],
  ['turn up the heating', undefined],
  ['stop the wiki gently', 'app stop'],
])('suggests only a related command: %s', async (sentence, command) => {
  expect((await readOnNamedMesh(sentence)).command).toBe(command);
});

async function answerTo(sentence, output) {
  const api = { call: async () => ({ problems: [] }) };
  return (await (await readOnNamedMesh(sentence)).intent.answer(output, { api, now: NOW })).text;
}

test('answers with the port, and with the time when a node was last seen', async () => {
  const spec = { replicas: 1, containers: { web: { ports: [{ host: 8081, container: 80 }] } } };
  const wiki = { name: 'wiki', state: 'healthy', spec, replicas: [{ node: 'nas' }] };
  expect(await answerTo('what port does the wiki use', [wiki])).toBe('wiki uses port 8081 (port 80 in web) on nas.');
  const call = async (method) => (method === 'services.list' ? [wiki] : namesApi.call(method));
  const read = (sentence) => interpret(sentence, { lexicon: namedLexicon, now: NOW }, features, { ...namesApi, call });
  expect((await read('what is on port 8081')).graph).toMatchObject([{ method: 'services.list' }]);
  expect((await read('what is on port 22')).intent).toBeUndefined();
  expect(await answerTo('which app uses port 8081', [wiki])).toMatch(/^wiki uses port 8081/);
  expect(await answerTo('which app uses port 80', [wiki])).toMatch(/^No app or service declares port 80\./);
  const nodes = [{ name: 'nas', liveness: 'down', lastSeen: NOW }];
  for (const sentence of ['is the nas dead', 'since when is nas offline'])
    expect(await answerTo(sentence, { nodes })).toMatch(/^nas is offline; it was last seen on .*14:30/);
});

test('an answer names the word that it ignores, also for a client that runs the planned sentence', async () => {
  const sentence = 'is immich leaking memory';
  expect(await readOnNamedMesh(sentence)).not.toHaveProperty('sentence');
  expect(await answerTo(sentence, [])).toMatch(/^This answer does not take "leaking" into account/);
});

test('an app is not restored from a backup of another time than the one that was said', async () => {
  const read = (backedUpAt) => {
    const call = async (method) => (method === 'backups.apps' ? [{ name: 'wiki', backedUpAt }] : namesApi.call(method));
    return interpret("restore the wiki from yesterday's backup", { lexicon: namedLexicon, now: NOW }, features, {
      ...namesApi,
      call,
    });
  };
  expect((await read(NOW - 86_400_000)).graph).toMatchObject([{ method: 'backups.restore-app' }]);
  expect((await read(NOW)).message).toContain('not from that time');
});

test.each([
  ['install the recipe manager', ['app', 'install', 'mealie']],
  ['install the password manager', undefined],
])('an app is installed by its description only if its tagline has each word: %s', async (sentence, command) => {
  const apps = [{ id: 'mealie', tagline: 'Manages recipes' }];
  const call = async (method) => (method === 'catalog.search' ? { apps } : namesApi.call(method));
  const reading = await interpret(sentence, { lexicon: namedLexicon, now: NOW }, features, { ...namesApi, call });
  expect(reading.intent?.command).toEqual(command);
});

test('a folder is restored only from a backup that the sentence locates', async () => {
  const { intent } = await readOnNamedMesh('restore docs from the backup in /mnt/usb');
  expect(intent.command).toEqual(['backup', 'restore', '--files', 'docs', '--from', '/mnt/usb']);
  expect((await readOnNamedMesh('restore docs from the backup')).message).toContain('robonet backup restore');
});

test('says whether an app is installed', async () => {
  const wiki = { name: 'wiki', state: 'healthy', spec: { replicas: 0 }, replicas: [] };
  expect(await answerTo('is the wiki installed', [wiki])).toMatch(/^wiki is installed/);
  const apps = [{ id: 'mealie', tagline: 'Recipes' }];
  expect(await answerTo('is mealie installed', { apps })).toMatch(/^No app called mealie is installed.*Recipes/);
});

test('an app without replicas counts as stopped', async () => {
  const wiki = { name: 'wiki', state: 'healthy', spec: { replicas: 0, containers: {} }, replicas: [] };
  const api = { call: async (method) => (method === 'services.history' ? [] : { problems: [] }) };
  const { intent } = await readOnNamedMesh('are any apps stopped');
  expect((await intent.answer([wiki], { api, now: NOW })).text).toMatch(/^1 stopped service: wiki/);
});

test('an answer without the kind of value that was asked for says so', () => {
  expect(missingFrom('wiki is healthy.', 'which port is wiki on')).toBe('The port is unknown.');
  expect(missingFrom('wiki started at 14:30.', 'when did wiki start')).toBe('');
});
