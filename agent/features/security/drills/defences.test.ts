import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { eventually, startAgents, type TestAgents } from '#test/kit/agents.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

let mesh: TestAgents;
const robonet = (...words) => mesh.agents[0]!.robonet(words);

beforeAll(async () => {
  mesh = await startAgents(['laptop', 'attic', 'shed']);
  await eventually(() => expect(mesh.agents.map(({ node }) => node.status().mesh?.voters)).toEqual([3, 3, 3]));
});
afterAll(() => mesh.stop());

/** Everything that the other nodes hold against shed, or against each other for reporting it. */
const penalties = () =>
  Promise.all(
    mesh.agents.slice(0, 2).map(async ({ client, node }) => {
      const { access, trust, voter } = node.status().nodes.find(({ name }) => name === 'shed')!;
      const { peers } = await client.call('sentinel.status', {});
      const records = peers.map(({ stage, weight, history, notices, reports }) => ({
        stage,
        weight,
        history,
        notices,
        reports,
      }));
      const { standing, breaks, debt, level, may } = trust!;
      return { access, voter, standing, breaks, debt, level, may, records };
    }),
  );

async function drill(name) {
  const before = await penalties();
  const { code, out, err } = await robonet('drill', name, 'shed', '--yes', '--json');
  expect(code, out + err).toBe(0);
  expect(await penalties()).toEqual(before);
  return JSON.parse(out).results.map((result) => result.name);
}

test('H-65 a copied key is recognised and refused without a penalty, also after a restart of the original', async () => {
  expect(await drill('copied-key')).toEqual(['detection', 'recovery']);
  const before = await penalties();
  await mesh.agents[2]!.stop();
  await mesh.agents[2]!.start();
  await eventually(() => mesh.agents[2]!.node.ping('laptop'));
  await eventually(async () => expect(await penalties()).toEqual(before));
});

test("Sentinel's drill passes all three stages and leaves no record", async () => {
  expect(await drill('sentinel')).toEqual(['alert', 'quarantine', 'disconnect', 'recovery']);
  expect(mesh.agents[2]!.node.status().nodes.filter(({ self, link }) => !self && link !== 'open')).toEqual([]);
  await eventually(async () =>
    expect(await robonet('run', '--no-input', '--on', 'shed', '--', 'true')).toMatchObject({ code: 0 }),
  );
});

test("Sentinel's drill chooses a node that may be restricted, and refuses one that may not", async () => {
  expect((await robonet('drill', 'sentinel', '--dry-run')).out).toMatch(/drill sentinel on (attic|shed)/);
  expect((await robonet('drill', 'sentinel', 'laptop', '--yes')).err).toContain('because it created the mesh');
});
