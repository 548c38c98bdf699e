import { afterAll, afterEach, expect, test } from 'vitest';
import { toBytes } from '#agent/features/interfaces/voice/audio/pcm.ts';
import { tone } from '#agent/features/interfaces/voice/audio/tones.ts';
import { decodeWav } from '#agent/features/interfaces/voice/audio/wav.ts';
import { utterancesOf } from '#agent/features/interfaces/voice/audio/endpointer.ts';
import { recognize } from '#agent/features/interfaces/voice/engines/pocketsphinx.ts';
import { speak } from '#test/kit/speech.ts';
import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { speechTree } from './lab/base-tree.ts';
import { Capture } from './lab/capture.ts';
import { record } from './lab/report.ts';
import { waitFor } from './lab/wait-for.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';
import { ask, furnish, utterance, VoiceTerminal } from './stage/voice.ts';

// The laptop has the admin's key. The kitchen is only a microphone and a speaker. The office and the shed have engines and no sound card.
const NAMES = ['laptop', 'kitchen', 'office', 'shed'];
const base = await speechTree();
const sh = async (script, host = 'laptop') =>
  (await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 120_000 })).trim();
const eventually = (script, host?) =>
  waitFor(script, { withinMs: 90_000, everyMs: 500 }, () => sh(script, host).then(() => true));
const askAt = (host, ...rest) => ask(lan.host(host), ...rest);
const attempts = async () =>
  JSON.parse(await sh('robonet voice audit --json')).records.map(({ user, outcome }) => `${user} ${outcome}`);
const requests = async () => JSON.parse(await sh('robonet requests --json')).approvals;
const rooms = {};
const terminals = [];
const rules = [];

async function allowAudio(name) {
  await sh(`robonet voice audit | grep -w ${name}`, 'kitchen').catch(() => sh(`robonet node allow ${name} audio`));
  await eventually(`robonet voice audit | grep -w ${name}`, 'kitchen');
}

async function raiseAlert(name, severity) {
  rules.push({ name, severity, summary: `Check the ${name}`, when: 'memory > 0', for: '0s', on: ['office'] });
  await lan.host('laptop').writeFile('/srv/alerts.yaml', JSON.stringify({ rules }));
  await sh('robonet alerts apply /srv/alerts.yaml');
}

async function start(host, ...words) {
  const terminal = await VoiceTerminal.start(lan.host(host), words, rooms[host]);
  terminals.push(terminal);
  return terminal;
}

const lan = useLan(
  () => NAMES.map((name) => ({ name, base, programs: { robonet: robonetProgram() } })),
  async () => {
    await sh('rm /usr/bin/{pocketsphinx_batch,espeak-ng,flite}', 'kitchen');
    await found(lan.host('laptop'));
    await adopt(lan.host('laptop'), NAMES.slice(1).map(lan.host));
    await waitForMembers(lan.host('laptop'), NAMES);
    for (const name of ['laptop', 'kitchen']) rooms[name] = await furnish(lan.host(name));
    for (const name of ['office', 'shed']) await sh('robonet voice setup', name);
    await sh('robonet node verify kitchen');
  },
);
afterEach(() => Promise.all(terminals.splice(0).map((terminal) => terminal.stop())));
afterAll(() => Object.values(rooms).forEach((room) => room.close()));

test('VOIC-13 audio stays in the mesh, is not stored, and reaches no node without the trust', async () => {
  await eventually('robonet status --json | grep -o speech-recognition', 'kitchen');
  expect((await askAt('kitchen', 'status')).error.next).toMatch(/robonet node allow (office|shed) audio/);
  await allowAudio('office');
  const captures = [];
  for (const filter of [`host ${lan.host('office').address}`, `not host ${lan.host('office').address}`])
    captures.push(await Capture.start(lan.host('kitchen'), filter));
  const text = 'what have you heard';
  const turn = await askAt('kitchen', text, [], { gapMs: 400 });
  const [toOffice, toOthers] = await Promise.all(captures.map((capture) => capture.stop()));
  expect(turn).toMatchObject({
    recognizedBy: 'office',
    answer: expect.stringContaining('I store no audio and no transcripts. Speech goes only to office.'),
  });

  const audio = Buffer.from(toBytes(utterancesOf(speak(text, { voice: 'flite:rms', gapMs: 400 }), 2_000)[0].samples));
  const excerpt = audio.subarray(8_000, 8_032);
  expect(toOffice.length).toBeGreaterThan(audio.length);
  expect(toOffice.includes(excerpt)).toBe(false);
  expect(toOthers.length).toBeLessThan(audio.length);
  const pattern = excerpt.toString('hex');
  const search = `find /var/lib/robonet /var/log /run /tmp /dev/shm /root -type f -exec perl -0777 -ne 'print "$ARGV\\n" if index($_, pack("H*", "${pattern}")) >= 0' {} +`;
  expect([await sh(search, 'kitchen'), await sh(search, 'office')]).toEqual(['/tmp/in.wav', '']);
});

// Not shown: 19 of 20 wakes and an hour of talk and music. The voice benchmark measures both, on a shorter sample.
test('VOIC-03 only the wake phrase or the key starts a request, and nothing is read while muted', async () => {
  const terminal = await start('laptop', 'listen');
  await terminal.say('reboot the office');
  await delay(2_500);
  await terminal.say('okay robo net, stop listening');
  await terminal.sees('microphone-off');
  expect(terminal.lines.flatMap(({ transcript }) => transcript ?? [])).not.toContain('reboot office');
  await eventually('! pgrep arecord');
  await terminal.sees('silent');
  rooms.laptop.takeUnread();
  const samples = speak('status', { snr: 60 }).subarray(8_000, -8_000);
  await rooms.laptop.say(samples);
  expect(rooms.laptop.takeUnread().length).toBeGreaterThanOrEqual(samples.length);
  await terminal.press();
  await terminal.sees('listening');
  await delay(1_000);
  await terminal.say('mesh status');
  await terminal.sees(/All 4 nodes are fine/);
});

test('VOIC-04 rebooting all nodes needs the challenge, and then the quorum', async () => {
  await allowAudio('office');
  await sh('robonet voice settings --user brief --time-limit 3s');
  const reboot = (options = []) => askAt('kitchen', 'reboot all nodes', options);
  expect((await reboot()).answer).toMatch(/^Reboot: 4 nodes, (\w+(, | and )){3}\w+\. To confirm, say: \w+ \w+\.$/);
  expect(await askAt('kitchen', 'no')).toMatchObject({ code: 77, answer: 'Cancelled. Nothing was changed.' });
  await reboot();
  // The talk can sound like one of the random challenge words. That counts as a stammer, and the words are asked for again.
  await expect
    .poll(() => askAt('kitchen', 'what a lovely day'), { timeout: 60_000 })
    .toMatchObject({ code: 77, challenge: [] });
  const late = await reboot(['--user', 'brief']);
  await delay(3_100);
  await askAt('kitchen', late.challenge.join(' '), ['--user', 'brief']);
  expect(await requests()).toEqual([]);
  expect(await attempts()).toEqual(['brief timed-out', 'root challenge-failed', 'root cancelled']);

  expect((await askAt('kitchen', (await reboot()).challenge.join(' '))).answer).toMatch(/approvals that it needs/);
  const [request] = await requests();
  expect(request).toMatchObject({ operation: 'reboot', phase: 'open', outcomes: [] });
  await sh(`robonet deny ${request.id}`);
});

test('VOIC-14 a guest cannot change anything, a recorded confirmation fails, and both are in the audit', async () => {
  expect(await askAt('laptop', 'mesh status', ['--guest'])).toMatchObject({ code: 0 });
  expect(await askAt('laptop', 'reboot office', ['--guest'])).toMatchObject({ code: 77, challenge: [] });
  const recorded = (await askAt('laptop', 'reboot office')).challenge.join(' ');
  await askAt('laptop', 'cancel');
  await askAt('laptop', 'reboot office');
  expect(await askAt('laptop', recorded)).toMatchObject({ code: 77, transcript: recorded });
  expect((await attempts()).slice(0, 3)).toEqual(['root challenge-failed', 'root cancelled', 'guest guest-refused']);
  expect(await requests()).toEqual([]);
});

test('VOIC-05 doubtful speech gets one question, and unclear speech changes nothing', async () => {
  const before = await sh('robonet voice settings --user eve --strictness strict --json');
  const noisy = (snr) => askAt('laptop', 'speak faster', ['--user', 'eve'], { snr, voice: 'flite:slt' });
  const turns = [await noisy(8), await noisy(6), await noisy(4)];
  expect(turns.map(({ kind }) => kind)).toContain('question');
  for (const { choices } of turns) expect(choices.length).toBeLessThanOrEqual(3);
  expect(await sh('robonet voice settings --user eve --json')).toBe(before);
  expect(await askAt('laptop', 'reboot')).toMatchObject({ answer: 'Which node should I reboot?' });
  await askAt('laptop', 'cancel');
});

// Not shown: a real loudspeaker and room. The echo is the played sound at 15 %, without reverberation, and ends 200 ms into the command at the latest.
test('VOIC-07 speech is interrupted by "slower", "repeat" and "stop", but not by its own echo', async () => {
  const speech = Object.fromEntries(['speak slower', 'repeat', 'stop'].map((words) => [words, utterance(words)]));
  const terminal = await start('laptop', 'listen', '--user', 'ana');
  await delay(500);
  await terminal.say('okay robo net, what can I say');
  await terminal.sees(/You can always say repeat, slower, stop/);
  await terminal.sees('speaking');
  await terminal.sees('silent');
  await delay(500);
  expect(terminal.lines.flatMap(({ transcript }) => transcript ?? [])).toEqual(['what can i say']);
  await terminal.say(speech.repeat);
  for (const [answer, words] of [
    [/^Say status/, 'speak slower'],
    [/^I now speak at 80 percent\. Say status/, 'repeat'],
    [/^Say status/, 'stop'],
  ]) {
    const interrupted = rooms.laptop.interrupt(speech[words]);
    await terminal.sees(answer);
    await terminal.sees('speaking');
    const startedAt = await interrupted;
    const { at } = await terminal.sees('silent');
    record({
      useCase: 'VOIC-07',
      what: `start of "${words}" to silence`,
      measuredMs: Math.round(at - startedAt),
      promisedMs: 500,
    });
  }
  await expect
    .poll(() => terminal.lines.findLast((line) => 'transcript' in line), { timeout: 30_000 })
    .toMatchObject({ transcript: 'stop', answer: null });
  await eventually('robonet voice settings --user ana | grep "80 %"; robonet voice settings | grep "100 %"', 'kitchen');
});

// Not shown: units, and forty real nodes; a unit test covers their summary. The transcriber chooses among 4 names and 60 numbers.
test('VOIC-10 a transcriber recovers names and numbers from the spoken answer', async () => {
  const { answer } = await askAt('laptop', 'reboot kitchen', ['--out', '/tmp/out.wav']);
  await askAt('laptop', 'cancel');
  const lists = {
    number: Array.from({ length: 60 }, (_, index) => String(index)),
    node: NAMES,
    word: answer.match(/(\w+) (\w+)\.$/).slice(1),
  };
  const audio = decodeWav(readFileSync(lan.host('laptop').path('/tmp/out.wav'))).value;
  const { text } = await recognize(
    audio,
    { templates: ['reboot {number} node {node} to confirm say {word} {word}'], lists },
    'en',
    AbortSignal.timeout(60_000),
  );
  expect(text).toBe(`reboot 1 node kitchen to confirm say ${lists.word.join(' ')}`);
});

// Not shown: a mesh language other than English. Only English has every phrase, so it is always the fallback.
test('VOIC-11 two users speak two languages, and a missing phrase is announced', async () => {
  await sh('robonet voice settings --user luis --language es');
  const luis = (text) => askAt('laptop', text, ['--user', 'luis'], { voice: 'espeak:es-419' });
  expect((await luis('estado de la red')).answer).toContain('Los 4 nodos están bien.');
  expect((await askAt('laptop', 'mesh status')).answer).toContain('All 4 nodes are fine.');
  expect((await luis('memoria de todos los nodos')).answer).toMatch(/^Una parte solo está disponible en inglés\. /);
  expect((await luis('reiniciar todos los nodos')).answer).toMatch(
    /^Reiniciar: 4 nodos, .* Para confirmar, di: \w+ \w+\.$/,
  );
  expect((await luis('cancelar')).answer).toBe('Cancelado. No se ha cambiado nada.');
});

test('VOIC-06 a renamed node can be spoken at once, and similar names lead to a question', async () => {
  const rename = async (host, name) => {
    await sh(`robonet config set name ${name} --node ${host}`);
    await eventually(`robonet status | grep -w ${name}`);
  };
  await rename('shed', 'attic-pi');
  const startedAt = performance.now();
  expect((await askAt('laptop', 'address of attic pie')).answer).toContain(lan.host('shed').address);
  record({
    useCase: 'VOIC-06',
    what: 'new name to its spoken answer',
    measuredMs: Math.round(performance.now() - startedAt),
    promisedMs: 10_000,
  });
  await rename('office', 'attic-pie');
  const { answer, choices } = await askAt('laptop', 'address of attic pie');
  expect(answer).toMatch(/^Did you mean 1: address attic-pie? or 2: address attic-pie?\?/);
  const second = choices[1].endsWith('pie') ? 'office' : 'shed';
  expect((await askAt('laptop', 'two')).answer).toContain(lan.host(second).address);
  await rename('attic-pi', 'shed');
  await rename('attic-pie', 'office');
});

// Not shown: that every voice function is reachable by switch, which `dialogue.test.ts` shows, and captions at a terminal. The test reads them as JSON.
test('VOIC-09 one switch handles an incident: hear, inspect, confirm and approve', async () => {
  await sh('robonet voice settings --user sam --scan-time 1500ms');
  const terminal = await start('laptop', 'switch', '--user', 'sam', '--silent');
  const choose = async (...labels) => {
    await terminal.press();
    await terminal.select(...labels);
  };
  const confirm = async () => terminal.select(...(await terminal.sees(/To confirm, select/)).challenge);
  await raiseAlert('pump', 'critical');
  await terminal.sees(/^Critical alert\. .*pump/);
  await choose('ask about nodes', 'health', 'office');
  await terminal.sees(/office/);
  await choose('approvals', 'acknowledge');
  await confirm();
  await terminal.sees(/The alert is acknowledged/);
  const request = sh('robonet node allow shed audio', 'kitchen');
  await eventually('robonet requests | grep shed');
  await choose('approvals', 'approve');
  await confirm();
  await request;
});

test('VOIC-08 an alert is spoken once where chosen, waits in quiet hours, is acknowledged elsewhere, and moves to another speaker', async () => {
  await allowAudio('office');
  const hour = new Date().getUTCHours();
  await sh(
    `robonet config set voice.alertNodes kitchen; robonet config set voice.quietHours ${hour}:00-${(hour + 2) % 24}:00`,
  );
  const [kitchen, laptop] = await Promise.all([start('kitchen', 'listen'), start('laptop', 'listen')]);
  const spoken = (terminal) =>
    terminal.lines.filter(({ kind }) => kind === 'critical' || kind === 'warning').map(({ answer }) => answer);
  rooms.kitchen.takePlayed();
  await raiseAlert('dust', 'warning');
  await raiseAlert('flood', 'critical');
  await kitchen.sees(/^Critical alert\. .*flood/);
  await kitchen.sees('silent');
  expect(Buffer.from(toBytes(rooms.kitchen.takePlayed())).includes(toBytes(tone('critical')))).toBe(true);
  await laptop.press();
  await delay(1_000);
  await laptop.say('acknowledge the alert');
  const { choices } = await laptop.sees(/Say the number/);
  await laptop.sees('silent');
  await delay(500);
  await laptop.say(['one', 'two', 'three'][choices.findIndex((choice) => choice.includes('flood'))]);
  const { challenge } = await laptop.sees(/To confirm/);
  await laptop.sees('silent');
  await delay(500);
  await laptop.say(challenge.join(' '));
  await laptop.sees(/The alert is acknowledged/);
  expect([spoken(kitchen).length, spoken(laptop).length]).toEqual([1, 0]);

  await kitchen.stop();
  await sh('robonet config unset voice.quietHours');
  await laptop.sees(/^Warning\. .*dust/);
});

test('VOIC-12 another node takes over from a recogniser that dies, and with none left a tone and text say how to go on', async () => {
  for (const name of ['office', 'shed']) await allowAudio(name);
  const [first, second] = JSON.parse(await sh('robonet voice audit --json', 'kitchen')).recognizers;
  const terminal = await start('kitchen', 'listen');
  // The first node hangs in its recogniser, and loses power there.
  await lan.host(first).writeFile('/usr/bin/pocketsphinx_batch', '#!/bin/sh\ntouch /tmp/decoding; exec sleep 60\n');
  // A node that is too busy to respond within two seconds is passed over, and the next one answers.
  const answers = () => terminal.lines.filter(({ recognizedBy }) => recognizedBy === second).length;
  for (let attempt = 0; !lan.host(first).has('/tmp/decoding'); attempt++) {
    expect(attempt).toBeLessThan(5);
    if (attempt > 0) for (const line of [/^Say status/, 'silent']) await terminal.sees(line);
    await terminal.press();
    await terminal.sees('listening');
    await terminal.say('what can I say', {}, 1_000);
    await waitFor('decoding', { withinMs: 60_000 }, () => lan.host(first).has('/tmp/decoding') || answers() > attempt);
  }
  await expectNobodyQuarantined(lan);
  await lan.host(first).powerCut();
  const cutAt = performance.now();
  const turn = await terminal.sees(/^Say status/);
  expect(turn.recognizedBy).toBe(second);
  record({
    useCase: 'VOIC-12',
    what: 'power cut to the answer from another node',
    measuredMs: Math.round(turn.at - cutAt),
    promisedMs: 5_000,
  });

  await lan.host(second).powerCut();
  await terminal.press();
  await delay(1_000);
  rooms.kitchen.takePlayed();
  await terminal.say('mesh status');
  await terminal.sees(/I cannot recognise speech now\. Please repeat, or use the switch\./);
  await terminal.sees('silent');
  expect(Buffer.from(toBytes(rooms.kitchen.takePlayed())).includes(toBytes(tone('error')))).toBe(true);
});
