import { createHash, randomBytes } from 'node:crypto';
import { appendFileSync, chmodSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { startAgents } from '#test/kit/agents.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });
const sha256 = (bytes) => createHash('sha256').update(bytes).digest('hex');
let mesh, attic, shed, path, data;

beforeAll(async () => {
  mesh = await startAgents(['attic', 'shed']);
  [attic, shed] = mesh.agents;
  chmodSync(mesh.folder, 0o755);
  path = join(mesh.folder, 'source');
});
afterAll(() => mesh.stop());
afterEach(() => void vi.restoreAllMocks());

/** Downloads the file, and runs `disturb` after its first chunk. */
async function download(disturb) {
  const { version } = await attic.client.call('files.stat', { node: 'shed', path });
  const chunks = [];
  for await (const chunk of attic.client.stream('files.download', { node: 'shed', path, offset: 0, version }))
    if (chunks.push(chunk) === 1) await disturb();
  return Buffer.concat(chunks);
}

describe.each([
  ['streams', true],
  ['version 1 calls', false],
])('files over %s', (_name, hasStreams) => {
  beforeEach(() => {
    data = randomBytes(6_000_000);
    writeFileSync(path, data, { mode: 0o644 });
    if (!hasStreams) vi.spyOn(attic.node.streams, 'isSupportedBy').mockReturnValue(false);
  });

  it.each([0, 1_100_000])('get copies %i bytes, and a refusal leaves the target alone', async (size) => {
    const to = join(mesh.folder, 'got');
    const digest = sha256(data.subarray(0, size));
    writeFileSync(path, data.subarray(0, size));
    expect(JSON.parse((await attic.robonet(['file', 'get', `shed:${path}`, to, '--json'])).out)).toMatchObject({
      size,
      digest,
    });
    expect(await attic.robonet(['file', 'get', `shed:${path}-missing`, to])).toMatchObject({ code: 65 });
    expect(sha256(readFileSync(to))).toBe(digest);
    expect(readdirSync(mesh.folder).filter((name) => name.includes('.part-'))).toEqual([]);
  });

  it('a download fails if the file changes', async () => {
    await expect(download(() => appendFileSync(path, 'more'))).rejects.toMatchObject({ code: 'RN-FILE-003' });
  });

  it('a download resumes after the other agent has restarted', async () => {
    expect(sha256(await download(() => shed.stop().then(shed.start)))).toBe(sha256(data));
  });

  it('an upload resumes at its offset, and cannot exceed its size', async () => {
    const file = { node: 'shed', digest: sha256(data), size: 1_000_000 };
    const upload = (offset, end) =>
      attic.client.call('files.upload', { ...file, offset }, { body: [data.subarray(offset, end)] });
    expect(await upload(0, 400_000)).toEqual({ length: 400_000 });
    expect(await upload(400_000, file.size)).toEqual({ length: file.size });
    await expect(upload(file.size, file.size + 1)).rejects.toMatchObject({ code: 'RN-FILE-002' });
    const stored = readFileSync(
      join(shed.directory, 'state/arrivals', `${file.digest}-${attic.node.status().self.aid}`),
    );
    expect(stored.equals(data.subarray(0, file.size))).toBe(true);
  });
});
