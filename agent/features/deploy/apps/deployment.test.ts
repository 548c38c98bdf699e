import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { Fault } from '#core/errors/fault.ts';
import { startFakeAgent } from '#test/kit/fake-agent.ts';

const pin = { digest: `sha256:${'a'.repeat(64)}`, architectures: ['x64'] };
const node = {
  name: 'attic',
  aid: 'attic',
  liveness: 'up',
  conditions: [],
  capabilities: { skills: [CONTAINERS_SKILL], arch: 'x64', cpu: { cores: 4 }, storage: { freeBytes: 1e10 } },
};
const COMPOSE = `
name: wiki
services:
  web:
    image: localhost/web:1
    volumes: [./pages:/pages, ./uploads:/uploads]
`;

/** Runs `app up` for an app with two writable folders, in a mesh that has these volumes. */
async function up(volumes, { mayImport = true } = {}) {
  const filled = {};
  const services = [];
  const agent = await startFakeAgent({
    status: () => ({ nodes: [node] }),
    'services.list': () => services,
    'services.history': () => [],
    'services.apply': ({ name, spec, dryRun }) => {
      if (!dryRun) services.push({ name, spec, version: '1', replicas: [], state: 'starting', unplaced: null });
      return { change: 'created', diff: [], version: '1', needsApproval: false, request: null };
    },
    'images.resolve': () => pin,
    async *'images.pull'() {
      yield { text: 'in the mesh', pin };
    },
    'volumes.list': ({ volume }) => (volume === undefined ? volumes : []),
    'volumes.import': async ({ volume, dryRun }, { body }) => {
      if (!mayImport && dryRun) throw new Fault('RN-CLI-001', 'only admins may replace its volumes');
      if (!dryRun) filled[volume] = String(await buffer(body));
      return { undo: null };
    },
  });
  onTestFinished(() => agent.stop());
  for (const folder of ['pages', 'uploads']) {
    mkdirSync(join(agent.folder, folder));
    writeFileSync(join(agent.folder, folder, 'file'), `initial ${folder}`);
  }
  const file = join(agent.folder, 'compose.yaml');
  writeFileSync(file, COMPOSE);
  const { code, err } = await agent.robonet(['app', 'up', '--file', file, '--detach']);
  return { code, err, filled, services };
}

const pages = { service: 'wiki', name: 'dir.pages' };
const uploads = { service: 'wiki', name: 'dir.uploads' };

test("`app up` fills new volumes from their folders, also if another app's volume has the same name", async () => {
  const { code, err, filled } = await up([{ ...pages, service: 'blog' }]);
  expect(code, err).toBe(0);
  expect(filled).toEqual({
    'wiki/dir.pages': expect.stringContaining('initial pages'),
    'wiki/dir.uploads': expect.stringContaining('initial uploads'),
  });
});

test('`app up` leaves the contents of existing volumes, and says how to replace them', async () => {
  const { code, err, filled } = await up([pages, uploads]);
  expect(code, err).toBe(0);
  expect(filled).toEqual({});
  expect(err).toContain('robonet volume import wiki/dir.pages');
});

test('`app up` fills only the volume that was added', async () => {
  const { code, err, filled } = await up([pages]);
  expect(code, err).toBe(0);
  expect(Object.keys(filled)).toEqual(['wiki/dir.uploads']);
});

test('`app up` stores nothing if the check of the right to import fails', async () => {
  const { err, filled, services } = await up([pages], { mayImport: false });
  expect(err).toContain('only admins may replace its volumes');
  expect(filled).toEqual({});
  expect(services).toEqual([]);
});
