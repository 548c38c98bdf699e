/** Encodes the log entries that the gateway writes. Sites themselves are added and removed by the commands `federation-create` and `federation-delete`. */
import { encodeFields, Fields, readFields } from '#mesh/hcth/fields.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';
import {
  decodeFederationMessage,
  encodeFederationMessage,
  SITE_MESSAGE_BYTES_MAX,
  type FederationMessage,
  type FederationContent,
  readMessages,
} from './message.ts';
import { FEDERATION_LIMITS as LIMITS } from './limits.ts';
import { readWords, type SiteKeysEvent, wordsInput } from './site-keys.ts';
import type { Mark } from './sites.ts';

/** A voter's signature with the key of its own identity. */
export interface VoterSignature {
  readonly aid: Aid;
  readonly sig: Uint8Array;
}

export type SiteChange =
  /** New site keys, signed by the previous site keys for other meshes, and by a majority of voters for this one. */
  | { readonly kind: 'site-seats'; readonly event: SiteKeysEvent; readonly voters: readonly VoterSignature[] }
  /** A member asks another mesh for something. */
  | { readonly kind: 'site-ask'; readonly letter: FederationMessage; readonly by: Aid }
  /**
   * Messages received from a site, starting at position `first`, and how far that site has read this mesh's messages.
   */
  | {
      readonly kind: 'site-mail';
      readonly from: Aid;
      readonly first: Omit<Mark, 'head'>;
      readonly letters: readonly Uint8Array[];
      readonly read: Omit<Mark, 'head'>;
    }
  /** The result of an inbound request. */
  | {
      readonly kind: 'site-answer';
      readonly from: Aid;
      readonly id: Uint8Array;
      readonly content: Exclude<FederationContent, { kind: 'ask' }>;
    }
  /** The history from which a site's trust score is computed. */
  | { readonly kind: 'site-trust'; readonly site: Aid; readonly history: Uint8Array };

const KINDS = ['site-seats', 'site-ask', 'site-mail', 'site-answer', 'site-trust'] as const;
const HISTORY_BYTES_MAX = 1_024;
const NOBODY = new Uint8Array(32);

export function encodeSiteChange(change: SiteChange): Uint8Array {
  switch (change.kind) {
    case 'site-seats':
      return encodeFields({
        b: change.event.body,
        w: wordsInput(change.event.words),
        m: change.voters.map(({ aid, sig }) => ({ a: aid, s: sig })),
      });
    case 'site-ask':
      return encodeFields({ l: encodeFederationMessage(change.letter), b: change.by });
    case 'site-mail':
      return encodeFields({
        f: change.from,
        e: change.first.epoch,
        n: change.first.number,
        l: change.letters,
        re: change.read.epoch,
        rn: change.read.number,
      });
    case 'site-answer':
      return encodeFields({
        f: change.from,
        l: encodeFederationMessage({ way: [change.from, NOBODY], id: change.id, content: change.content }),
      });
    case 'site-trust':
      return encodeFields({ f: change.site, h: change.history });
  }
}

/** Decodes an entry; undefined if it is malformed or not about federation. */
export function decodeSiteChange(kind: string, body: Uint8Array): SiteChange | undefined {
  const known = KINDS.find((name) => name === kind);
  if (known === undefined) return undefined;
  const fields = readFields(body);
  const change = read(known, fields);
  return fields.sound ? change : undefined;
}

function read(kind: SiteChange['kind'], fields: Fields): SiteChange | undefined {
  switch (kind) {
    case 'site-seats':
      return {
        kind,
        event: { body: fields.blob('b', 1_024), words: readWords(fields, 'w') },
        voters: readVoters(fields),
      };
    case 'site-ask': {
      const letter = decodeFederationMessage(fields.blob('l', SITE_MESSAGE_BYTES_MAX));
      const by = fields.bytes('b', 32);
      return letter?.content.kind === 'ask' ? { kind, letter, by } : undefined;
    }
    case 'site-mail':
      return {
        kind,
        from: fields.bytes('f', 32),
        first: markOf(fields, 'e', 'n'),
        letters: readMessages(fields, 'l'),
        read: markOf(fields, 're', 'rn'),
      };
    case 'site-answer': {
      const from = fields.bytes('f', 32);
      const letter = decodeFederationMessage(fields.blob('l', SITE_MESSAGE_BYTES_MAX));
      return letter === undefined || letter.content.kind === 'ask'
        ? undefined
        : { kind, from, id: letter.id, content: letter.content };
    }
    case 'site-trust':
      return { kind, site: fields.bytes('f', 32), history: fields.blob('h', HISTORY_BYTES_MAX) };
  }
}

function markOf(fields: Fields, epoch: string, number: string): Omit<Mark, 'head'> {
  return {
    epoch: fields.integer(epoch, 0, Number.MAX_SAFE_INTEGER),
    number: fields.integer(number, 0, Number.MAX_SAFE_INTEGER),
  };
}

function readVoters(fields: Fields): readonly VoterSignature[] {
  return fields.list('m', LIMITS.siteKeysMax).map((value) => {
    const word = new Fields(value);
    const voter = { aid: word.bytes('a', 32), sig: word.bytes('s', 64) };
    fields.require(word.sound, 'the signature of a voter is malformed');
    return voter;
  });
}
