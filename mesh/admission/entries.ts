/**
 * Encodes the log entries about membership. Kinds and field names are part of the protocol. Unknown fields are ignored, and a malformed body has no effect
 * (apply-entry.ts).
 */
import type { Millis } from '#core/time/time.ts';
import { encodeFields, Fields, readFields } from '#mesh/hcth/fields.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';
import { HCTH_LIMITS } from '#mesh/hcth/limits.ts';
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import { type Grant, GRANTS, RIGHTS_POLICIES, type RightsPolicy } from '#mesh/wire/access-names.ts';
import { ADMISSION_LIMITS as LIMITS } from './limits.ts';
import { ADMISSION_MODES, type AdmissionMode, type Role, ROLES } from './roles.ts';
import { TOKEN_ID_BYTES } from './token.ts';

/** The log entry that records an invitation. It omits the invitation's secret, which only voters keep. */
export interface TokenChange {
  readonly kind: 'token';
  readonly tokenId: Uint8Array;
  /** When the invitation expires, by the voters' wall clocks. */
  readonly expiresAt: Millis;
  readonly uses: number;
  readonly role: Role;
  readonly label: string | null;
  /** The serial number of the only board that may use the invitation; null if any may. */
  readonly hardware: string | null;
  /** The member on which the invitation was requested. */
  readonly by: Aid;
  /** Set if machines that join with this invitation get no rights from their admission. Needs mesh version 2. */
  readonly unattended?: true;
}

/** Replaces the list of sensitive data that a member may receive whatever its trust. */
export interface GrantChange {
  readonly kind: 'grant';
  readonly member: Aid;
  readonly grants: readonly Grant[];
}

/** Why an identity is banned: proven equivocation, or the owner's decision. */
export type BanCause = 'equivocation' | 'owner';

/** Bans an identity, and its machine if a hardware secret binds the two. */
export interface BanChange {
  readonly kind: 'bar';
  readonly aid: Aid;
  readonly cause: BanCause;
  /** The digest of the proof that the identity signed conflicting statements; null if there is none. */
  readonly evidence: Uint8Array | null;
  /**
   * The hardware binding of the machine to ban, or null. Only bindings with a secret that the machine itself keeps
   * (HB2, HB3) identify a machine.
   */
  readonly binding: { readonly kind: BannedBindingKind; readonly digest: Uint8Array } | null;
  readonly reason: string;
  readonly by: Aid;
  /** The voters' approvals of the ban; null in a mesh with one voter. */
  readonly certificate: Uint8Array | null;
}

/** The kinds of hardware binding by which a machine can be banned. */
export type BannedBindingKind = 'otp' | 'tpm';

/** The two machines that claimed one identity, each identified by the digest of its boot event. */
export interface ResolvedMachines {
  readonly copy: Uint8Array;
  readonly original: Uint8Array;
}

/** The owner resolves an identity conflict or a frozen history. */
export interface ResolveChange {
  readonly kind: 'settle';
  readonly aid: Aid;
  /**
   * Which machine is the copy and which the original, by the digests of their boot events. A machine matches the digest
   * that is later in its own history. The copy gives up the identity. Null if there is only one machine.
   */
  readonly machines: ResolvedMachines | null;
  readonly by: Aid;
  readonly certificate: Uint8Array | null;
}

export type LedgerChange =
  | { readonly kind: 'genesis'; readonly genesis: Uint8Array }
  | TokenChange
  | { readonly kind: 'token-revoke'; readonly tokenId: Uint8Array; readonly by: Aid }
  | { readonly kind: 'admit'; /** Signed membership record. */ readonly record: Uint8Array }
  | { readonly kind: 'promote'; /** The new signed membership record. */ readonly record: Uint8Array }
  /** A voter's signed trust scores (mesh-scores.ts). */
  | { readonly kind: 'scores'; readonly report: Uint8Array }
  | {
      readonly kind: 'suspend';
      readonly aid: Aid;
      /** The other machine that used the same token. */ readonly other: Aid;
      readonly tokenId: Uint8Array;
    }
  | { readonly kind: 'confirm'; readonly aid: Aid; readonly by: Aid }
  | { readonly kind: 'remove'; readonly aid: Aid; readonly how: 'leave' | 'forget'; readonly by: Aid }
  /** Permanently closes an identity whose keys are lost. `successor` is its replacement, if any. */
  | { readonly kind: 'close'; readonly aid: Aid; readonly successor: Aid | null; readonly by: Aid }
  /** Commits a member's key rotations, in order. Its older keys are invalid from this entry on. */
  | { readonly kind: 'rotate'; readonly aid: Aid; readonly events: readonly SignedObject[] }
  /** The key log of a future voter, so that its signatures can be verified once the configuration includes it. */
  | { readonly kind: 'voter'; readonly aid: Aid; readonly events: readonly SignedObject[] }
  | BanChange
  | { readonly kind: 'unbar'; readonly aid: Aid; readonly by: Aid; readonly certificate: Uint8Array | null }
  | ResolveChange
  | { readonly kind: 'verify'; readonly aid: Aid; readonly by: Aid }
  | GrantChange
  | { readonly kind: 'rights-policy'; readonly policy: RightsPolicy }
  | { readonly kind: 'rename'; readonly aid: Aid; readonly name: string }
  | { readonly kind: 'setting'; readonly admission: AdmissionMode };

/** The `kind` of a membership entry. */
export type ChangeKind = LedgerChange['kind'];

/** A proposal's kind and body. */
export interface EncodedChange {
  readonly kind: ChangeKind;
  readonly body: Uint8Array;
}

const HOW = ['leave', 'forget'] as const;
const BAN_CAUSES = ['equivocation', 'owner'] as const;
const BANNED_BINDINGS = ['otp', 'tpm'] as const;

export function encodeChange(change: LedgerChange): EncodedChange {
  return { kind: change.kind, body: encodeBody(change) };
}

/** Decodes an entry; undefined if it is malformed or not about membership. */
export function decodeChange(kind: string, body: Uint8Array): LedgerChange | undefined {
  if (body.length > LIMITS.entryBytesMax) return undefined;
  // These bodies are signed objects, which their readers verify.
  if (kind === 'genesis') return { kind, genesis: body };
  if (kind === 'admit' || kind === 'promote') return { kind, record: body };
  if (kind === 'scores') return { kind, report: body };
  const fields = readFields(body);
  const change = readChange(kind, fields);
  return change !== undefined && fields.readable ? change : undefined;
}

function encodeBody(change: LedgerChange): Uint8Array {
  switch (change.kind) {
    case 'genesis':
      return change.genesis;
    case 'admit':
    case 'promote':
      return change.record;
    case 'scores':
      return change.report;
    case 'token':
      return encodeFields({
        t: change.tokenId,
        x: change.expiresAt,
        u: change.uses,
        c: change.role,
        l: change.label ?? undefined,
        hw: change.hardware ?? undefined,
        k: change.unattended === true ? 'unattended' : undefined,
        b: change.by,
      });
    case 'token-revoke':
      return encodeFields({ t: change.tokenId, b: change.by });
    case 'suspend':
      return encodeFields({ a: change.aid, o: change.other, t: change.tokenId });
    case 'grant':
      return encodeFields({ a: change.member, g: [...change.grants] });
    case 'rights-policy':
      return encodeFields({ rp: change.policy });
    case 'verify':
    case 'confirm':
      return encodeFields({ a: change.aid, b: change.by });
    case 'remove':
      return encodeFields({ a: change.aid, h: change.how, b: change.by });
    case 'close':
      return encodeFields({ a: change.aid, r: change.successor ?? undefined, b: change.by });
    case 'rotate':
    case 'voter':
      return encodeFields({ a: change.aid, e: change.events.map((event) => ({ b: event.body, s: event.sig })) });
    case 'bar':
      return encodeFields({
        a: change.aid,
        w: change.cause,
        e: change.evidence ?? undefined,
        hw: change.binding === null ? undefined : { t: change.binding.kind, d: change.binding.digest },
        r: change.reason,
        b: change.by,
        q: change.certificate ?? undefined,
      });
    case 'unbar':
      return encodeFields({ a: change.aid, b: change.by, q: change.certificate ?? undefined });
    case 'settle':
      return encodeFields({
        a: change.aid,
        c: change.machines?.copy,
        o: change.machines?.original,
        b: change.by,
        q: change.certificate ?? undefined,
      });
    case 'rename':
      return encodeFields({ a: change.aid, n: change.name });
    case 'setting':
      return encodeFields({ ad: change.admission });
  }
}

export function readEvents(fields: Fields): readonly SignedObject[] {
  const events = fields.list('e', LIMITS.rotationsPerEntryMax).map((value) => {
    const event = new Fields(value);
    const signed = { body: event.blob('b', HCTH_LIMITS.signedBodyBytesMax), sig: event.bytes('s', 64) };
    fields.require(event.sound, 'a rotation is malformed');
    return signed;
  });
  fields.require(events.length > 0, 'an entry without a rotation seals nothing');
  return events;
}

function readBinding(outer: Fields, fields: Fields): BanChange['binding'] {
  const binding = { kind: fields.oneOf('t', BANNED_BINDINGS), digest: fields.bytes('d', 32) };
  outer.require(fields.sound, 'the binding is malformed');
  return binding;
}

function readCertificate(fields: Fields): Uint8Array | null {
  return fields.optional('q', (present) => present.blob('q', LIMITS.certificateBytesMax)) ?? null;
}

function readChange(kind: string, fields: Fields): LedgerChange | undefined {
  switch (kind) {
    case 'token':
      return {
        kind,
        tokenId: fields.bytes('t', TOKEN_ID_BYTES),
        expiresAt: fields.integer('x', 0, Number.MAX_SAFE_INTEGER),
        uses: fields.integer('u', 1, LIMITS.tokenUsesMax),
        role: fields.oneOf('c', ROLES),
        label: fields.optional('l', (present) => present.text('l', LIMITS.labelCharactersMax)) ?? null,
        hardware: fields.optional('hw', (present) => present.text('hw', LIMITS.tokenTextCharactersMax)) ?? null,
        ...(fields.optional('k', (present) => present.oneOf('k', ['unattended'])) === undefined
          ? {}
          : { unattended: true }),
        by: fields.bytes('b', 32),
      };
    case 'token-revoke':
      return { kind, tokenId: fields.bytes('t', TOKEN_ID_BYTES), by: fields.bytes('b', 32) };
    case 'suspend':
      return {
        kind,
        aid: fields.bytes('a', 32),
        other: fields.bytes('o', 32),
        tokenId: fields.bytes('t', TOKEN_ID_BYTES),
      };
    case 'grant': {
      const named = fields.list('g', GRANTS.length);
      const grants = GRANTS.filter((grant) => named.includes(grant));
      fields.require(grants.length === named.length, 'a grant is unknown or repeated');
      return { kind, member: fields.bytes('a', 32), grants };
    }
    case 'rights-policy':
      return { kind, policy: fields.oneOf('rp', RIGHTS_POLICIES) };
    case 'verify':
    case 'confirm':
      return { kind, aid: fields.bytes('a', 32), by: fields.bytes('b', 32) };
    case 'remove':
      return { kind, aid: fields.bytes('a', 32), how: fields.oneOf('h', HOW), by: fields.bytes('b', 32) };
    case 'close':
      return {
        kind,
        aid: fields.bytes('a', 32),
        successor: fields.optional('r', (present) => present.bytes('r', 32)) ?? null,
        by: fields.bytes('b', 32),
      };
    case 'rotate':
    case 'voter':
      return { kind, aid: fields.bytes('a', 32), events: readEvents(fields) };
    case 'bar':
      return {
        kind,
        aid: fields.bytes('a', 32),
        cause: fields.oneOf('w', BAN_CAUSES),
        evidence: fields.optional('e', (present) => present.bytes('e', 32)) ?? null,
        binding: fields.optional('hw', (present) => readBinding(present, present.nested('hw'))) ?? null,
        reason: fields.text('r', LIMITS.reasonCharactersMax),
        by: fields.bytes('b', 32),
        certificate: readCertificate(fields),
      };
    case 'unbar':
      return { kind, aid: fields.bytes('a', 32), by: fields.bytes('b', 32), certificate: readCertificate(fields) };
    case 'settle':
      fields.require(fields.has('c') === fields.has('o'), 'both machines are named, or neither');
      return {
        kind,
        aid: fields.bytes('a', 32),
        machines:
          fields.optional('c', (present) => ({ copy: present.bytes('c', 32), original: present.bytes('o', 32) })) ??
          null,
        by: fields.bytes('b', 32),
        certificate: readCertificate(fields),
      };
    case 'rename':
      return { kind, aid: fields.bytes('a', 32), name: fields.text('n', LIMITS.nodeNameCharactersMax) };
    case 'setting':
      return { kind, admission: fields.oneOf('ad', ADMISSION_MODES) };
    default:
      return undefined;
  }
}
