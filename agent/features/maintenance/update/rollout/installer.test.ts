/** What a node checks between its download and its restart. rollout.test.ts has the download and the signatures. */
import { expect, test, vi } from 'vitest';
import { Installer } from './installer.ts';

vi.mock('../install/fetch.ts', () => ({ fetchFirst: ({ 0: { offer } }) => offer.download() }));
vi.mock('../install/trusted-keys.ts', () => ({ trustedKeys: () => [] }));
vi.mock('./records.ts', () => ({ readRecords: (store) => store }));
vi.mock('./verify.ts', () => ({ verifyManifest: (rollout) => rollout, offerFor: (rollout) => rollout }));
vi.mock('./working.ts', async (original) => ({ ...(await original()), workingNow: () => undefined }));

/** Returns why the voter a did not restart, or `restarted`. */
async function install(duringDownload) {
  const nodes = ['a', 'b', 'c'].map((aid) => ({ aid, self: aid === 'a', voter: true, liveness: 'up' }));
  const rollout = { id: 'r', version: '9.0.0', download: () => duringDownload(mesh) };
  const mesh = { nodes, rollout, turns: [{ node: 'a', phase: 'downloading' }], hold: null };
  const state = { rollout: 'r', version: '9.0.0', phase: 'downloading', detail: '' };
  const replace = vi.fn();
  const platform = {
    store: mesh,
    state: { file: () => ({ readJson: () => ({ value: state }), writeJson: () => undefined }) },
    clock: { mono: () => 0 },
    members: { self: () => nodes[0], list: () => nodes },
    node: { status: () => ({ state: 'member', nodes }) },
    machine: { use: () => ({ checkReplaceable: () => undefined, replace }) },
    use: async () => ({ check: async () => mesh.hold }),
  };
  const installer = new Installer(platform, { offers: async () => [], download: () => undefined });
  const error = await installer.advance(AbortSignal.any([])).catch((fault) => fault);
  return replace.mock.calls.length > 0 ? 'restarted' : error.message;
}

test.each([
  ['nothing happens', () => undefined, 'restarted'],
  [
    'another voter goes offline',
    ({ nodes }) => Object.assign(nodes[2], { liveness: 'down' }),
    'the mesh needs this node',
  ],
  ['a program takes a hold', (mesh) => Object.assign(mesh, { hold: { text: 'a survey' } }), 'it waits for a survey'],
  ['the release fails elsewhere', ({ turns }) => turns.push({ node: 'b', phase: 'failed' }), 'failed on another node'],
  ['the rollout is cancelled', (mesh) => delete mesh.rollout, 'no approved rollout'],
  ['its step is withdrawn', ({ turns }) => turns.pop(), 'no approved rollout'],
])('if %s during the download', async (_name, duringDownload, expected) => {
  expect(await install(duringDownload)).toContain(expected);
});
