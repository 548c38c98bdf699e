/**
 * What crosses a border: a request, or the answer to one. A letter names the sites on its way and no machine; whoever asked
 * for it and whoever did the work stay inside. The letters of one direction are a chain, so that both sides know at any time
 * how far the other one has read.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { encodeFields, type Fields, readFields } from '#mesh/hcth/fields.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';
import { labelled } from '#mesh/hcth/labels.ts';
import { FEDERATION_LIMITS as LIMITS } from './limits.ts';

const REFUSALS = ['not-exported', 'no-way', 'busy', 'failed', 'unknown-outcome'] as const;

/** Why a request was not carried out. Words of a list and no sentences: those would name what is inside. */
export type FederationRefusal = (typeof REFUSALS)[number];

/** What a letter says. */
export type FederationContent =
  | { readonly kind: 'ask'; readonly job: string; readonly body: Uint8Array }
  | { readonly kind: 'done'; readonly body: Uint8Array }
  | { readonly kind: 'refused'; readonly why: FederationRefusal };

export interface FederationMessage {
  /** All sites from the first to the last, in order. */
  readonly way: readonly Aid[];
  /** Drawn by whoever asks; an answer has that of its question. */
  readonly id: Uint8Array;
  readonly content: FederationContent;
}

/** Bytes of a letter's number. */
export const SITE_MESSAGE_ID_BYTES = 16;

/** Bytes of a whole letter. */
export const SITE_MESSAGE_BYTES_MAX = LIMITS.messageBodyBytesMax + 512;

/** What a job and an export may be called. */
export const JOB_NAME = /^[a-z][a-z0-9-]{0,31}$/;

/** A letter as bytes. */
export function encodeFederationMessage({ way, id, content }: FederationMessage): Uint8Array {
  const word = content.kind === 'ask' ? content.job : content.kind === 'refused' ? content.why : undefined;
  return encodeFields({ v: 1, t: content.kind, w: way, i: id, j: word, b: content.kind === 'refused' ? undefined : content.body });
}

/** The counterpart of {@link encodeFederationMessage}; undefined for a way that is too long or leads through one site twice. */
export function decodeFederationMessage(bytes: Uint8Array): FederationMessage | undefined {
  const fields = readFields(bytes);
  fields.integer('v', 1, 1);
  const kind = fields.oneOf('t', ['ask', 'done', 'refused']);
  const way = fields.bytesList('w', 32, LIMITS.hopsMax + 1);
  const id = fields.bytes('i', SITE_MESSAGE_ID_BYTES);
  let content: FederationContent;
  if (kind === 'refused') content = { kind, why: fields.oneOf('j', REFUSALS) };
  else {
    const body = fields.blob('b', LIMITS.messageBodyBytesMax);
    content = kind === 'ask' ? { kind, job: fields.text('j', 32), body } : { kind, body };
    fields.require(content.kind !== 'ask' || JOB_NAME.test(content.job), 'it asks for something without a name');
  }
  return fields.sound && isWay(way) ? { way, id, content } : undefined;
}

/** Letters as they travel, and as they stand in the log, from the field `name`. */
export function readMessages(fields: Fields, name: string): readonly Uint8Array[] {
  const letters = fields.list(name, LIMITS.messagesPerEntryMax).map((value) => {
    fields.require(value instanceof Uint8Array, 'a letter is malformed');
    return value instanceof Uint8Array ? new Uint8Array(value) : NO_MESSAGES;
  });
  fields.require(fitting(letters).length === letters.length, 'the letters are more than an entry takes');
  return letters;
}

/** The first of them, as many as go into one entry. */
export function fitting(letters: readonly Uint8Array[]): readonly Uint8Array[] {
  let bytes = 0;
  const end = letters.findIndex((letter, at) => {
    bytes += letter.length;
    return at >= LIMITS.messagesPerEntryMax || bytes > LIMITS.messagesBytesMax;
  });
  return end < 0 ? letters : letters.slice(0, end);
}

/** Whether these sites are a way: two at least, none twice. */
export function isWay(way: readonly Aid[]): boolean {
  return way.length >= 2 && way.length <= LIMITS.hopsMax + 1 && way.every((site, at) => !way.slice(0, at).some((other) => bytesEqual(other, site)));
}

/** The answer, on the way back. */
export function answerTo({ way, id }: FederationMessage, content: FederationContent): FederationMessage {
  return { way: way.toReversed(), id, content };
}

/** Where a letter stands that came from one site to another; undefined where its way does not lead there from there. */
export function placeOf({ way }: FederationMessage, from: Aid, to: Aid): number | undefined {
  const at = way.findIndex((site) => bytesEqual(site, to));
  const before = way[at - 1];
  return before !== undefined && bytesEqual(before, from) ? at : undefined;
}

/** Where a chain of letters begins. */
export const NO_MESSAGES = new Uint8Array(32);

/** The head of a chain after one more letter. */
export function messageHead(crypto: CryptoPort, before: Uint8Array, letter: Uint8Array): Uint8Array {
  return crypto.sha256(labelled('HCTH1:let'), before, letter);
}
