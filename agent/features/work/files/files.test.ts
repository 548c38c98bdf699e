import { createHash, randomBytes } from 'node:crypto';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeEach, describe, expect, it } from 'vitest';
import { thisMachine } from '#agent/features/work/actions/machine.ts';
import { placeFile } from '#agent/features/work/actions/placing.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import { Fault } from '#core/errors/fault.ts';
import { commandOf } from '#test/kit/commands.ts';
import { type FakeAgent, startFakeAgent } from '#test/kit/fake-agent.ts';
import { fileStreamsOver, NO_STREAMS } from '#test/kit/streams.ts';
import { StagingArea } from './staging-area.ts';
import { FILE_LIMITS } from './public/limits.ts';
import { withPublicFile } from './public-file.ts';
import { Transfers } from './transfers.ts';

const folder = mkdtempSync(join(tmpdir(), 'files-'));
chmodSync(folder, 0o755);
afterAll(() => {
  rmSync(folder, { recursive: true, force: true });
});
const digestOf = (data: Uint8Array): string => createHash('sha256').update(data).digest('hex');
const text = async (path: string): Promise<string> => withPublicFile(path, (fd) => readFileSync(fd, 'utf8'));

describe('a file is handed out (Q-27)', () => {
  it('only where everybody may read it, by its own place', async () => {
    const [open, shut, link] = ['open', 'shut', 'link'].map((name) => join(folder, name));
    mkdirSync(join(folder, 'closed'));
    for (const path of [open!, shut!, join(folder, 'closed', 'open')]) writeFileSync(path, 'text', { mode: 0o644 });
    chmodSync(shut!, 0o640);
    chmodSync(join(folder, 'closed'), 0o700);
    symlinkSync(open!, link!);
    symlinkSync(folder, join(folder, 'way'));
    expect(await text(open!)).toBe('text');
    for (const [path, why] of [
      [shut!, 'is not world-readable'],
      [join(folder, 'closed', 'open'), 'is not world-accessible'],
      [link!, 'is a symbolic link'],
      [join(folder, 'way', 'open'), 'is a symbolic link'],
      [folder, 'is not a regular file'],
      [join(folder, 'none'), 'does not exist'],
      [`${folder}/../etc/passwd`, 'is not an absolute path'],
      ['/proc/self/environ', 'is not an absolute path'],
      ['/etc/shadow', 'is not world-readable'],
    ] as const)
      await expect(text(path), path).rejects.toThrow(why);
  });
});

describe('a file that is brought (Q-28)', () => {
  const data = randomBytes(1_000);
  const digest = digestOf(data);

  it('goes on where it was interrupted, and takes no piece twice or out of place', () => {
    const staging = new StagingArea(join(folder, 'arrivals'));
    const take = (offset: number, end: number): number =>
      staging.take({ digest, size: 1_000, offset, data: data.subarray(offset, end) }, 'rn1shed');
    expect([take(0, 0), take(500, 1_000), take(0, 600), take(0, 600), take(500, 1_000), take(600, 1_000)]).toEqual([
      0, 0, 600, 600, 600, 1_000,
    ]);
    expect(readFileSync(staging.pathOf(digest, 'rn1shed')).equals(data)).toBe(true);
    expect(statSync(staging.pathOf(digest, 'rn1shed')).mode & 0o777).toBe(0o600);
    expect(() => staging.take({ digest: 'f'.repeat(64), size: 10, offset: 0, data }, 'rn1shed')).toThrow(
      'received more than',
    );
    expect(() =>
      staging.take({ digest: 'f'.repeat(64), size: FILE_LIMITS.fileBytesMax + 1, offset: 0, data }, 'rn1shed'),
    ).toThrow('exceeds the upload limit');
  });

  it('is safe from every other member, whatever is said of its size', () => {
    const staging = new StagingArea(join(folder, 'safe'));
    staging.take({ digest, size: 1_000, offset: 0, data }, 'rn1shed');
    for (const size of [0, 1, 1_000])
      staging.take({ digest, size, offset: 0, data: new Uint8Array(size === 0 ? 0 : 1) }, 'rn1liar');
    expect(readFileSync(staging.pathOf(digest, 'rn1shed')).equals(data)).toBe(true);
  });

  it('finds no more room by being begun many times', () => {
    const staging = new StagingArea(join(folder, 'many'));
    const begin = (name: string, offset = 0) =>
      staging.take({ digest: name.repeat(64), size: 1_000, offset, data: data.subarray(0, 1) }, 'rn1liar');
    expect([begin('a'), begin('b')]).toEqual([1, 1]);
    // Holes: as long as they say, and nothing on the disk.
    truncateSync(staging.pathOf('b'.repeat(64), 'rn1liar'), FILE_LIMITS.waitingBytesMax - 500);
    expect(() => begin('a', 1)).toThrow('exceeds the upload limit');
    rmSync(staging.pathOf('b'.repeat(64), 'rn1liar'));
    expect(begin('a', 1)).toBe(2);
    for (let count = 1; count < FILE_LIMITS.waitingFilesMax; count += 1)
      writeFileSync(join(folder, 'many', String(count)), '');
    expect(() => begin('b')).toThrow('other uploads are awaiting approval');
    expect(begin('a', 2)).toBe(3);
  });

  it.runIf(process.getuid?.() === 0)(
    'touches nothing else, whatever the owner of the folder exchanges meanwhile',
    async () => {
      const home = join(folder, 'home');
      const victim = join(folder, 'victim');
      const away = join(folder, 'away');
      const exchange = `for new in ${home}/.robonet-*; do rm -f "$new"; ln -s ${victim} "$new"; done`;
      for (const [program, does] of [
        ['mktemp', `new=$(/usr/bin/mktemp "$@"); cd ${home}; rm -f "$new"; ln -s ${victim} "$new"; echo "$new"`],
        ['sha256sum', `/usr/bin/sha256sum; ${exchange}`],
        ['mktemp', `mv ${home} ${home}.old; ln -s ${away} ${home}; /usr/bin/mktemp "$@"`],
      ] as const) {
        for (const path of [home, `${home}.old`, away]) rmSync(path, { recursive: true, force: true });
        for (const path of [home, away]) mkdirSync(path);
        writeFileSync(victim, 'secret', { mode: 0o600 });
        const staging = new StagingArea(join(folder, 'arrivals'));
        staging.take({ digest, size: 1_000, offset: 0, data }, 'rn1shed');
        const bin = mkdtempSync(join(folder, 'bin-'));
        writeFileSync(join(bin, program), `#!/bin/sh\n${does}\n`, { mode: 0o755 });
        const { run } = thisMachine();
        const machine = {
          ...thisMachine(),
          hasSystemd: false,
          run: (command: readonly string[], ms: number) => run(['env', `PATH=${bin}:/usr/bin:/bin`, ...command], ms),
        };
        await placeFile(machine, staging)
          .act([join(home, 'place'), digest, '0755'], 'rn1shed')
          .catch(() => undefined);
        expect([readFileSync(victim, 'utf8'), statSync(victim).mode & 0o777, readdirSync(away)], does).toEqual([
          'secret',
          0o600,
          [],
        ]);
      }
    },
  );

  it.runIf(process.getuid?.() === 0)(
    'comes to its place as a whole, with the right checksum, or not at all',
    async () => {
      const staging = new StagingArea(join(folder, 'arrivals'));
      staging.take({ digest, size: 1_000, offset: 0, data }, 'rn1shed');
      const performer = placeFile({ ...thisMachine(), hasSystemd: false }, staging);
      const place = join(folder, "it's $HOME");
      const other = join(folder, 'other');
      writeFileSync(other, 'old', { mode: 0o600 });
      symlinkSync('/etc', join(folder, 'etc'));
      expect(await performer.look([place, digest, '0755'])).toEqual({ can: true, text: `creates ${place}` });
      expect(await performer.look([other, digest, '0755'])).toEqual({ can: true, text: `replaces ${other} (3 bytes)` });
      expect(await performer.look([join(folder, 'etc', 'x'), digest, '0755'])).toMatchObject({
        can: false,
        text: expect.stringContaining('the real path is /etc'),
      });
      for (const path of ['relative', '/a/../b', '/a//b', '/a\n/b', '/'])
        expect(await performer.look([path, digest, '0755']), path).toMatchObject({ can: false });
      writeFileSync(staging.pathOf('f'.repeat(64), 'rn1shed'), 'forged');
      await expect(performer.act([other, 'f'.repeat(64), '0755'], 'rn1shed')).rejects.toThrow(
        'the checksum does not match',
      );
      expect(readFileSync(other, 'utf8')).toBe('old');
      expect(existsSync(staging.pathOf('f'.repeat(64), 'rn1shed'))).toBe(false);
      expect(await performer.act([place, digest, '0755'], 'rn1shed')).toBe(`wrote ${place}`);
      expect([
        readFileSync(place).equals(data),
        statSync(place).mode & 0o777,
        existsSync(staging.pathOf(digest, 'rn1shed')),
      ]).toEqual([true, 0o755, false]);
      staging.take({ digest, size: 1_000, offset: 0, data }, 'rn1shed');
      await performer.act([other, digest, '0755'], 'rn1shed');
      // Its owner's rights stay.
      expect(statSync(other).mode & 0o777).toBe(0o600);
      expect(readdirSync(folder).filter((name) => name.startsWith('.robonet'))).toEqual([]);
    },
  );
});

describe('pieces', () => {
  it('are as large as the link takes them, which is found out once', async () => {
    const asked: number[] = [];
    const other = { aid: 'rn1shed', name: 'shed', fingerprint: 'x', self: false };
    const there = new Transfers(
      {
        status: () => ({ nodes: [other], self: other }) as never,
        request: () => Promise.reject(new Error('it asks nobody')),
      },
      NO_STREAMS,
      new StagingArea(folder),
    );
    const request = async (_aid: string, verb: string, body: Uint8Array): Promise<Uint8Array> => {
      const answer = await there.answer(verb as 'file.read', body, 'rn1attic');
      asked.push(Math.max(answer.length, body.length));
      if (answer.length > 3_936) throw new Fault('RN-MESH-022', 'shed: the answer is too large');
      if (body.length > 3_936) throw new Fault('RN-MESH-025', 'too large');
      return answer;
    };
    const transfers = new Transfers(
      { status: () => ({ nodes: [other], self: other }) as never, request },
      NO_STREAMS,
      new StagingArea(folder),
    );
    const data = randomBytes(200_000);
    writeFileSync(join(folder, 'far'), data, { mode: 0o644 });
    const piece = await transfers.read('shed', { path: join(folder, 'far'), offset: 0 });
    expect([piece.data.length, asked.length]).toEqual([3_000, 3]);
    expect((await transfers.read('shed', { path: join(folder, 'far'), offset: 3_000 })).data).toEqual(
      Uint8Array.from(data.subarray(3_000, 6_000)),
    );
    expect(asked).toHaveLength(4);
    expect(await transfers.bring('shed', { digest: digestOf(data), size: data.length, offset: 0, data })).toBe(3_000);
    // What is refused there is said here under its own code, and not asked again.
    await expect(transfers.read('shed', { path: '/etc/shadow', offset: 0 })).rejects.toMatchObject({
      code: 'RN-FILE-001',
      message: expect.stringMatching(/^shed: \S+ is not world-readable/),
    });
    expect(asked).toHaveLength(6);
  });
});

describe('robonet file', () => {
  const here = { aid: 'rn1attic', name: 'attic', fingerprint: 'AAAA-AAAA-AAAA-AAAA', self: true, liveness: 'up' };
  const large = randomBytes(FILE_LIMITS.pieceBytesMax * 2 + 5);
  const source = join(folder, 'large');
  const staging = new StagingArea(join(folder, 'arrivals'));
  const status = { nodes: [here], self: here } as unknown as StatusAnswer; // as much as is looked at
  const transfers = new Transfers(
    { status: () => status, request: () => Promise.reject(new Error('nobody else is there')) },
    fileStreamsOver(() => transfers),
    staging,
  );
  let agent: FakeAgent;
  let afterStat: () => void;

  beforeEach(async () => {
    afterStat = () => undefined;
    writeFileSync(source, large, { mode: 0o644 });
    const plan = {
      what: 'put a file',
      risk: 'service',
      targets: [{ ...here, voter: true, text: 'makes it' }],
      left: [],
      needed: 1,
      voters: 1,
      person: true,
    };
    agent = await startFakeAgent({
      status: () => status,
      'files.stat': ({ node, path }) => transfers.stat(node, path).finally(afterStat),
      'files.download': ({ node, ...range }) => transfers.download(node, range),
      'files.upload': async ({ node, ...file }, { body }) => ({ length: await transfers.upload(node, file, body) }),
      'file-bring': async ({ node, data, ...piece }) => ({
        there: await transfers.bring(node, { ...piece, data: Buffer.from(data, 'base64') }),
      }),
      act: ({ action, dryRun }) => ({ ...plan, action, request: dryRun ? null : commandOf().id }),
      request: () => commandOf({ phase: 'done', outcomes: [{ ...here, result: 'done', why: 'it is there' }] }),
    });
  });
  afterEach(() => agent.stop());

  it('get writes the whole file or nothing', async () => {
    const to = join(folder, 'got');
    expect(await agent.robonet(['file', 'get', `attic:${source}`, to, '--json'])).toMatchObject({ code: 0 });
    expect(readFileSync(to).equals(large)).toBe(true);
    expect(await agent.robonet(['file', 'get', 'attic:/etc/shadow', to])).toMatchObject({
      code: 65,
      err: expect.stringContaining('RN-FILE-001'),
    });
    expect(readFileSync(to).equals(large)).toBe(true);
    expect(readdirSync(folder).filter((name) => name.endsWith('.part'))).toEqual([]);
    for (const words of [['/etc/hostname'], ['attic:etc/hostname']])
      expect((await agent.robonet(['file', 'get', ...words])).code).toBe(64);
  });

  it.each([join(folder, 'spoilt'), '-'])('get says so where what came is not what is there (to %s)', async (to) => {
    afterStat = () => writeFileSync(source, 'other');
    expect(await agent.robonet(['file', 'get', `attic:${source}`, to])).toMatchObject({
      code: 75,
      err: expect.stringContaining('RN-FILE-003'),
    });
    expect(readdirSync(folder)).not.toContain('spoilt');
  });

  it('put brings it piece by piece, then asks the mesh for the very bytes', async () => {
    const { code, out } = await agent.robonet(['file', 'put', source, 'attic:/srv/large']);
    expect([code, out]).toEqual([0, 'attic: it is there\n']);
    const digest = digestOf(large);
    expect(readFileSync(staging.pathOf(digest, here.aid)).equals(large)).toBe(true);
    expect(agent.calls.filter(([method]) => method === 'act').at(-1)?.[1]).toMatchObject({
      action: 'put-file',
      words: ['/srv/large', digest, '0644'],
      on: ['rn1attic'],
    });
    await agent.robonet(['file', 'put', source, 'attic:/srv/large']);
    // Nothing is sent twice: it is asked only how much is there.
    expect(agent.calls.filter(([method]) => method === 'files.upload')).toHaveLength(1);
    for (const words of [['/srv/large'], ['attic:/srv/large', '--all']])
      expect((await agent.robonet(['file', 'put', source, ...words])).code).toBe(64);
    expect((await agent.robonet(['file', 'put', join(folder, 'none'), 'attic:/srv/x'])).code).toBe(65);
  });
});
