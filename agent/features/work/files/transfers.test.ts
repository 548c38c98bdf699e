import { execFileSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import {
  appendFileSync,
  chmodSync,
  chownSync,
  linkSync,
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { writeLocalFile } from './public/local-file.ts';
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

describe('files over streams', () => {
  beforeEach(() => {
    data = randomBytes(6_000_000);
    writeFileSync(path, data, { mode: 0o644 });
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
    expect(readdirSync(mesh.folder).filter((name) => name.endsWith('.part'))).toEqual([]);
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

describe('the target of get', () => {
  let folder;
  const get = (to) => attic.robonet(['file', 'get', `shed:${path}`, to]);
  beforeEach(() => {
    folder = mkdtempSync(join(mesh.folder, 'target-'));
    writeFileSync(path, 'new', { mode: 0o644 });
  });

  it('keeps its mode and owner, and may have the longest name', async () => {
    const to = join(folder, 'n'.repeat(255));
    const owner = process.getuid() === 0 ? 1_234 : process.getuid();
    writeFileSync(to, 'old', { mode: 0o600 });
    chownSync(to, owner, process.getgid());
    expect(await get(to)).toMatchObject({ code: 0 });
    expect([readFileSync(to, 'utf8'), lstatSync(to).mode & 0o777, lstatSync(to).uid]).toEqual(['new', 0o600, owner]);
  });

  it('is refused if it is a pipe, also inside a folder or behind a link', async () => {
    const pipe = join(folder, 'source');
    const link = join(folder, 'link');
    execFileSync('mkfifo', [pipe]);
    symlinkSync(pipe, link);
    for (const to of [pipe, folder, link])
      expect(await get(to)).toMatchObject({ code: 65, err: expect.stringContaining('is not a regular file') });
    expect([lstatSync(pipe).isFIFO(), lstatSync(link).isSymbolicLink()]).toEqual([true, true]);
  });

  it('is behind a link only if the link was typed', async () => {
    const file = join(folder, 'file');
    const link = join(folder, 'source');
    writeFileSync(file, 'old');
    symlinkSync(file, link);
    expect(await get(link)).toMatchObject({ code: 0 });
    expect([readFileSync(file, 'utf8'), lstatSync(link).isSymbolicLink()]).toEqual(['new', true]);
    writeFileSync(file, 'old');
    expect(await get(folder)).toMatchObject({ code: 0 });
    expect([readFileSync(file, 'utf8'), readFileSync(link, 'utf8')]).toEqual(['old', 'new']);
  });

  it('has no partial file left after a killed attempt and a good one', async () => {
    const to = join(folder, 'got');
    const kept = join(mesh.folder, 'kept');
    let partial;
    await writeLocalFile({ path: to, mode: 0, signal: new AbortController().signal }, async () => {
      partial = join(folder, readdirSync(folder)[0]);
      linkSync(partial, kept);
    });
    linkSync(kept, partial);
    expect(await get(to)).toMatchObject({ code: 0 });
    expect(readdirSync(folder)).toEqual(['got']);
  });

  it('is whole after two downloads at once', async () => {
    const to = join(folder, 'got');
    data = randomBytes(6_000_000);
    writeFileSync(path, data);
    expect(await Promise.all([get(to), get(to)])).toMatchObject([{ code: 0 }, { code: 0 }]);
    expect(sha256(readFileSync(to))).toBe(sha256(data));
  });
});
