import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { stageBoard, stageFacts, stagings } from '#test/kit/stage-facts.ts';
import { robonet, robonetOk, robonetRefused } from '../stage/documents.ts';
import { useLan } from '../stage/lan.ts';
import { adopt, found, waitForMembers } from '../stage/mesh.ts';
import { robonetProgram } from '../stage/programs.ts';
import { expectNobodyQuarantined } from '../stage/sentinel.ts';

const FACTS = '/srv/facts';
const NAMES = ['laptop', 'nas', 'pi-attic'];
const guide = readFileSync(new URL('../../../docs/guides/sentences.md', import.meta.url), 'utf8');
const examples = (heading) =>
  [
    ...guide
      .split(`## ${heading}\n`)[1]
      .split('\n## ')[0]
      .matchAll(/^robonet do "(.*)"$/gm),
  ].map(([, sentence]) => sentence);
const laptop = () => lan.host('laptop');
const say = (sentence, ...options) => robonetOk(laptop(), ['do', sentence, ...options]);
const confirmed = async (sentence) => ['robonet', 'do', sentence, '--confirm', (await say(sentence, '--plan')).id];

// Only `nas` has systemd, and only `pi-attic` has a temperature sensor.
const lan = useLan(
  () =>
    NAMES.map((name) => ({ name, kind: name === 'nas' ? 'booted' : 'light', programs: { robonet: robonetProgram() } })),
  async () => {
    stageBoard(lan.host('pi-attic').path(FACTS), 'raspberry-pi-5');
    stageFacts(lan.host('pi-attic').path(FACTS), stagings.heat);
    await lan.host('pi-attic').writeFile('/etc/robonet/config.yaml', `facts: ${FACTS}\nhardware_binding: none\n`);
    await found(laptop());
    await adopt(laptop(), NAMES.slice(1).map(lan.host));
    await waitForMembers(laptop(), NAMES);
  },
);

test("the guide's questions each get one plain sentence", async () => {
  await lan.host('nas').run(['systemd-run', '--unit=broken', '--wait', 'false']);
  const answers = await Promise.all(examples('Ask').map(async (sentence) => (await say(sentence)).answer));
  expect(answers).toEqual([
    expect.stringMatching(/healthy|problem/),
    expect.stringMatching(/^pi-attic has been up for /),
    expect.stringMatching(/^nas has been up .* CPU use of \d+ %; nas has .* memory free/),
    expect.stringMatching(/^pi-attic is hot or .*\(83\.2 °C\).*; temperature is unknown for laptop and nas/),
    expect.stringMatching(/^(nas|pi-attic) .* and (nas|pi-attic) .* have the highest free memory\.$/),
    'nas is running ssh.',
    expect.stringMatching(/^nas has failed services \(.*broken.*; services are unknown for laptop and pi-attic/),
    `pi-attic has the address ${lan.host('pi-attic').address}.`,
    // The lab's hosts have no package lists.
    'Pending updates are unknown for nas.',
  ]);
});

test('TASK-06 a sentence has the same plan on every node, and its answer cites values and missing data', async () => {
  const sentence = 'which nodes are not cooler than 60 degrees?';
  const { id, steps, nodes, unknown } = await say(sentence);
  expect(steps.map(({ kind }) => kind)).toEqual(['query', 'scatter', 'gather', 'filter', 'synthesize']);
  expect(nodes).toMatchObject([{ name: 'pi-attic', values: ['temperature 83.2 °C'] }]);
  expect(unknown.map(({ name }) => name)).toEqual(['laptop', 'nas']);
  expect((await robonetOk(lan.host('nas'), ['do', '--plan', sentence])).id).toBe(id);
  const { result } = await robonet(laptop(), [
    'do',
    'Run a security scan on all nodes with AI capability and report anomalies',
  ]);
  expect([result.code, result.stdout]).toEqual([69, expect.stringContaining('ai-inference')]);
});

test('TASK-07 a destructive, misspelt or unconfirmed sentence changes nothing', async () => {
  expect((await robonetRefused(laptop(), ['do', 'wipe the old ones'])).message).toMatch(
    /changes something, and no sentence does that.*Which nodes/,
  );
  expect((await robonetRefused(laptop(), ['do', 'rebot nas'])).message).toContain('1. "reboot nas"');
  expect((await robonetRefused(laptop(), ['do', 'can I reboot nas?'])).code).toBe('RN-TASK-008');
  for (const sentence of examples('Change'))
    expect((await say(sentence, '--plan')).outlook).toMatchObject({ targets: [expect.any(String)], risk: 'service' });
  expect((await robonetRefused(laptop(), ['do', examples('Change')[0]])).code).toBe('RN-ACT-005');
});

test('two steps run in order after one confirmation', async () => {
  const pids = () => lan.host('nas').check(['systemctl', 'show', '--property=MainPID', 'ssh', 'worker']);
  await lan.host('nas').check(['systemd-run', '--unit=worker', 'sleep', '600']);
  const before = (await pids()).split(/\s+/).filter(Boolean);
  const said = await laptop().check(await confirmed('restart worker on nas, then restart ssh on it'), {
    timeoutMs: 120_000,
  });
  expect(said).toBe('nas: worker.service restarted\nnas: ssh.service restarted\n');
  expect((await pids()).split(/\s+/).filter((pid) => before.includes(pid))).toEqual([]);
});

test("the guide's schedules are kept", async () => {
  for (const sentence of examples('Later')) await laptop().check(await confirmed(sentence));
  expect(await laptop().check(['robonet', 'schedule'])).toMatch(
    /^(?=[^]*:00 +- +every hour tell me)(?=[^]* 06:00 +- +reboot pi-attic)/,
  );
});

test('Sentinel quarantined nobody', () => expectNobodyQuarantined(lan));
