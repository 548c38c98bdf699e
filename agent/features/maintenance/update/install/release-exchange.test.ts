/** Releases between nodes: which one is worth fetching, and that an interrupted copy goes on, from whoever has it. Files are real, the line between the nodes is a function. */
import { createHash, generateKeyPairSync, randomBytes, sign } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { Fault } from '#core/errors/fault.ts';
import type { ReleaseKey } from '#core/node/minisign.ts';
import type { NodeView, StatusView } from '#mesh/node/state/views.ts';
import { statusReaders } from '#test/kit/status-readers.ts';
import { fetchFirst, fetchRelease } from './fetch.ts';
import { bringRelease, incomingPath, keepRelease, keptRelease } from './kept.ts';
import { type Offer, refuseOlder, worthFetching } from './offer.ts';
import { ReleaseExchange, type ReleaseMethod } from './release-exchange.ts';

const blake = (data: Uint8Array): string => createHash('blake2b512').update(data).digest('hex');
/** Whoever signs, as minisign does. */
function signer(id: string): { readonly key: ReleaseKey; readonly sign: (comment: string, digest: string) => string } {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519');
  return {
    key: { id, key: publicKey },
    sign: (comment, digest) => {
      const signed = sign(null, Buffer.from(digest, 'hex'), privateKey);
      const first = Buffer.concat([Buffer.from('ED'), Buffer.from(id, 'hex').reverse(), signed]);
      const last = sign(null, Buffer.concat([signed, Buffer.from(comment)]), privateKey);
      return `untrusted comment: x\n${first.toString('base64')}\ntrusted comment: ${comment}\n${last.toString('base64')}\n`;
    },
  };
}
const trusted = signer('A1B2C3D4E5F60718');
const stranger = signer('0011223344556677');
const keys = [trusted.key];

const bytes = randomBytes(1_700_000);
const digest = blake(bytes);
const signature = (comment: string, of = digest): string => trusted.sign(comment, of);
const offer: Offer = {
  version: '0.2.0',
  build: 'bbbb',
  arch: 'x64',
  bytes: bytes.length,
  digest,
  signature: signature('timestamp:200\tfile:robonet'),
};
/** Another release, signed as well. */
const other = (build: string, version: string, comment = 'timestamp:200'): Offer => {
  const of = blake(Buffer.from(build));
  return { ...offer, build, version, digest: of, signature: signature(comment, of) };
};

describe('which release is worth fetching', () => {
  const node = (name: string): { readonly aid: string; readonly name: string } => ({ aid: `rn1${name}`, name });
  const inUse = { version: '0.2.0', build: 'aaaa', signedAt: 100 };
  const found = (...offers: readonly Partial<Offer>[]) =>
    worthFetching(
      inUse,
      offers.map((one, index) => ({ node: node(String(index)), offer: { ...offer, ...one } })),
      keys,
    ).map(({ offer: { build }, holders }) => [build, holders.map(({ name }) => name).join()]);

  test('the newest first, by version, then by the time at which it was signed; each with all who have it', () => {
    expect(found({}, other('cccc', '0.10.0'), other('dddd', '0.9.9'), {})).toEqual([['cccc', '1'], ['dddd', '2'], ['bbbb', '0,3']]); // oxfmt-ignore
    expect(found({}, other('cccc', '0.2.0', 'timestamp:300'))).toEqual([['cccc', '1'], ['bbbb', '0']]); // oxfmt-ignore
  });

  test.each<readonly [string, Partial<Offer>]>([
    ['the one in use', { build: 'aaaa' }],
    ['an older version', { version: '0.1.9', signature: signature('timestamp:900') }],
    ['one that was signed earlier', { signature: signature('timestamp:99') }],
    ['one by a stranger', { signature: stranger.sign('timestamp:200', digest) }],
    [
      'one that was never signed, under the signature of another',
      { version: '9.0.0', digest: blake(Buffer.from('junk')) },
    ],
    [
      'one with a later time than was signed',
      { signature: signature('timestamp:200').replace('timestamp:200', 'timestamp:900') },
    ],
    ['one without a signature', { signature: 'none' }],
  ])('never %s', (_, one) => {
    expect(found(one)).toEqual([]);
  });

  test.each([
    ['0.1.9', 900, 'its version is lower'],
    ['0.2.0', 99, 'it was signed earlier'],
    ['0.2.0', 0, 'its signature has no date'],
  ])('a file with an older one is refused: %s, signed at %i', (version, signedAt, why) => {
    expect(() => {
      refuseOlder({ version, build: 'bbbb', signedAt }, inUse);
    }).toThrow(`release ${version} (bbbb) is older than 0.2.0 (aaaa), which is in use: ${why}`);
  });

  test('the same one, a newer one, and any of this version where nobody knows when the one in use was signed, are taken', () => {
    refuseOlder({ ...inUse, signedAt: 0 }, inUse);
    refuseOlder({ version: '0.3.0', build: 'bbbb', signedAt: 0 }, inUse);
    refuseOlder({ version: '0.2.0', build: 'bbbb', signedAt: 100 }, inUse);
    refuseOlder({ version: '0.2.0', build: 'bbbb', signedAt: 1 }, { ...inUse, signedAt: 0 });
  });
});

describe('a release on its way', () => {
  let folder = '';
  let away: Set<string>;
  /** Bytes that still go over the line before it breaks. */
  let left: number;
  const place = (name: string): string => join(folder, name);

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'release-'));
    away = new Set();
    left = Infinity;
    writeFileSync(place('file'), bytes);
    for (const name of ['one', 'two']) {
      await bringRelease(place(name), place('file'), offer);
      keepRelease(place(name), offer);
    }
  });
  afterEach(() => {
    rmSync(folder, { recursive: true });
  });

  const nodes = ['one', 'two', 'three'].map(
    (name) =>
      ({
        aid: `rn1${name}`,
        name,
        self: name === 'three',
        liveness: 'up',
        trust: { may: ['call-read-only'] },
      }) as unknown as NodeView,
  );
  const releases = (name: string): ReleaseExchange =>
    new ReleaseExchange(
      {
        ...statusReaders(() => ({ nodes, self: nodes[2] }) as unknown as StatusView),
        record: () => undefined,
        request: async (aid, verb, body) => {
          const to = aid.slice(3);
          if (away.has(to) || left <= 0) throw new Fault('RN-MESH-023', `there is no link to ${to}`);
          const answer = releases(to).answer(verb as ReleaseMethod, body);
          left -= answer.length;
          return answer;
        },
      },
      {
        async *open(aid, _method, { offset }) {
          for (let at = offset; ;) {
            const chunk = await releases(name).read(aid, digest, at);
            if (chunk.length === 0) return;
            at += chunk.length;
            yield chunk;
          }
        },
      },
      place(name),
    );
  const read = (aid: string, offset: number) => releases('three').download(aid, digest, offset);
  const notes: string[] = [];
  const fetching = async (signal = new AbortController().signal): Promise<string> => {
    const holders = (await releases('three').offers('x64')).map(({ node }) => node);
    return fetchRelease({
      read,
      stateDirectory: place('three'),
      offer,
      holders,
      note: (text) => notes.push(text),
      signal,
    });
  };

  test('is offered to the right processors, and arrives whole; who has it passes it on', async () => {
    expect((await releases('three').offers('x64')).map(({ node }) => node.name)).toEqual(['one', 'two']);
    expect(await releases('three').offers('arm64')).toEqual([]);
    const file = await fetching();
    expect(readFileSync(file).equals(bytes)).toBe(true);
    keepRelease(place('three'), offer);
    expect(readdirSync(place('three/release')).toSorted()).toEqual(['offer.json', 'signed']);
    expect(keptRelease(place('three'))).toEqual(offer);
  });

  test('is not begun on a disk that it would fill, and its partial download is deleted', async () => {
    const stateDirectory = place('three');
    writeFileSync(incomingPath(stateDirectory, offer), 'part');
    const huge = { ...offer, bytes: 2 ** 52 };
    const { signal } = new AbortController();
    const fetched = fetchRelease({ read, stateDirectory, offer: huge, holders: [], note: () => undefined, signal });
    await expect(fetched).rejects.toThrow('more space on the system disk');
    expect(readdirSync(place('three/release'))).toEqual([]);
  });

  test('goes on where it was interrupted, from another neighbour', async () => {
    left = 900_000;
    const interrupt = new AbortController();
    const first = fetching(interrupt.signal);
    await expect.poll(() => left).toBeLessThanOrEqual(0);
    interrupt.abort();
    await expect(first).rejects.toThrow();
    const [partial] = readdirSync(place('three/release'));
    const size = readFileSync(place(`three/release/${partial!}`)).length;
    expect(size).toBeGreaterThan(300_000);
    away.add('one');
    left = bytes.length - size + 100_000;
    notes.length = 0;
    expect(readFileSync(await fetching()).equals(bytes)).toBe(true);
    expect(notes[0]).toMatch(/already downloaded$/);
  });

  test('comes from whoever has what was signed, where others send something else or say too much of it', async () => {
    writeFileSync(place('one/release/signed'), randomBytes(bytes.length));
    const file = await fetching();
    expect(readFileSync(file).equals(bytes)).toBe(true);
    rmSync(file);
    const [liar, honest] = (await releases('three').offers('x64')).map(({ node }) => node);
    const candidates = [
      { offer: { ...offer, version: '9.0.0', bytes: 5_000 }, holders: [liar!] },
      { offer, holders: [honest!] },
    ];
    const source = {
      read: releases('three').download.bind(releases('three')),
      stateDirectory: place('three'),
      note: () => undefined,
      signal: AbortSignal.any([]),
    };
    expect(await fetchFirst(candidates, source, (candidate) => candidate.offer.version)).toBe('0.2.0');
  });

  test('half a copy is none', async () => {
    writeFileSync(place('one/release/signed'), bytes.subarray(1));
    expect(keptRelease(place('one'))).toBeUndefined();
    expect((await releases('three').offers('x64')).map(({ node }) => node.name)).toEqual(['two']);
  });
});
