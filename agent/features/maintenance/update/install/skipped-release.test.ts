import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { FeatureHost } from '#agent/runtime/feature-host.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { startAgents, untilLinked } from '#test/kit/agents.ts';
import { readTrial, trialText } from './trial-file.ts';

/** Returns a stopped node that is about to begin the trial of 0.8.0, after links to peers of these versions. */
async function updatedNode(from, expected, peerVersions) {
  const mesh = await startAgents(['attic', 'shed', 'cabin']);
  const [node, ...peers] = mesh.agents;
  const { version } = buildIdentity;
  for (const [index, peer] of peers.entries()) {
    await peer.stop();
    buildIdentity.version = peerVersions[index];
    await peer.start();
  }
  buildIdentity.version = version;
  onTestFinished(() => mesh.stop());
  await untilLinked(mesh.agents);
  await node.stop();
  const path = join(node.directory, 'state/trial');
  const to = { version: '0.8.0', build: buildIdentity.build };
  writeFileSync(path, trialText({ from: { version: from, build: 'old' }, to, expected }));
  return { node, failure: () => readTrial(readFileSync(path, 'utf8')).bad };
}

test('the first node of a mesh that skips a release fails its trial before any feature starts', async () => {
  const { node, failure } = await updatedNode('0.6.0', 'peers', ['0.6.0', '0.7.0']);
  const startFeatures = vi.spyOn(FeatureHost.prototype, 'start');
  await expect(node.start()).rejects.toThrow('rolling back release 0.8.0');
  expect(failure()).toContain('the older roboNet on shed. Update every node to release 0.7 first');
  expect(startFeatures).not.toHaveBeenCalled();
});

test.each([
  ['comes from 0.7', '0.7.0', 'peers', ['0.6.0', '0.7.0']],
  ['has only peers of 0.7', '0.6.0', 'peers', ['0.7.0', '0.7.1']],
  ['returns to an updated mesh', '0.6.0', 'peers', ['0.6.0', '0.8.0']],
  ['is updated while all agents are stopped', '0.6.0', 'nothing', ['0.6.0', '0.6.0']],
])('a node that %s starts', async (_, from, expected, peerVersions) => {
  const { node, failure } = await updatedNode(from, expected, peerVersions);
  await node.start();
  expect(failure()).toBeNull();
});
