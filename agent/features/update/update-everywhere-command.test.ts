import { expect, onTestFinished, test } from 'vitest';
import type { StatusAnswer } from '#agent/features/status/contract.ts';
import { startFakeAgent } from '#test/kit/fake-agent.ts';

/** A mesh whose members were provisioned over SSH, so none offers a signed release. This node runs 0.2.0. */
async function meshWith(...peers: readonly (readonly [name: string, version: string, liveness?: string])[]) {
  const nodes = peers.map(([name, agentVersion, liveness = 'up']) => ({
    name,
    aid: name,
    self: false,
    liveness,
    capabilities: { arch: 'arm64', agentVersion },
  }));
  const status = { agent: { version: '0.2.0', build: 'abcdef012345' }, nodes } as unknown as StatusAnswer;
  const agent = await startFakeAgent({ status: () => status, releases: () => [] });
  onTestFinished(() => agent.stop());
  return agent;
}

test('succeeds when all nodes already run this version', async () => {
  const agent = await meshWith(['attic', '0.2.0'], ['shed', '0.2.0']);
  expect(await agent.robonet(['update', '--everywhere'])).toMatchObject({ code: 0, out: 'nothing to do: all nodes already run version 0.2.0.\n', err: '' });
  expect(JSON.parse((await agent.robonet(['update', '--everywhere', '--json'])).out)).toMatchObject({ nodes: [], skipped: [] });
});

test('names only the outdated nodes when there is no signed release for them', async () => {
  const agent = await meshWith(['attic', '0.2.0'], ['shed', '0.1.0']);
  const { code, err } = await agent.robonet(['update', '--everywhere']);
  expect(code).toBe(75);
  expect(err).toContain('skipping shed: no node has a signed copy');
  expect(err).toContain('provision --upgrade');
  expect(err).not.toContain('attic');
});

test('asks to wait when the outdated nodes are offline', async () => {
  const agent = await meshWith(['shed', '0.1.0', 'down']);
  expect(await agent.robonet(['update', '--everywhere'])).toMatchObject({ code: 75, err: expect.stringContaining('when those nodes are online') });
});
