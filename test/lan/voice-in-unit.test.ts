import { readFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { levelOf } from '#agent/features/interfaces/voice/audio/endpointer.ts';
import { decodeWav } from '#agent/features/interfaces/voice/audio/wav.ts';
import { speechTree } from './lab/base-tree.ts';
import { record } from './lab/report.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';
import { ask, furnish, VoiceTerminal } from './stage/voice.ts';

const base = await speechTree();
const sh = async (script, host = 'laptop') =>
  (await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 120_000 })).trim();
let room;

// The laptop has systemd, so its agent runs in the hardened unit. The engines of test/lan/voice.test.ts run without it.
const lan = useLan(
  () => [
    { name: 'laptop', kind: 'booted', base, programs: { robonet: robonetProgram() } },
    { name: 'pi-attic', programs: { robonet: robonetProgram() } },
  ],
  async () => {
    await found(lan.host('laptop'));
    await adopt(lan.host('laptop'), [lan.host('pi-attic')]);
    await waitForMembers(lan.host('laptop'), ['laptop', 'pi-attic']);
  },
);
afterAll(() => room?.close());

test('a missing engine or microphone gets a clear message, and setup checks both', async () => {
  expect(await sh('! robonet voice listen 2>&1', 'pi-attic')).toMatch(
    /no reachable node has an engine[^]*sudo robonet voice setup/,
  );
  expect(await sh('robonet voice setup --dry-run', 'pi-attic')).toContain(
    'install alsa-utils, pocketsphinx, pocketsphinx-en-us, espeak-ng, flite',
  );
  expect(await sh('! robonet voice listen 2>&1')).toMatch(/"default" cannot be used[^]*arecord -L/);
  room = await furnish(lan.host('laptop'));
  expect(await sh('robonet voice setup')).toMatch(/speech +ok.*\nmicrophone +ok.*\nspeaker +ok/);
});

test('VOIC-01 the mesh status is spoken and printed without the internet', async () => {
  await sh('ip route del default');
  const terminal = await VoiceTerminal.start(lan.host('laptop'), ['listen'], room);
  await terminal.say('okay robo net, status');
  room.takePlayed();
  const detectedAt = performance.now() + 2_000;
  expect(await terminal.sees(/fine/)).toMatchObject({
    transcript: 'status',
    answer: expect.stringContaining('All 2 nodes are fine.'),
  });
  const { at } = await terminal.sees('speaking');
  record({
    useCase: 'VOIC-01',
    what: 'detected end of speech to the spoken answer',
    measuredMs: Math.round(at - detectedAt),
    promisedMs: 2_000,
  });
  await terminal.sees('silent');
  expect(levelOf(room.takePlayed())).toBeGreaterThan(500);
  expect(await terminal.stop()).toBe(0);
});

test('VOIC-02 a spoken and a typed request have the same plan and result', async () => {
  const spoken = await ask(lan.host('laptop'), 'attic address', ['--out', '/tmp/answer.wav'], { gapMs: 1_200 });
  expect(spoken).toMatchObject({
    code: 0,
    transcript: 'attic address',
    plan: JSON.parse(await sh('robonet do --json "address of pi-attic"')).id,
  });
  const [typed] = (await sh('robonet do "address of pi-attic"')).split('\n');
  expect(spoken.answer).toContain(typed);
  expect(typed).toContain(lan.host('pi-attic').address);
  expect(levelOf(decodeWav(readFileSync(lan.host('laptop').path('/tmp/answer.wav'))).value)).toBeGreaterThan(500);
});

test('with personal settings and a personal phrase, slow speech restarts a node', async () => {
  await sh(
    'robonet voice settings --pause 4s --strictness lenient --rate 80; robonet voice phrase add "wake up" "reboot attic"',
  );
  await lan.host('pi-attic').writeFile('/usr/local/sbin/reboot', '#!/bin/sh\ntouch /srv/rebooted\n');
  await sh('chmod +x /usr/local/sbin/reboot', 'pi-attic');
  const { answer, challenge } = await ask(lan.host('laptop'), 'wake up', [], { speed: 0.6 });
  expect(answer).toContain('Reboot: 1 node, pi-attic. To confirm, say:');
  expect((await ask(lan.host('laptop'), challenge.join(' '), [], { gapMs: 3_000 })).answer).toBe(
    'The request is approved and under way.',
  );
  await expect.poll(() => lan.host('pi-attic').has('/srv/rebooted'), { timeout: 60_000 }).toBe(true);
  expect(await sh('robonet voice audit')).toMatch(/laptop +root +confirmed +Reboot/);
});

test('Sentinel quarantined nobody', () => expectNobodyQuarantined(lan));
