/**
 * Creates and verifies the identity part of the encrypted handshake: a valid establishment log, a boot event under its current key, a signature over this
 * session's handshake hash, and the log's Noise static key. Diffie-Hellman proves the static key, and the signature proves the signing key. Admission is
 * decided elsewhere.
 */
import { bytesEqual, utf8 } from '#core/bytes/bytes.ts';
import type { CryptoPort, SignKey } from '#core/crypto/crypto.ts';
import type { HandshakePayload } from '#mesh/wire/message.ts';
import type { RefusalCode } from '#mesh/wire/refusal.ts';
import { type Boot, decodeBoot, verifyBoot } from './boot-event.ts';
import type { EstablishmentEvent } from './establishment-events.ts';
import { type Established, relateEstablishment, verifyEstablishment } from './establishment.ts';
import type { Aid } from './identity-text.ts';
import { labelled, LABELS } from './labels.ts';
import { HCTH_LIMITS as LIMITS } from './limits.ts';
import type { SignedObject } from './signed-object.ts';

export type HandshakeRole = 'initiator' | 'responder';

/** The most rotations shown to a peer that uses an old key, to keep a REJECT small. */
const EVIDENCE_EVENTS_MAX = 4;

const BIND = labelled(LABELS.binding);
const ROLE: Readonly<Record<HandshakeRole, Uint8Array>> = { initiator: utf8('I'), responder: utf8('R') };

/**
 * Returns the key log part (`est`) of a handshake payload. A short log is sent whole. A long log, or any log if
 * `inline` is false because the payload has no space, is named by its newest digest, and the peer fetches what it
 * lacks.
 */
export function establishmentPart(established: Established, inline: boolean): HandshakePayload['establishment'] {
  if (inline && established.events.length <= LIMITS.establishmentEventsMax)
    return { kind: 'events', events: established.events };
  return { kind: 'digest', digest: established.head, count: established.events.length };
}

/** Returns the `sg` part of a handshake payload: this node's signature over its role and the handshake hash. */
export function signBinding(
  crypto: CryptoPort,
  key: SignKey,
  role: HandshakeRole,
  handshakeHash: Uint8Array,
): Uint8Array {
  return crypto.sign(key, BIND, ROLE[role], handshakeHash);
}

export interface PayloadContext {
  /** The role of the sender. */
  readonly role: HandshakeRole;
  /** Handshake hash at the moment the payload was encrypted. */
  readonly handshakeHash: Uint8Array;
  /** The static key that the Noise handshake proved. */
  readonly remoteStatic: Uint8Array;
  readonly self: Aid;
  /** Returns the key log that this node has stored for an identity, if any. */
  readonly known: (aid: Aid) => Established | undefined;
  /** Returns the stored key log whose newest event has this digest, if any. */
  readonly knownByHead: (head: Uint8Array) => Established | undefined;
  /** The peer's whole key log, still unverified, if it was fetched because its digest was unknown; otherwise null. */
  readonly fetched: readonly EstablishmentEvent[] | null;
}

/** The peer's identity, or why it is refused. */
export type PayloadVerdict =
  /**
   * The peer named its key log by a digest that is unknown here. Fetch its `count` events, then verify again. `aid` is
   * only the peer's claim.
   */
  | { readonly kind: 'unknown-log'; readonly aid: Aid; readonly count: number }
  | {
      readonly kind: 'verified';
      readonly established: Established;
      readonly boot: Boot;
      readonly bootEvent: SignedObject;
      /** Whether the peer's key log is new or longer than the stored log, and so must be stored. */ readonly news: boolean;
    }
  | {
      readonly kind: 'refused';
      readonly code: Extract<RefusalCode, 'IDENTITY_BAD' | 'IDENTITY_STALE' | 'EQUIVOCATION'>;
      readonly why: string;
      /**
       * The peer's identity, or null unless its key has signed this session. Only then can the fault be attributed to
       * that identity.
       */
      readonly aid: Aid | null;
      readonly evidence: readonly SignedObject[];
    };

/** Returns the key events of `held` that the `older` log lacks, up to the number that fits into a refusal. */
export function newerEvents(held: Established, older: Established): readonly SignedObject[] {
  return held.events.slice(older.rotations + 1, older.rotations + 1 + EVIDENCE_EVENTS_MAX);
}

/** Verify the identity part of a peer's payload. */
export function verifyHandshakePayload(
  crypto: CryptoPort,
  payload: HandshakePayload,
  context: PayloadContext,
): PayloadVerdict {
  const refuse = (
    code: 'IDENTITY_BAD' | 'IDENTITY_STALE' | 'EQUIVOCATION',
    why: string,
    aid: Aid | null = null,
    evidence: readonly SignedObject[] = [],
  ): PayloadVerdict => ({ kind: 'refused', code, why, aid, evidence });
  const { establishment } = payload;
  let established: Established | undefined;
  if (establishment.kind === 'events') {
    const verdict = verifyEstablishment(crypto, establishment.events);
    if (verdict.kind === 'bad') return refuse('IDENTITY_BAD', verdict.why);
    established = verdict.established;
  } else {
    established = context.knownByHead(establishment.digest);
    if (established === undefined && context.fetched === null) {
      const claimed = decodeBoot(payload.boot.body);
      if (claimed === undefined) return refuse('IDENTITY_BAD', 'its boot event does not decode');
      const { count } = establishment;
      if (count > LIMITS.establishmentLogEventsMax)
        return refuse('IDENTITY_BAD', `it claims ${count} establishment events`);
      return { kind: 'unknown-log', aid: claimed.aid, count };
    }
    if (established === undefined) {
      const verdict = verifyEstablishment(crypto, context.fetched ?? []);
      if (verdict.kind === 'bad') return refuse('IDENTITY_BAD', verdict.why);
      established = verdict.established;
      if (!bytesEqual(established.head, establishment.digest))
        return refuse('IDENTITY_BAD', 'the log it sent is not the one it had named');
    }
  }
  if (bytesEqual(established.aid, context.self)) return refuse('IDENTITY_BAD', 'it claims to be this node itself');
  if (!crypto.equal(established.staticKey, context.remoteStatic))
    return refuse('IDENTITY_BAD', 'the channel key is not the one of its establishment log');
  if (!crypto.verify(established.signKey, payload.binding, BIND, ROLE[context.role], context.handshakeHash))
    return refuse('IDENTITY_BAD', 'it did not sign this session with its current key');
  const aid = established.aid;
  const held = context.known(aid);
  const relation = held === undefined ? undefined : relateEstablishment(held, established);
  if (relation?.kind === 'conflict')
    return refuse('EQUIVOCATION', `two different establishment events number ${relation.at}`, aid, [
      relation.ours,
      relation.theirs,
    ]);
  if (relation?.kind === 'ours-longer' && held !== undefined) {
    return refuse(
      'IDENTITY_STALE',
      `it uses the key of rotation ${established.rotations}, which rotation ${held.rotations} has replaced`,
      aid,
      newerEvents(held, established),
    );
  }
  const boot = verifyBoot(crypto, established, payload.boot, { acceptsDrill: context.role === 'initiator' });
  if (boot === undefined) return refuse('IDENTITY_BAD', 'its boot event is not its own', aid);
  if (!bytesEqual(boot.establishmentHead, established.head))
    return refuse('IDENTITY_BAD', 'its boot event names another establishment event than its newest', aid);
  return {
    kind: 'verified',
    established,
    boot,
    bootEvent: payload.boot,
    news: relation === undefined || relation.kind === 'theirs-longer',
  };
}
