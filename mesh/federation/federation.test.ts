import { describe, expect, it } from 'vitest';
import { fromHex, hex } from '#core/bytes/bytes.ts';
import { fingerprintOf } from '#mesh/hcth/identity-text.ts';
import { bytesFor, crypto } from '#test/kit/identities.ts';
import vectors from '#test/vectors/federation/letters.json' with { type: 'json' };
import { applySites, type Voter } from './apply.ts';
import { isBacked } from './backing.ts';
import { cardText, readCard } from './card.ts';
import { encodeSiteChange, type SiteChange } from './entries.ts';
import { decodeFederationMessage, encodeFederationMessage, messageHead, NO_MESSAGES } from './message.ts';
import { FEDERATION_LIMITS as LIMITS } from './limits.ts';
import { followSiteKeys, type SiteKeysEvent, type SiteSignature, signSiteKeys, writeSiteKeys } from './site-keys.ts';
import { findSite, NO_SITES, siteFault, type Sites, withSite } from './sites.ts';

describe('F-8 letters', () => {
  it.each(vectors.accepted)('$name', ({ hex: bytes, way, id, kind, word, body }) => {
    const letter = decodeFederationMessage(fromHex(bytes)!)!;
    expect([letter.way.map(hex), hex(letter.id), letter.content.kind]).toEqual([way, id, kind]);
    if (letter.content.kind === 'refused') expect(letter.content.why).toBe(word);
    else expect(hex(letter.content.body)).toBe(body);
    if (letter.content.kind === 'ask') expect(letter.content.job).toBe(word);
    expect(hex(encodeFederationMessage(letter))).toBe(bytes);
  });

  it('are a chain from nothing', () => {
    expect(hex(messageHead(crypto, NO_MESSAGES, fromHex(vectors.accepted[0]!.hex)!))).toBe(vectors.chain);
  });

  it.each(vectors.refused)('$rule refused: $name', ({ hex: bytes }) => {
    expect(decodeFederationMessage(fromHex(bytes)!)).toBeUndefined();
  });
});

describe('F-11 who speaks for a mesh', () => {
  const wordsOf = (words: readonly { readonly seat: number; readonly sig: string }[]): readonly SiteSignature[] =>
    words.map(({ seat, sig }) => ({ seat, sig: fromHex(sig)! }));
  const eventOf = ({
    body,
    words,
  }: {
    readonly body: string;
    readonly words: Parameters<typeof wordsOf>[0];
  }): SiteKeysEvent => ({
    body: fromHex(body)!,
    words: wordsOf(words),
  });
  const events = vectors.seats.map(eventOf);

  it('changes with its voters, and the identity outside stays', () => {
    for (const [at, { site, digest, threshold }] of vectors.seats.entries()) {
      const seats = followSiteKeys(crypto, events.slice(0, at + 1))!;
      expect([hex(seats.site), hex(seats.digest), seats.threshold]).toEqual([site, digest, threshold]);
    }
    expect(new Set(vectors.seats.map(({ site }) => site)).size).toBe(1);
  });

  it('does not change where a signature, or the list before, is missing', () => {
    const [first, second, third] = events;
    expect(followSiteKeys(crypto, [first!, { ...second!, words: [] }])).toBeUndefined();
    expect(
      followSiteKeys(crypto, [first!, second!, { ...third!, words: [third!.words[0]!, third!.words[0]!] }]),
    ).toBeUndefined();
    expect(followSiteKeys(crypto, [first!, third!])).toBeUndefined();
  });

  it.each(vectors.seatsRefused)('does not count: $name', ({ body, words }) => {
    expect(followSiteKeys(crypto, [eventOf({ body, words })])).toBeUndefined();
  });

  it('F-2 stands behind one line, towards one mesh, now', () => {
    const { backing } = vectors;
    const seats = followSiteKeys(crypto, [eventOf(backing.seats)])!;
    const stand = { line: fromHex(backing.line)!, to: fromHex(backing.to)!, challenge: fromHex(backing.challenge)! };
    expect(isBacked(crypto, seats, stand, wordsOf(backing.accepted))).toBe(true);
    for (const { name, words } of backing.refused)
      expect(isBacked(crypto, seats, stand, wordsOf(words)), name).toBe(false);
  });

  it('takes most voters of the mesh, too: one member alone cannot speak for all', () => {
    const voters = ['a', 'b', 'c'].map((name) => crypto.signKey(bytesFor(`voter ${name}`, 32)));
    const seat = crypto.signKey(bytesFor('seat', 32));
    const body = writeSiteKeys(null, [seat.publicKey], new Uint8Array(16));
    const enter = (behind: number): ReturnType<typeof applySites> => {
      const words = voters
        .slice(0, behind)
        .map((key) => ({ aid: key.publicKey, sig: signSiteKeys(crypto, key, body) }));
      return fold(NO_SITES, { kind: 'site-seats', event: { body, words: [{ seat: 0, sig: signSiteKeys(crypto, seat, body) }] }, voters: words }, voters.map(voterOf)); // oxfmt-ignore
    };
    expect(enter(1)?.refused).toBe('only 1 of 3 voters stand behind who is to speak for this mesh');
    expect(enter(1)?.sites.seats).toBeNull();
    expect(enter(2)?.sites.seats).not.toBeNull();
  });
});

const voterOf = ({ publicKey }: { readonly publicKey: Uint8Array }): Voter => ({ aid: publicKey, signKey: publicKey });

function fold(sites: Sites, change: SiteChange, voters: readonly Voter[] = []): ReturnType<typeof applySites> {
  return applySites(crypto, sites, voters, { index: 9, kind: change.kind, body: encodeSiteChange(change), at: 0 });
}

describe('other meshes in the log', () => {
  const order = (name: string): Parameters<typeof withSite>[1] => ({
    aid: bytesFor(name, 32),
    name,
    doors: [],
    exports: ['drill'],
  });
  const many = Array.from({ length: LIMITS.sitesMax }, (_, at) => order(`mesh-${at}`)).reduce(
    (sites, next, at) => withSite(sites, next, at + 1, 0),
    NO_SITES,
  );

  it('names are unique, and there are at most as many as the limit says', () => {
    expect(siteFault(many, order('one more'))).toContain(`${LIMITS.sitesMax} are allowed`);
    expect(siteFault(many, order('mesh-3'))).toBeUndefined();
    expect(siteFault(many, { aid: bytesFor('other', 32), name: 'MESH-3' })).toContain(
      'another mesh is already called MESH-3 here',
    );
  });

  it('a mesh that calls itself like the fingerprint of another one is not taken for it', () => {
    const honest = bytesFor('honest', 32);
    const liar = withSite(NO_SITES, { ...order('liar'), name: fingerprintOf(honest) }, 1, 0);
    const both = withSite(liar, { ...order('honest'), aid: honest }, 2, 0);
    expect(findSite(both, fingerprintOf(honest))?.name).toBe('honest');
  });

  it('an answer that nobody waits for, and letters of strangers, change nothing', () => {
    const from = bytesFor('stranger', 32);
    const answer = fold(many, {
      kind: 'site-answer',
      from,
      id: new Uint8Array(16),
      content: { kind: 'done', body: new Uint8Array(0) },
    });
    expect(answer).toEqual({ sites: many, refused: 'nobody waits for this answer, or it was given before' });
    const mark = { epoch: 1, number: 1 };
    expect(fold(many, { kind: 'site-mail', from, first: mark, letters: [], read: mark })).toEqual({
      sites: many,
      refused: 'the site is not known',
    });
  });

  it('a card survives being typed in capitals, and not a wrong letter', () => {
    const card = { aid: bytesFor('hill', 32), name: 'hill', doors: ['hill.example.net:7412'] };
    const text = cardText(crypto, card);
    expect(readCard(crypto, ` ${text.toUpperCase()}\n`)).toEqual(card);
    const last = text.at(-3) === 'a' ? 'b' : 'a';
    expect(readCard(crypto, `${text.slice(0, -3)}${last}${text.slice(-2)}`)).toBeUndefined();
  });
});
