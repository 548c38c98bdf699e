/** The bodies of the calls between meshes. The caller authenticates first, so an unknown caller learns nothing about the callee. */
import type { RmpInput } from '#core/msgpack/value.ts';
import { FEDERATION_LIMITS } from '#mesh/federation/limits.ts';
import { readMessages } from '#mesh/federation/message.ts';
import {
  readSiteKeyLog,
  readWords,
  siteKeyLogInput,
  type SiteKeysEvent,
  type SiteSignature,
  wordsInput,
} from '#mesh/federation/site-keys.ts';
import type { Mark } from '#mesh/federation/sites.ts';
import { encodeFields, type Fields, readFields } from '#mesh/hcth/fields.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';
import { newsInput, readNews, type SiteNews } from './news.ts';

/** Names of the calls, in the order in which they occur. */
export const BORDER_CALLS = ['site.meet', 'site.prove', 'site.mail', 'site.news', 'site.task'] as const;

export type BorderCall = (typeof BORDER_CALLS)[number];

/**
 * The body of a `site.meet` call, which names the mesh that the caller wants to reach and carries the caller's own key
 * log. The response is a challenge.
 */
export interface Meeting {
  readonly wanted: Aid;
  readonly siteKeyLog: readonly SiteKeysEvent[];
  readonly challenge: Uint8Array;
  /** The caller's name, for a mesh that does not know it yet. */
  readonly name: string;
}

/**
 * The body of a `site.mail` call: federation messages, and how far the sender has read the receiver's messages. The
 * response is the receiver's read position.
 */
export interface Mail {
  readonly first: Omit<Mark, 'head'>;
  readonly letters: readonly Uint8Array[];
  readonly got: Mark;
}

const CHALLENGE_BYTES = 32;

export function encodeMeeting({ wanted, siteKeyLog, challenge, name }: Meeting): Uint8Array {
  return encodeFields({ v: 1, s: wanted, l: siteKeyLogInput(siteKeyLog), c: challenge, n: name });
}

export function readMeeting(body: Uint8Array): Meeting | undefined {
  const fields = readFields(body);
  fields.integer('v', 1, 1);
  const meeting = {
    wanted: fields.bytes('s', 32),
    siteKeyLog: readSiteKeyLog(fields, 'l'),
    challenge: fields.bytes('c', CHALLENGE_BYTES),
    name: fields.text('n', FEDERATION_LIMITS.nameBytesMax),
  };
  return fields.sound ? meeting : undefined;
}

/** Encodes the response to `site.meet`: a challenge for the caller's voters to sign. */
export function encodeChallenge(challenge: Uint8Array): Uint8Array {
  return encodeFields({ c: challenge });
}

export function readChallenge(body: Uint8Array): Uint8Array | undefined {
  const fields = readFields(body);
  const challenge = fields.bytes('c', CHALLENGE_BYTES);
  return fields.sound ? challenge : undefined;
}

/**
 * Encodes the body of `site.prove` or of its response: the voters' signatures. The response also has the site's key
 * log.
 */
export function encodeProof(words: readonly SiteSignature[], siteKeyLog: readonly SiteKeysEvent[] = []): Uint8Array {
  return encodeFields({ w: wordsInput(words), l: siteKeyLogInput(siteKeyLog) });
}

export function readProof(
  body: Uint8Array,
): { readonly words: readonly SiteSignature[]; readonly siteKeyLog: readonly SiteKeysEvent[] } | undefined {
  const fields = readFields(body);
  const proof = { words: readWords(fields, 'w'), siteKeyLog: readSiteKeyLog(fields, 'l') };
  return fields.sound ? proof : undefined;
}

export function encodeMail({ first, letters, got }: Mail): Uint8Array {
  return encodeFields({ e: first.epoch, n: first.number, l: letters, g: markInput(got) });
}

export function readMail(body: Uint8Array): Mail | undefined {
  const fields = readFields(body);
  const mail = {
    first: {
      epoch: fields.integer('e', 0, Number.MAX_SAFE_INTEGER),
      number: fields.integer('n', 0, Number.MAX_SAFE_INTEGER),
    },
    letters: readMessages(fields, 'l'),
    got: readMark(fields, 'g'),
  };
  return fields.sound ? mail : undefined;
}

/** Encodes a read position, the response to `site.mail`. */
export function encodeMark(mark: Mark): Uint8Array {
  return encodeFields({ g: markInput(mark) });
}

export function decodeMark(body: Uint8Array): Mark | undefined {
  const fields = readFields(body);
  const mark = readMark(fields, 'g');
  return fields.sound ? mark : undefined;
}

/** Encodes announcements as the body of a `site.news` call. */
export function encodeNews(news: readonly SiteNews[]): Uint8Array {
  return encodeFields({ s: newsInput(news) });
}

export function decodeNews(body: Uint8Array): readonly SiteNews[] | undefined {
  const fields = readFields(body);
  const news = readNews(fields, 's');
  return fields.sound ? news : undefined;
}

function markInput({ epoch, number, head }: Mark): RmpInput {
  return { e: epoch, n: number, h: head };
}

function readMark(outer: Fields, name: string): Mark {
  const fields = outer.nested(name);
  const mark = {
    epoch: fields.integer('e', 0, Number.MAX_SAFE_INTEGER),
    number: fields.integer('n', 0, Number.MAX_SAFE_INTEGER),
    head: fields.bytes('h', 32),
  };
  outer.require(fields.sound, 'a place in the letters is malformed');
  return mark;
}
