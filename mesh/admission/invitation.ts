/**
 * Creates an invitation: the secret text for its bearer, the public log entry, and the key that the voters keep. The caller supplies the random bytes and
 * proposes the entry, and shows the text only once that is committed.
 */
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { assert } from '#core/errors/assert.ts';
import type { Millis } from '#core/time/time.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';
import type { TokenChange } from './entries.ts';
import { ADMISSION_LIMITS as LIMITS } from './limits.ts';
import { openTokenCount, type Registry, votersOf } from './registry.ts';
import type { Role } from './roles.ts';
import { encodeToken, type Token, TOKEN_ID_BYTES, TOKEN_SECRET_BYTES, tokenPsk } from './token.ts';

/** The number of random bytes that an invitation needs for its id and its secret. */
export const INVITATION_RANDOM_BYTES = TOKEN_ID_BYTES + TOKEN_SECRET_BYTES;

export interface InvitationOrder {
  readonly role: Role;
  readonly uses: number;
  readonly expiresInMs: Millis;
  readonly label: string | null;
  readonly hardware: string | null;
  readonly unattended?: boolean;
  /** The addresses (`host:port`) of members for the joining machine to try, best first. */
  readonly peers: readonly string[];
}

/** A new invitation, or the reason why it was refused. */
export type InvitationOutcome =
  | {
      readonly kind: 'invited';
      readonly change: TokenChange;
      readonly token: Token;
      readonly text: string;
      /** The pre-shared key, which only voters keep. */ readonly psk: Uint8Array;
    }
  | { readonly kind: 'refuse'; readonly code: 'NOT_PERMITTED'; readonly why: string };

/** Creates an invitation, using the voter's clock. `by` is the requesting member. */
export function makeInvitation(
  crypto: CryptoPort,
  registry: Registry,
  order: InvitationOrder,
  by: Aid,
  wall: Millis,
  random: Uint8Array,
): InvitationOutcome {
  assert(random.length === INVITATION_RANDOM_BYTES, `an invitation takes ${INVITATION_RANDOM_BYTES} random bytes`);
  const why = faultOf(registry, order, wall);
  if (why !== undefined) return { kind: 'refuse', code: 'NOT_PERMITTED', why };
  const tokenId = random.slice(0, TOKEN_ID_BYTES);
  const expiresAt = Math.floor(wall + order.expiresInMs);
  const { role, uses, hardware } = order;
  const token: Token = {
    meshId: registry.mesh.id,
    meshName: registry.mesh.genesis.name,
    tokenId,
    secret: random.slice(TOKEN_ID_BYTES),
    expiresAt,
    uses,
    role,
    pins: votersOf(registry)
      .slice(0, LIMITS.tokenPinsMax)
      .map(({ aid }) => aid),
    hardware,
    peers: order.peers.filter((peer) => peer.length <= LIMITS.tokenTextCharactersMax).slice(0, LIMITS.tokenPeersMax),
  };
  const label = order.label === null ? null : order.label.slice(0, LIMITS.labelCharactersMax);
  return {
    kind: 'invited',
    change: {
      kind: 'token',
      tokenId,
      expiresAt,
      uses,
      role,
      label,
      hardware,
      by,
      ...(order.unattended === true ? { unattended: true } : {}),
    },
    token,
    text: encodeToken(token),
    psk: tokenPsk(crypto, token),
  };
}

function faultOf(
  registry: Registry,
  { role, uses, expiresInMs, hardware }: InvitationOrder,
  wall: Millis,
): string | undefined {
  if (registry.admission === 'closed') return 'the mesh is closed: it admits no new machines';
  if (role === 'quarantine') return 'an invitation cannot have the role quarantine';
  if (!Number.isInteger(uses) || uses < 1 || uses > LIMITS.tokenUsesMax)
    return `an invitation can have 1 to ${LIMITS.tokenUsesMax} uses, not ${uses}`;
  if (!(expiresInMs >= LIMITS.tokenLifeMsMin && expiresInMs <= LIMITS.tokenLifeMsMax))
    return `an invitation can be valid for ${LIMITS.tokenLifeMsMin / 1_000} to ${LIMITS.tokenLifeMsMax / 1_000} s, not ${Math.round(expiresInMs / 1_000)} s`;
  if (hardware !== null && (hardware === '' || hardware.length > LIMITS.tokenTextCharactersMax))
    return `a serial number has 1 … ${LIMITS.tokenTextCharactersMax} characters`;
  const open = openTokenCount(registry, wall);
  if (open >= LIMITS.tokensOpenMax)
    return `${open} invitations are open; ${LIMITS.tokensOpenMax} are allowed: revoke some with "robonet invite revoke"`;
  return undefined;
}

/** Finds an invitation by its hexadecimal id, or a unique prefix of at least four digits. */
export function findToken(registry: Registry, typed: string): Uint8Array | undefined {
  const wanted = typed.trim().toLowerCase();
  if (wanted.length < 4) return undefined;
  if (wanted.length === 2 * TOKEN_ID_BYTES) return registry.tokens.get(wanted)?.tokenId;
  const found = registry.tokens.all.filter(({ text }) => text.startsWith(wanted));
  return found.length === 1 ? found[0]?.tokenId : undefined;
}
