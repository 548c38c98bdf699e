/** Two meshes on real connections: members reach the other mesh through whoever is at the border of theirs. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeAll, expect, test, vi } from 'vitest';
import { useVirtualTime } from '#test/kit/virtual-time.ts';
import { createMeshNode } from './create-mesh-node.ts';
import type { MeshNode } from './mesh-node.ts';
import { SiteSigner } from './site-signer.ts';

const folders: string[] = [];
const nodes: MeshNode[] = [];
/** The same on every host, as in life; each test file has its own. */
const BORDER = 20_000 + (process.pid % 20_000);

async function start(name: string, host: string): Promise<MeshNode> {
  const stateDirectory = mkdtempSync(join(tmpdir(), 'robonet-border-'));
  folders.push(stateDirectory);
  const binding = { kind: 'soft', digest: new Uint8Array(32), secret: new Uint8Array(32), facts: new Map() } as const;
  const node = createMeshNode({ stateDirectory, binding, name, port: 0, borderPort: BORDER, listenHosts: [host] });
  await node.start();
  nodes.push(node);
  return node;
}

async function until(condition: () => Promise<boolean> | boolean, limitMs: number): Promise<void> {
  const from = performance.now();
  while (!(await condition())) {
    if (performance.now() - from > limitMs) throw new Error(`not within ${limitMs} ms`);
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
}

beforeAll(useVirtualTime);
afterEach(async () => {
  for (const node of nodes.splice(0)) await node.stop();
  for (const path of folders.splice(0)) rmSync(path, { recursive: true, force: true });
});

test('a member asks the other mesh for a job; both see one peer, and nothing of what is behind it', async () => {
  const north = await start('north', '127.0.1.1');
  const south = await start('south', '127.0.2.1');
  await north.found({ name: 'hill', admission: 'approve', trustProfile: 'home' });
  await south.found({ name: 'valley', admission: 'approve', trustProfile: 'home' });
  const member = await start('shed', '127.0.1.2');
  const { token } = await north.invite({ role: 'member', uses: 1, expiresInMs: 3_600_000, label: null });
  await member.join({ mode: 'token', token, peers: [`127.0.1.1:${north.port}`] });
  await north.verify('shed');
  const hill = await north.federation.card([]);
  const valley = await south.federation.card([`127.0.2.1:${BORDER}`]);
  const toValley = await north.federation.read(valley);
  const toHill = await south.federation.read(hill);
  await north.federation.add({ ...toValley, exports: [] });
  // Nothing was added there yet, and it hears who wants to come.
  await until(async () => (await south.federation.view()).applicants[0]?.name === 'hill', 10_000);
  await south.federation.add({ ...toHill, exports: ['echo', 'capability'] });
  // Added once more it is tried at once.
  await north.federation.add({ ...toValley, exports: [] });
  south.federation.offer('echo', async (body) => Promise.resolve(body));
  await until(async () => (await member.federation.view()).sites[0]?.live?.capability != null, 10_000);
  const id = await member.federation.ask('valley', 'echo', Uint8Array.of(7));
  await until(() => member.federation.asked(id).state === 'done', 5_000);
  expect(member.federation.asked(id)).toMatchObject({ to: { name: 'valley' }, by: 'shed', result: Uint8Array.of(7) });
  const view = await member.federation.view();
  expect(view.sites).toHaveLength(1);
  expect(JSON.stringify(view.sites)).not.toContain('south');
  expect(JSON.stringify(await south.federation.view())).not.toMatch(/north|shed/);
});

test('C-60: a gateway without its lease sends no letter and begins no job; with the lease it goes on, over the same line', async () => {
  const north = await start('north', '127.0.1.1');
  const south = await start('south', '127.0.2.1');
  await north.found({ name: 'hill', admission: 'approve', trustProfile: 'home' });
  await south.found({ name: 'valley', admission: 'approve', trustProfile: 'home' });
  const hill = await north.federation.card([]);
  const valley = await south.federation.card([`127.0.2.1:${BORDER}`]);
  await south.federation.add({ ...(await south.federation.read(hill)), exports: ['echo'] });
  await north.federation.add({ ...(await north.federation.read(valley)), exports: [] });
  const begun: number[] = [];
  let mayEnd = false;
  south.federation.offer('echo', async (body) => {
    begun.push(...body);
    await until(() => mayEnd, 40_000);
    return body;
  });
  const ask = async (number: number): Promise<string> => north.federation.ask('valley', 'echo', Uint8Array.of(number));
  // One machine does one job at a time: the second waits in its log.
  const ids = [await ask(1)];
  await until(() => begun.length === 1, 20_000);
  const { length } = south.log();
  ids.push(await ask(2));
  await until(() => south.log().length > length, 20_000);
  // The only voter never loses it by itself; that leaders do is seen on the virtual LAN (MESH-05, MESH-07).
  const lease = vi.spyOn(south, 'leaseMs').mockReturnValue(0);
  mayEnd = true;
  ids.push(await ask(3));
  await new Promise((resolve) => setTimeout(resolve, 500));
  expect([begun, north.federation.asked(ids[0]!).state]).toEqual([[1], 'waiting']);
  lease.mockRestore();
  await south.invitations();
  await until(() => ids.every((id) => north.federation.asked(id).state === 'done'), 20_000);
  expect(begun).toEqual([1, 2, 3]);
  expect(north.recentEvents(100).filter(({ code }) => code === 'SITE_UP')).toHaveLength(1);
});

test('F-13: a new voter gets its seat though nothing passes the border, also where the first attempt fails', async () => {
  const north = await start('north', '127.0.1.1');
  const shed = await start('shed', '127.0.1.2');
  await north.found({ name: 'hill', admission: 'approve', trustProfile: 'home' });
  const { token } = await north.invite({ role: 'member', uses: 1, expiresInMs: 3_600_000, label: null });
  await shed.join({ mode: 'token', token, peers: [`127.0.1.1:${north.port}`] });
  await north.federation.card([]);
  const { self } = await north.federation.view();
  const seat = vi
    .spyOn(SiteSigner.prototype, 'seat')
    .mockRejectedValueOnce(new Error('a voter has not heard of it yet'));
  await north.addVoter('shed', false);
  await until(async () => (await north.federation.view()).self?.seats === 2, 35_000).finally(() => seat.mockRestore());
  expect((await north.federation.view()).self).toEqual({ ...self, seats: 2 });
});
