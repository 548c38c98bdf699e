/**
 * A federation message: a request or a response. It names the sites on its route, and never a machine. The messages of one direction form a hash chain, so both
 * sides know how far the other has read.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { encodeFields, type Fields, readFields } from '#mesh/hcth/fields.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';
import { labelled } from '#mesh/hcth/labels.ts';
import { FEDERATION_LIMITS as LIMITS } from './limits.ts';

const REFUSALS = ['not-exported', 'no-way', 'busy', 'failed', 'unknown-outcome'] as const;

/** Why a request was not run. Fixed codes, because free text could reveal the mesh's internals. */
export type FederationRefusal = (typeof REFUSALS)[number];

export type FederationContent =
  | { readonly kind: 'ask'; readonly job: string; readonly body: Uint8Array }
  | { readonly kind: 'done'; readonly body: Uint8Array }
  | { readonly kind: 'refused'; readonly why: FederationRefusal };

export interface FederationMessage {
  /** The message's route: all sites from the sender to the recipient, in order. */
  readonly way: readonly Aid[];
  /** The request's id, chosen by the requester. A response has the id of its request. */
  readonly id: Uint8Array;
  readonly content: FederationContent;
}

export const SITE_MESSAGE_ID_BYTES = 16;

export const SITE_MESSAGE_BYTES_MAX = LIMITS.messageBodyBytesMax + 512;

export const JOB_NAME = /^[a-z][a-z0-9-]{0,31}$/;

export function encodeFederationMessage({ way, id, content }: FederationMessage): Uint8Array {
  const word = content.kind === 'ask' ? content.job : content.kind === 'refused' ? content.why : undefined;
  return encodeFields({
    v: 1,
    t: content.kind,
    w: way,
    i: id,
    j: word,
    b: content.kind === 'refused' ? undefined : content.body,
  });
}

/**
 * Decodes a federation message. Returns undefined if it is malformed, or if its route is too long or visits a site
 * twice.
 */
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

/** Reads the encoded messages in the field `name`. */
export function readMessages(fields: Fields, name: string): readonly Uint8Array[] {
  const letters = fields.list(name, LIMITS.messagesPerEntryMax).map((value) => {
    fields.require(value instanceof Uint8Array, 'a letter is malformed');
    return value instanceof Uint8Array ? new Uint8Array(value) : NO_MESSAGES;
  });
  fields.require(fitting(letters).length === letters.length, 'the letters are more than an entry takes');
  return letters;
}

/** The leading messages that fit one log entry. */
export function fitting(letters: readonly Uint8Array[]): readonly Uint8Array[] {
  let bytes = 0;
  const end = letters.findIndex((letter, at) => {
    bytes += letter.length;
    return at >= LIMITS.messagesPerEntryMax || bytes > LIMITS.messagesBytesMax;
  });
  return end < 0 ? letters : letters.slice(0, end);
}

/** Whether the sites form a valid route: at least two, within the hop limit, none twice. */
export function isWay(way: readonly Aid[]): boolean {
  return (
    way.length >= 2 &&
    way.length <= LIMITS.hopsMax + 1 &&
    way.every((site, at) => !way.slice(0, at).some((other) => bytesEqual(other, site)))
  );
}

/** Builds the response to a request, with the same id and the reversed route. */
export function answerTo({ way, id }: FederationMessage, content: FederationContent): FederationMessage {
  return { way: way.toReversed(), id, content };
}

/** The position of `to` on a message's route, if `from` directly precedes it; otherwise undefined. */
export function placeOf({ way }: FederationMessage, from: Aid, to: Aid): number | undefined {
  const at = way.findIndex((site) => bytesEqual(site, to));
  const before = way[at - 1];
  return before !== undefined && bytesEqual(before, from) ? at : undefined;
}

/** The hash with which a chain of federation messages starts. */
export const NO_MESSAGES = new Uint8Array(32);

/** Returns the head of a hash chain of federation messages after one more message. */
export function messageHead(crypto: CryptoPort, before: Uint8Array, letter: Uint8Array): Uint8Array {
  return crypto.sha256(labelled('HCTH1:let'), before, letter);
}
