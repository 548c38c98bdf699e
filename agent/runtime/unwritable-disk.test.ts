/** Real agents whose mesh state cannot be written. test/lan/state-disk.test.ts does the same on a real file system. */
import fs from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { eventually, startAgents, type TestAgents } from '#test/kit/agents.ts';

let mesh: TestAgents;
const broken = new Set<string>();

function disk(name: string) {
  const refusing =
    (call) =>
    (...parameters) => {
      if (broken.has(name)) throw Object.assign(new Error('read-only'), { code: 'EROFS' });
      return call(...parameters);
    };
  return { ...fs, writeSync: refusing(fs.writeSync), unlinkSync: refusing(fs.unlinkSync) };
}

beforeAll(async () => {
  mesh = await startAgents(['attic', 'shed'], { disk });
}, 60_000);
afterAll(() => mesh.stop());

const codesOf = (agent) =>
  agent
    .platform('kv')
    .problems()
    .map(({ code }) => code);
const put = (agent, key) => agent.client.call('kv.put', { key, value: 'x' });
const keysOf = async (agent) =>
  (await agent.client.call('kv.list', { prefix: '', local: true })).entries.map(({ key }) => key);

test('a member stays connected, and catches up when its disk works again', async () => {
  const [attic, shed] = mesh.agents;
  await put(attic, 'a');
  await eventually(async () => expect(await keysOf(shed)).toEqual(['a']));
  broken.add('shed');
  for (const key of ['b', 'c']) await put(attic, key);
  await eventually(() => expect(codesOf(shed)).toContain('STATE_DISK_READ_ONLY'));
  await expect(put(shed, 'never')).rejects.toThrow('EROFS');
  expect(attic.node.linkedHost(shed.node.status().self.aid)).not.toBeNull();
  broken.clear();
  await eventually(async () =>
    expect([await keysOf(shed), codesOf(shed)]).toEqual([['a', 'b', 'c'], ['ALERT_RECEIVER_MISSING']]),
  );
}, 60_000);

test('a sole voter acknowledges nothing, can be read and restarted, and resumes as itself', async () => {
  const [attic, shed] = mesh.agents;
  broken.add('attic');
  await expect(attic.node.invite({ role: 'member', uses: 1, expiresInMs: 600_000, label: null })).rejects.toThrow(
    'EROFS',
  );
  for (const restart of [false, true]) {
    if (restart) {
      await attic.stop();
      // The lock could not be removed, and it names this very process.
      fs.rmSync(`${attic.directory}/state/lock`);
      await attic.start();
    }
    await eventually(async () =>
      expect([await keysOf(attic), codesOf(attic)]).toEqual([
        ['a', 'b', 'c'],
        expect.arrayContaining(['STATE_DISK_READ_ONLY']),
      ]),
    );
    await expect(put(attic, 'never')).rejects.toThrow('EROFS');
    expect((await attic.robonet(['status'])).out).toContain('read-only or failing');
  }
  await eventually(async () =>
    expect((await shed.robonet(['status'])).out).toContain('attic is offline: its state disk is read-only or failing'),
  );
  broken.clear();
  await eventually(() => put(shed, 'd'));
  expect(await keysOf(attic)).toEqual(['a', 'b', 'c', 'd']);
  for (const { node } of mesh.agents) {
    expect(node.status().nodes.filter(({ self, trust }) => !self && trust?.standing !== 'clear')).toEqual([]);
    expect(
      node.recentEvents(200).filter(({ code }) => /ROLLED_BACK|DAMAGED|CONTESTED|DEGRADED|LEDGER_CUT/.test(code)),
    ).toEqual([]);
  }
}, 60_000);
