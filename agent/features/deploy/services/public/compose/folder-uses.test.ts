import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { whyReal } from './folder-facts.ts';
import { collectSource, readApp, readForMesh } from './load.ts';
import { readSource } from './read-source.ts';

const LARGE = Buffer.alloc(13 * 1024 ** 2);

function projectWith(mount, files = {}) {
  const top = mkdtempSync(join(tmpdir(), 'folders-'));
  onTestFinished(() => rmSync(top, { recursive: true }));
  const compose = JSON.stringify({ services: { web: { image: 'a', volumes: [mount] } } });
  for (const [path, content] of Object.entries({ 'compose.yaml': compose, ...files })) {
    mkdirSync(dirname(join(top, 'tv', path)), { recursive: true });
    writeFileSync(join(top, 'tv', path), content);
  }
  return join(top, 'tv');
}

/** Returns the type of the mount that the agent makes from the source of a computer that is no node. */
async function mountFromLaptop(directory, { nodeHasPath = false, hasVolume = false } = {}) {
  const first = readApp({ workingDirectory: directory, files: [], environment: {} });
  const existing = hasVolume ? Object.keys(first.app.spec.volumes) : [];
  const answers = {
    status: { nodes: [{ aid: 'a', liveness: 'up', capabilities: { skills: [CONTAINERS_SKILL] } }] },
    'services.list': [],
    'volumes.inventory': { volumes: existing.map((name) => ({ service: 'tv', name })) },
    'services.missing-paths': nodeHasPath ? [] : ['missing'],
  };
  const client = { call: async (method) => answers[method] };
  const reading = await readForMesh(client, first, { on: [] }, { env: { ROBONET_SOCKET: '/none' } });
  return readSource('tv', collectSource(reading).source, existing).app.spec.containers.web.mounts[0].type;
}

test.each([
  ['a folder outside the project is the real folder of a node', '../media:/m', 'film', { nodeHasPath: true }, 'host'],
  ['a read-only mount of it is the real folder too', '../media:/m:ro', 'film', { nodeHasPath: true }, 'host'],
  [
    'a volume that was made from it stays in use',
    '../media:/m',
    'film',
    { nodeHasPath: true, hasVolume: true },
    'volume',
  ],
  ['a small read-only folder that no node has is copied', '../media:/m:ro', 'film', {}, 'files'],
  ['a large one becomes a volume', '../media:/m:ro', LARGE, {}, 'volume'],
])('%s', async (_, mount, content, mesh, type) => {
  expect(await mountFromLaptop(projectWith(mount, { '../media/file': content }), mesh)).toBe(type);
});

test('refuses a writable folder outside the project whose files no node has', async () => {
  const directory = projectWith('../media:/m', { '../media/file': 'film' });
  await expect(mountFromLaptop(directory)).rejects.toThrow(/media is outside the project/);
});

test('takes over neither the project, nor tracked files, nor a folder behind a link', () => {
  const directory = projectWith('./data:/d', { 'data/.gitkeep': '', 'config/app.yaml': '', '../disk/file': '' });
  symlinkSync('../disk', join(directory, 'linked'));
  execFileSync('sh', ['-c', 'git init -q && git add data config'], { cwd: directory });
  const reasons = ['data', 'missing', '.', 'config', 'linked', '../disk'].map((path) =>
    whyReal(directory, join(directory, path)),
  );
  expect(reasons).toEqual([undefined, undefined, 'project', 'tracked', 'outside', 'outside']);
});
