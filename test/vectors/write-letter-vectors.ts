/**
 * Writes the frozen vectors of what crosses the border of a mesh (docs/internals/protocols/federation.md §3): letters with their meaning,
 * letters that are refused, and a site whose voters change. Run once per protocol version and review the difference.
 *
 *   node test/vectors/write-letter-vectors.ts
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { hex } from '#core/bytes/bytes.ts';
import { encodeRmp } from '#core/msgpack/encode.ts';
import type { RmpInput } from '#core/msgpack/value.ts';
import { signStand, type Stand } from '#mesh/federation/backing.ts';
import { encodeFederationMessage, type FederationMessage, SITE_MESSAGE_ID_BYTES, messageHead, NO_MESSAGES } from '#mesh/federation/message.ts';
import { FEDERATION_LIMITS as LIMITS } from '#mesh/federation/limits.ts';
import { type SiteKeys, signSiteKeys, takeSiteKeys, writeSiteKeys } from '#mesh/federation/site-keys.ts';
import { bytesFor, crypto } from '#test/kit/identities.ts';

const site = (name: string): Uint8Array => bytesFor(`site ${name}`, 32);
const hill = site('hill');
const valley = site('valley');
const far = Array.from({ length: LIMITS.hopsMax + 1 }, (_, at) => site(`${at}`));
const id = bytesFor('request', SITE_MESSAGE_ID_BYTES);
const ask: FederationMessage = { way: [hill, valley], id, content: { kind: 'ask', job: 'drill', body: Uint8Array.of(1, 2) } };

const accepted: readonly (readonly [string, FederationMessage])[] = [
  ['a request', ask],
  ['a request over as many borders as there may be', { ...ask, way: far }],
  ['a result', { way: [valley, hill], id, content: { kind: 'done', body: new Uint8Array(0) } }],
  ['a refusal', { way: [valley, hill], id, content: { kind: 'refused', why: 'not-exported' } }],
];

const plain = { v: 1, t: 'ask', w: [hill, valley], i: id, j: 'drill', b: new Uint8Array(0) } satisfies Record<string, RmpInput>;
const refused: readonly (readonly [string, string, RmpInput])[] = [
  ['a way to nobody', 'F-8', { ...plain, w: [hill] }],
  ['a way in a circle', 'F-10', { ...plain, w: [hill, valley, hill] }],
  ['a way over too many borders', 'F-10', { ...plain, w: [...far, hill] }],
  ['another version', 'F-8', { ...plain, v: 2 }],
  ['a job without a name', 'F-5', { ...plain, j: '' }],
  ['a job that is a path', 'F-5', { ...plain, j: '../drill' }],
  ['too large arguments', 'F-8', { ...plain, b: new Uint8Array(LIMITS.messageBodyBytesMax + 1) }],
  ['a refusal in words of its own', 'F-1', { ...plain, t: 'refused', j: 'the machine attic is down', b: undefined }],
  ['a field that nobody knows', 'F-8', { ...plain, x: 1 }],
];

const keys = ['one', 'two', 'three', 'four'].map((name) => crypto.signKey(bytesFor(`seat ${name}`, 32)));
let before: SiteKeys | null = null;
const seats = [keys.slice(0, 1), keys.slice(0, 3), keys.slice(1)].map((now) => {
  const body = writeSiteKeys(before, now.map(({ publicKey }) => publicKey), bytesFor(`random ${now.length}`, 16)); // oxfmt-ignore
  const signers = before === null ? now : before.keys.map((key) => keys.find(({ publicKey }) => hex(publicKey) === hex(key))!);
  const words = signers.slice(0, Math.floor(signers.length / 2) + 1).map((key, seat) => ({ seat, sig: signSiteKeys(crypto, key, body) }));
  const after = takeSiteKeys(crypto, before, { body, words });
  if (after === undefined) throw new Error('a list of ours does not hold');
  before = after;
  return { body: hex(body), words: words.map(({ seat, sig }) => ({ seat, sig: hex(sig) })), site: hex(after.site), digest: hex(after.digest), threshold: after.threshold };
});

// Lists that do not count, and signatures that stand behind nothing.
const random = bytesFor('random', 16);
const two = keys.slice(0, 2);
const twoKeys = two.map(({ publicKey }) => publicKey);
const pair = writeSiteKeys(null, twoKeys, random);
const half = encodeRmp({ v: 1, n: 0, p: new Uint8Array(32), m: 1, k: twoKeys, r: random });
const signedBy = (body: Uint8Array, ...signers: readonly number[]): { readonly seat: number; readonly sig: string }[] =>
  signers.map((seat) => ({ seat, sig: hex(signSiteKeys(crypto, keys[seat]!, body)) }));
const seatsRefused = [
  { name: 'one of two signatures', body: hex(pair), words: signedBy(pair, 0) },
  { name: 'one signature twice', body: hex(pair), words: signedBy(pair, 0, 0) },
  { name: 'two halves that could each speak for the whole', body: hex(half), words: signedBy(half, 0, 1) },
];
const spoken = takeSiteKeys(crypto, null, { body: pair, words: two.map((key, seat) => ({ seat, sig: signSiteKeys(crypto, key, pair) })) })!;
const stand: Stand = { line: bytesFor('line', 32), to: valley, challenge: bytesFor('challenge', 32) };
const backedBy = (what: Stand, ...signers: readonly number[]): { readonly seat: number; readonly sig: string }[] =>
  signers.map((seat) => ({ seat, sig: hex(signStand(crypto, keys[seat]!, spoken, what)) }));
const backing = {
  seats: { body: hex(pair), words: signedBy(pair, 0, 1) },
  line: hex(stand.line),
  to: hex(stand.to),
  challenge: hex(stand.challenge),
  accepted: backedBy(stand, 0, 1),
  refused: [
    { name: 'one of two', words: backedBy(stand, 1) },
    { name: 'for another line', words: backedBy({ ...stand, line: bytesFor('other line', 32) }, 0, 1) },
    { name: 'towards another mesh', words: backedBy({ ...stand, to: hill }, 0, 1) },
    { name: 'with a number that was drawn before', words: backedBy({ ...stand, challenge: bytesFor('old', 32) }, 0, 1) },
  ],
};

const vectors = {
  accepted: accepted.map(([name, letter]) => {
    const { content, way } = letter;
    const word = content.kind === 'ask' ? content.job : content.kind === 'refused' ? content.why : null;
    const body = content.kind === 'refused' ? null : hex(content.body);
    return { name, way: way.map(hex), id: hex(letter.id), kind: content.kind, word, body, hex: hex(encodeFederationMessage(letter)) };
  }),
  refused: refused.map(([name, rule, fields]) => ({ name, rule, hex: hex(encodeRmp(fields)) })),
  chain: hex(messageHead(crypto, NO_MESSAGES, encodeFederationMessage(ask))),
  seats,
  seatsRefused,
  backing,
};
const folder = join(import.meta.dirname, 'federation');
mkdirSync(folder, { recursive: true });
writeFileSync(join(folder, 'letters.json'), `${JSON.stringify(vectors, null, 2)}\n`);
