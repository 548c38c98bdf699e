import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { RAW, silence, sox, speak, withNoise } from '#test/kit/speech.ts';
import { isQuietTime } from './alert-claims.ts';
import { toBytes } from './audio/pcm.ts';
import { decodeWav, encodeWav } from './audio/wav.ts';
import { nodesFor, noEngine } from './engines/routing.ts';
import { decodeEvents, encodeEvent } from './engines/wyoming.ts';

let mesh, laptop, attic;
beforeAll(async () => {
  mesh = await startAgents(['laptop', 'pi-attic']);
  [laptop, attic] = mesh.agents;
});
afterAll(() => mesh.stop());

function fileOf(bytes) {
  const path = join(mesh.folder, 'in.wav');
  writeFileSync(path, bytes);
  return path;
}

async function json(agent, ...words) {
  const { code, out } = await agent.robonet([...words, '--json']);
  return { code, ...JSON.parse(out.split('\n')[0]) };
}

describe('with pocketsphinx', () => {
  test('halting speech in a 44.1 kHz stereo file gets the plan of the typed sentence, and a spoken answer', async () => {
    const samples = speak('attic memory', { voice: 'flite:rms', gapMs: 1_200 });
    const out = join(mesh.folder, 'out.wav');
    const turn = await json(
      laptop,
      'voice',
      'ask',
      fileOf(sox([...RAW, '-', '-t', 'wav', '-r', '44100', '-c', '2', '-'], toBytes(samples))),
      '--out',
      out,
    );
    expect(turn).toMatchObject({
      code: 0,
      transcript: 'attic memory',
      plan: (await json(laptop, 'do', '--plan', 'memory of pi-attic')).id,
    });
    expect(decodeWav(readFileSync(out)).value.length).toBeGreaterThan(16_000);
  });

  test("a short order with a node's short name is understood the first time", async () => {
    const file = fileOf(encodeWav(speak('reboot attic', { voice: 'flite:awb', snr: 70 })));
    const { answer } = await json(laptop, 'voice', 'ask', file, '--user', 'short');
    expect(answer).toMatch(/^Reboot: .*attic.*To confirm/);
  });

  test('a question outside the templates is decoded freely', async () => {
    const file = fileOf(encodeWav(speak('has the update finished', { voice: 'flite:rms' })));
    expect((await json(laptop, 'voice', 'ask', file)).answer).toContain('No release of roboNet is being installed');
  });

  test('unrelated speech is not understood', async () => {
    expect(await json(laptop, 'voice', 'ask', fileOf(encodeWav(speak('what a lovely day'))))).toMatchObject({
      code: 65,
      transcript: '',
    });
  });
});

test('silence, a truncated file and a missing file get clear messages', async () => {
  const errorOf = async (path) => (await laptop.robonet(['voice', 'ask', path])).err;
  expect(await errorOf(fileOf(encodeWav(silence(1_500))))).toContain('holds no speech in its 1.5 seconds');
  expect(await errorOf(fileOf(encodeWav(silence(1_500)).subarray(0, 5_000)))).toContain('it is truncated');
  expect(await errorOf(join(mesh.folder, 'none.wav'))).toContain('cannot be read');
});

test('settings and phrases belong to one user, on every node', async () => {
  await laptop.robonet(['voice', 'settings', '--user', 'Ana', '--pause', '4s', '--rate', '80%']);
  await laptop.robonet(['voice', 'settings', '--user', 'ana', '--pause', '9s', '--dry-run']);
  await laptop.robonet(['voice', 'phrase', 'add', '--user', 'ana', 'bedtime', 'shut down attic']);
  const phrases = [{ phrase: 'bedtime', meaning: 'shut down attic' }];
  await eventually(async () =>
    expect(await json(attic, 'voice', 'settings', '--user', 'ana')).toMatchObject({
      pauseMs: 4_000,
      rate: 80,
      phrases,
    }),
  );
  expect(await json(attic, 'voice', 'settings', '--user', 'ben')).toMatchObject({ pauseMs: 2_000, phrases: [] });
  expect((await laptop.robonet(['voice', 'settings', '--pause', '1h'])).err).toContain('outside 300 ms to 15 s');
  expect((await laptop.robonet(['voice', 'phrase', 'add', 'no', 'status'])).err).toContain('already has a meaning');
  expect((await laptop.robonet(['voice', 'phrase', 'add', 'tea', 'make some tea'])).err).toContain('is not understood');
  expect((await json(laptop, 'voice', 'phrase', 'remove', '--user', 'ana', 'Bedtime')).phrases).toEqual([]);
});

test('an alert is claimed by one node only', async () => {
  await laptop.client.call('alerts.notify', { source: 'test', summary: 'The backup failed.', severity: 'critical' });
  const claimBoth = async () =>
    (await Promise.all(mesh.agents.map(({ client }) => client.call('voice.claim-alert', {})))).filter(
      (claim) => claim !== null,
    );
  const claims = [];
  await eventually(async () => {
    claims.push(...(await claimBoth()));
    expect(claims.map(({ alert }) => alert.summary)).toContain('The backup failed.');
  });
  expect([...claims, ...(await claimBoth())].filter(({ alert }) => alert.rule === 'test')).toHaveLength(1);
});

test('quiet hours may span midnight', () => {
  const isQuietAt = (range) => [21, 22, 3, 7].map((hour) => isQuietTime(range, new Date(2030, 0, 1, hour)));
  expect([isQuietAt('22:00-07:00'), isQuietAt('3:00 - 7:30'), isQuietAt(undefined)]).toEqual([
    [false, true, true, false],
    [false, false, true, true],
    [false, false, false, false],
  ]);
});

test('audio goes only to reachable nodes that may receive it, the most trusted first', () => {
  const node = (name, score, receivesAudio, liveness = 'up') => ({
    name,
    liveness,
    trust: { score, may: [] },
    conditions: [],
    capabilities: { skills: ['speech-recognition'], cpu: { cores: 4 }, storage: { freeBytes: 0 } },
    access: { grants: ['secrets'], rights: { receivesAudio } },
  });
  const members = [
    node('new', 0.9, false),
    node('off', 0.9, true, 'down'),
    node('a', 0.5, true),
    node('b', 0.7, true),
    { ...node('me', 0, false), self: true },
  ];
  expect(nodesFor('speech-recognition', members, []).map(({ name }) => name)).toEqual(['b', 'a']);
  expect(nodesFor('speech-recognition', members, ['speech-recognition'])[0].name).toBe('me');
  expect(noEngine('speech-recognition', members.slice(0, 2)).next).toContain('robonet node allow new secrets,audio');
});

test('Wyoming events survive any split of the stream', async () => {
  const event = fc.record({
    type: fc.string(),
    data: fc.record({ text: fc.string({ unit: 'grapheme' }) }),
    payload: fc.uint8Array(),
  });
  const property = fc.asyncProperty(fc.array(event), fc.nat(), async (events, cut) => {
    const bytes = Buffer.concat(events.map(encodeEvent));
    const at = cut % (bytes.length + 1);
    const decoded = await Array.fromAsync(decodeEvents([bytes.subarray(0, at), bytes.subarray(at)]));
    expect(decoded.map((each) => ({ ...each, payload: new Uint8Array(each.payload) }))).toEqual(events);
  });
  await fc.assert(property, { seed: 1, numRuns: 50 });
});

describe('with a Wyoming server on another node', () => {
  const sound = withNoise(
    [silence(9_000).map((_, at) => (at % 8_000 < 6_000 ? 8_000 * Math.sin(at / 5) : 0))],
    0,
    30,
    'seed',
  );
  const received = [];
  let transcript = '';
  // Sends its data after the header, as the reference implementation does.
  const server = createServer((socket) => void serve(socket));
  async function serve(socket) {
    const send = (type, fields, payload = Buffer.alloc(0)) => {
      const data = Buffer.from(JSON.stringify(fields));
      socket.write(
        Buffer.concat([
          Buffer.from(`${JSON.stringify({ type, data_length: data.length, payload_length: payload.length })}\n`),
          data,
          payload,
        ]),
      );
    };
    for await (const { type, data } of decodeEvents(socket)) {
      received.push({ type, ...data });
      if (type === 'audio-stop') send('transcript', { text: transcript });
      if (type !== 'synthesize') continue;
      send('audio-chunk', { rate: 22_050, width: 2, channels: 1 }, Buffer.alloc(44_100));
      send('audio-stop', {});
    }
  }
  const say = (text, ...options) => {
    transcript = text;
    return json(laptop, 'voice', 'ask', fileOf(encodeWav(sound)), ...options);
  };

  beforeAll(async () => {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    for (const key of ['voice.sttServer', 'voice.ttsServer'])
      expect(
        (await laptop.robonet(['config', 'set', key, `127.0.0.1:${server.address().port}`, '--node', 'pi-attic'])).code,
      ).toBe(0);
    await eventually(() =>
      expect(laptop.node.status().nodes.find(({ self }) => !self).capabilities.skills).toContain('wyoming-tts'),
    );
  });
  afterAll(() => server.close());

  test('it gets audio only once its node is allowed to', async () => {
    expect((await json(laptop, 'voice', 'audit')).recognizers).toEqual(['laptop']);
    await laptop.robonet(['node', 'allow', 'pi-attic', 'audio']);
    await eventually(async () =>
      expect((await json(laptop, 'voice', 'audit')).recognizers).toEqual(['pi-attic', 'laptop']),
    );
    const out = join(mesh.folder, 'out.wav');
    const turn = await say(' How long has pi-attic been up?', '--out', out);
    expect(turn).toMatchObject({
      recognizedBy: 'pi-attic',
      plan: (await json(laptop, 'do', '--plan', 'how long has pi-attic been up?')).id,
    });
    expect(received.slice(0, 2)).toEqual([
      { type: 'transcribe', language: 'en' },
      { type: 'audio-start', rate: 16_000, width: 2, channels: 1 },
    ]);
    expect(decodeWav(readFileSync(out)).value).toHaveLength(16_000);
  });

  test("the next file answers a challenge, and the user's key signs the approval", async () => {
    const asked = attic.client.call('access.allow', { node: 'laptop', grants: ['audio'] });
    await eventually(async () => expect((await say('requests')).answer).toContain('1 request is waiting'));
    const first = await say('approve');
    expect(first.answer).toMatch(/^Approve: .*laptop may receive.* To confirm, say: \w+ \w+\.$/);
    expect(await say('yes')).toMatchObject({ code: 77 });
    const { challenge } = await say('approve');
    expect(await say(challenge.join(', '))).toMatchObject({ code: 0, answer: 'You approved it.' });
    const { request } = await asked;
    await eventually(async () => expect((await attic.client.call('request', { request })).phase).toBe('done'));
    expect((await json(laptop, 'voice', 'audit')).records.map(({ outcome }) => outcome)).toEqual([
      'confirmed',
      'challenge-failed',
    ]);
  });

  test('automatic updates are read back, signed and scheduled', async () => {
    const { answer, challenge, plan } = await say('turn on automatic updates');
    expect(answer).toMatch(/for the nodes.*This will update the packages/);
    expect(plan).toBe((await json(laptop, 'do', '--plan', 'turn on automatic updates')).id);
    expect((await laptop.client.call('autoupdate.list', {})).nodes).toBeNull();
    expect(await say(challenge.join(' '))).toMatchObject({ code: 0 });
    await eventually(async () =>
      expect((await say('are automatic updates on')).answer).toContain("The nodes' packages update automatically"),
    );
  });

  test('a workflow step can be approved', async () => {
    const path = join(mesh.folder, 'release.yaml');
    writeFileSync(path, 'name: release\nsteps:\n  ask: { approval: Ship it? }\n');
    const running = laptop.robonet(['workflow', 'run', path]);
    await eventually(async () =>
      expect((await say('requests')).answer).toBe('1 request is waiting. release: Ship it?'),
    );
    expect((await say((await say('approve')).challenge.join(' '))).answer).toBe('You approved it.');
    expect((await running).code).toBe(0);
  });

  test('if the server stops, pocketsphinx takes over and status says so', async () => {
    server.close();
    expect(await json(laptop, 'voice', 'ask', fileOf(encodeWav(speak('mesh status'))))).toMatchObject({
      transcript: 'mesh status',
      recognizedBy: 'pi-attic',
    });
    expect((await attic.client.call('status', {})).problems.map(({ code }) => code)).toContain('VOICE_SERVER_FAILED');
  });
});
