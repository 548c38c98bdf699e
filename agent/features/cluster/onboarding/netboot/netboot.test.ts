/** The agent's side of a network boot. No node takes the role, so nothing scans or listens on this machine's LAN. */
import { execFile } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { zstdCompressSync } from 'node:zlib';
import { afterAll, expect, test, vi } from 'vitest';
import { DAY, HOUR } from '#core/time/time.ts';
import { featuresWith, startAgents } from '#test/kit/agents.ts';
import { hideFromAgents } from '#test/kit/builtins.ts';
import { diskOf } from '#test/kit/pc-disks.ts';
import { maintainerIn } from '#test/kit/release-folder.ts';
import { stageFacts } from '#test/kit/stage-facts.ts';
import { NETWORK_SCRIPT } from '../installer/shell/scripts.ts';
import { isConfirmedByRole } from '../public/confirmation.ts';
import { NETBOOT_FILES, releasedName } from '../public/netboot-files.ts';
import { requestInstallation } from './confirm.ts';
import { netbootHandler } from './http.ts';
import { PcRegistry } from './pc-registry.ts';
import { copyRelease } from './release-copy.ts';

hideFromAgents('systemd');
const MAC = '3c:d9:2b:00:00:01';
const top = mkdtempSync(join(tmpdir(), 'netboot-'));
const { folder, publish, publicKey } = maintainerIn(top);
const serve = vi.fn(({ url }, response) => response.end(readFileSync(join(folder, url))));
const server = createServer(serve).listen(0, '127.0.0.1');
await once(server, 'listening');
const url = `http://127.0.0.1:${server.address().port}`;
vi.stubGlobal('ROBONET_PUBLISHER', JSON.stringify({ url, keys: [publicKey()], formerKeys: [] }));

const features = featuresWith('onboarding', ({ api }) => ({
  api: {
    ...api,
    'onboarding.role': () => ({ pcs: pcs.views() }),
    'onboarding.install': async (input, { principal: by }) => ({
      request: await requestInstallation(platform, input, {
        pcs: pcs.views(),
        holders: [platform.members.self().aid],
        by,
      }),
    }),
  },
}));
const mesh = await startAgents(['a'], { features });
const [a] = mesh.agents;
const platform = a.platform('onboarding');
const lobby = [];
let laterMs = 0;
const node = { status: () => ({ requests: lobby }), approve: vi.fn(), record: vi.fn() };
const { store, state, members } = platform;
const holder = { store, state, members, node, clock: { mono: () => 0, wall: () => Date.now() + laterMs } };
const pcs = new PcRegistry(holder, false);
afterAll(async () => {
  await mesh.stop();
  server.close();
  vi.unstubAllGlobals();
  rmSync(top, { recursive: true });
});

const USED = diskOf('sda', 'used', { contents: 'ntfs' });
const report = (phase) => pcs.onReport(MAC, { phase, model: 'Mini', disks: [USED], error: '' });
const install = (...words) => a.robonet(['colonize', 'install', '3C-D9-2B-00-00-01', ...words]);
const machine = (fingerprint, mac = MAC) => ({
  aid: fingerprint,
  fingerprint,
  joinedAt: Date.now(),
  capabilities: { macs: [mac] },
});

test('a PC that only claims to be installed is not admitted', async () => {
  lobby.push(machine('other', '3c:d9:2b:00:00:02'), machine('pc'));
  report('written');
  await pcs.admitInstalled();
  expect(node.approve).not.toHaveBeenCalled();
});

test('a used PC is left alone, also after a restart of the node, until a confirmation names its disk', async () => {
  expect(report('started')).toBe('leave');
  pcs.save();
  expect(new PcRegistry(holder, true).ignored()).toContain(MAC);
  expect((await a.robonet(['requests'])).out).toMatch(/Mini \(3c.*left unchanged\n.*NTFS/);
  expect((await install()).err).toContain('Name one with --erase');
  expect((await install('--erase', 'sda', '--dry-run')).out).toContain('PERMANENTLY ERASE');
  await expect(a.client.call('onboarding.install', { mac: MAC, disk: '0'.repeat(16) })).rejects.toThrow('such disk');
  expect(report('started')).toBe('leave');
  expect((await install('--erase', 'sda')).out).toContain('start the PC from the network again');
  expect(pcs.ignored()).not.toContain(MAC);
  await install('--cancel');
  expect(report('started')).toBe('leave');
  await install('--erase', '/dev/sda');
  expect(report('started')).toEqual(USED);
});

test('an installation admits and confirms one machine, soon, and only if no other claims its address', async () => {
  report('written');
  lobby.push(machine('rival'));
  await pcs.admitInstalled();
  lobby.pop();
  laterMs = 2 * HOUR;
  await pcs.admitInstalled();
  expect(node.approve).not.toHaveBeenCalled();
  expect(pcs.problems()).toMatchObject([{ text: expect.stringContaining('has not joined') }]);
  laterMs = 0;
  await pcs.admitInstalled();
  await pcs.admitInstalled();
  expect(node.approve.mock.calls).toEqual([['pc']]);
  const claimants = [machine('pc'), machine('rival'), { ...machine('pc'), joinedAt: Date.now() + 2 * DAY }];
  expect(claimants.map((each) => isConfirmedByRole(platform, each))).toEqual([true, false, false]);
  await install('--cancel');
  expect(isConfirmedByRole(platform, machine('pc'))).toBe(false);
});

test('only signed files are kept, a download resumes, and a complete copy needs no server', async () => {
  expect(serve).not.toHaveBeenCalled();
  const image = 'robonet-mini-pc.img.xz';
  const files = Object.fromEntries([image, ...NETBOOT_FILES.map(releasedName)].map((name) => [name, name]));
  const copy = () => copyRelease(platform, { url, revision: 1, signal: platform.signal });
  await publish('9.0.0');
  await expect(copy()).rejects.toThrow('without the PC image');
  await publish('9.0.0', { files, keys: ['stranger'] });
  await expect(copy()).rejects.toThrow('signature');
  await publish('9.0.0', { files });
  writeFileSync(join(folder, image), image.toUpperCase());
  await expect(copy()).rejects.toThrow('does not match');
  writeFileSync(join(folder, image), image);
  truncateSync((await copy())('image').path, 5);
  writeFileSync((await copy())('image').path, image.toUpperCase());
  await expect(copy()).rejects.toThrow('was damaged');
  await copy();
  serve.mockClear();
  expect(readFileSync((await copy())('image').path, 'utf8')).toBe(image);
  expect(serve).not.toHaveBeenCalled();
});

test('the script installs an empty disk file over HTTP, and its PC then gets no answer', async () => {
  const mac = '3c:d9:2b:00:00:03';
  const packed = zstdCompressSync(Buffer.alloc(2 * 1024 ** 2, 'image'));
  const image = { path: join(top, 'image'), bytes: packed.length, sha256: hash('sha256', packed) };
  writeFileSync(image.path, packed);
  stageFacts(top, {
    '/sys/sda/size': '16000000',
    '/sys/sda/device/model': 'SSD',
    '/sys/sda/queue/logical_block_size': '512',
    '/sda': '',
  });
  truncateSync(join(top, 'sda'), 16e6 * 512);
  const registry = new PcRegistry(holder, true);
  serve.mockImplementation(
    netbootHandler({ pcs: registry, copy: () => image, mesh: () => ({ mesh: 'home' }), onChange: vi.fn() }),
  );
  const env = { PATH: '/usr/sbin:/usr/bin', SYS: join(top, 'sys'), DEV: top, WORK: top, SERVER: `${url}/${mac}` };
  const script = `${NETWORK_SCRIPT}put_seed() { cat "$WORK/robonet.yaml"; }; sleep() { exit 1; }; follow_orders`;
  const { stdout } = await promisify(execFile)('bash', ['--norc', '-c', script], { env });
  expect(stdout).toMatch(/^mesh: home$.*^name: pc-000003$/ms);
  expect(registry.views().at(-1)).toMatchObject({ mac, state: 'installed', disks: [{ state: 'used' }] });
  expect((await fetch(`${env.SERVER}/vmlinuz`)).status).toBe(404);
  const rest = await fetch(`${env.SERVER}/vmlinuz`, { headers: { range: 'bytes=5-' } });
  expect(Buffer.from(await rest.arrayBuffer())).toEqual(packed.subarray(5));
  expect(registry.ignored()).toContain(mac);
});
