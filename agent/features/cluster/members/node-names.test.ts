/** Nodes whose names are also subcommands of `robonet node`. */
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { robonetProgram } from '#agent/program.ts';
import { RESERVED_NAMES } from '#mesh/admission/names.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';

let mesh, founder;
beforeAll(async () => {
  // These nodes join as they did under a release that reserved no name.
  const isReserved = vi.spyOn(RESERVED_NAMES, 'has').mockReturnValue(false);
  mesh = await startAgents(['home', 'time', 'holds']);
  isReserved.mockRestore();
  [founder] = mesh.agents;
});
afterAll(() => mesh.stop());

test('the reserved node names are exactly the subcommands of `robonet node`', () => {
  const { verbs } = robonetProgram.verbs.find(({ name }) => name === 'node');
  expect([...RESERVED_NAMES]).toEqual(verbs.map(({ name }) => name).sort());
});

test('a subcommand runs although a node has its name, and the fingerprint shows that node', async () => {
  const documentOf = async (word) => JSON.parse((await founder.robonet(['node', word, '--json'])).out);
  const { fingerprint } = founder.node.status().nodes.find(({ name }) => name === 'holds');
  expect((await documentOf('holds')).type).toBe('node-holds');
  expect((await documentOf(fingerprint)).name).toBe('holds');
});

test('a node keeps its reserved name, but no other node can be given one', async () => {
  expect(await founder.robonet(['node', 'rename', 'time', 'time'])).toMatchObject({ code: 0 });
  const { code, err } = await founder.robonet(['node', 'rename', 'home', 'Network']);
  expect([code, err]).toEqual([65, expect.stringContaining('`robonet node network` is a command')]);
  expect(founder.node.status().nodes.map(({ name }) => name)).toContain('time');
});

test('a machine whose host name is reserved founds or joins a mesh under a longer name', async () => {
  const other = await startAgents(['network', 'away'], { beside: mesh });
  onTestFinished(() => other.stop());
  const [{ node, platform }] = other.agents;
  // The nodes announce their host names again meanwhile.
  await platform('members').clock.sleep(10_000);
  const names = () => node.status().nodes.map(({ name }) => name);
  await eventually(() => expect(names().sort().join()).toMatch(/^away-\w{4},network-\w{4}$/));
});
