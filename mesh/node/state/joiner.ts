/**
 * The state of a join: the invitation or request, the expected member, and the deadline for replying. The intent is stored, so a machine with an invitation on
 * its card keeps trying after every boot.
 */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { bytesEqual, fromHex, hex } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { decodeRmp } from '#core/msgpack/decode.ts';
import { encodeRmp } from '#core/msgpack/encode.ts';
import { listField, mapOf, strField, strOf } from '#core/msgpack/fields.ts';
import type { Millis } from '#core/time/time.ts';
import { parseToken, type Token, tokenPsk } from '#mesh/admission/token.ts';
import { parseFingerprint } from '#mesh/hcth/identity-text.ts';
import { MEMBERSHIP_LIMITS } from '#mesh/membership/limits.ts';
import type { HelloMode } from '#mesh/wire/message.ts';
import { SWARM_LIMITS as LIMITS } from './limits.ts';
import type { Refusal } from './step.ts';
import type { JoinOptions } from './views.ts';

/** The parsed join options. */
export interface Intent {
  readonly options: JoinOptions;
  readonly token: Token | null;
  readonly psk: Uint8Array | null;
  /** The tag of the mesh to join, or null if the mesh is chosen by name or any mesh will do. */
  readonly meshTag: Uint8Array | null;
  readonly meshName: string | null;
  /** The expected member's fingerprint; null for trust on first use. */
  readonly expect: string | null;
}

const ANY_MESH = new Uint8Array(8);

/** Validates and parses join options. */
export function readIntent(
  crypto: CryptoPort,
  options: JoinOptions,
): { readonly kind: 'intent'; readonly intent: Intent } | { readonly kind: 'refused'; readonly refusal: Refusal } {
  const refused = (code: Refusal['code'], text: string): { readonly kind: 'refused'; readonly refusal: Refusal } => ({
    kind: 'refused',
    refusal: { code, text },
  });
  if (options.mode === 'token') {
    const outcome = parseToken(options.token);
    if (outcome.kind !== 'token') return refused(ERROR_CODE.invitationMalformed, outcome.why);
    const { token } = outcome;
    return {
      kind: 'intent',
      intent: {
        options,
        token,
        psk: tokenPsk(crypto, token),
        meshTag: token.meshId.slice(0, 8),
        meshName: null,
        expect: null,
      },
    };
  }
  const expect = options.expect === null ? null : parseFingerprint(options.expect);
  if (expect === undefined)
    return refused(
      ERROR_CODE.fingerprintIncomplete,
      `"${options.expect ?? ''}" is not a complete fingerprint of 16 characters`,
    );
  const tag =
    options.mesh !== null && /^([0-9a-f]{16}|[0-9a-f]{64})$/.test(options.mesh)
      ? (fromHex(options.mesh)?.slice(0, 8) ?? null)
      : null;
  return {
    kind: 'intent',
    intent: { options, token: null, psk: null, meshTag: tag, meshName: tag === null ? options.mesh : null, expect },
  };
}

/** Encodes join options for storage. The result is secret, because it may hold an invitation. */
export function encodeIntent(options: JoinOptions): Uint8Array {
  return options.mode === 'token'
    ? encodeRmp({ m: 'token', p: [...options.peers], t: options.token })
    : encodeRmp({ e: options.expect, m: 'request', n: options.mesh, p: [...options.peers] });
}

export function decodeIntent(bytes: Uint8Array): JoinOptions | undefined {
  const decoded = decodeRmp(bytes);
  const map = decoded.kind === 'ok' ? mapOf(decoded.value) : undefined;
  if (map === undefined) return undefined;
  const peers = (listField(map, 'p', 64) ?? []).flatMap((value) => strOf(value, 256) ?? []);
  const token = strField(map, 't');
  if (map.get('m') === 'token') return token === undefined ? undefined : { mode: 'token', token, peers };
  return map.get('m') === 'request'
    ? { mode: 'request', mesh: strField(map, 'n', 64) ?? null, expect: strField(map, 'e', 19) ?? null, peers }
    : undefined;
}

export class Joiner {
  readonly intent: Intent;
  /** The id of the command that awaits a reply. Null once the reply is sent, and for a join resumed at start. */
  command: number | null;
  until: Millis;
  readonly #untilMax: Millis;
  readonly #startedAt: Millis;
  readonly #sighted = new Set<string>();
  /** Whether the mesh has admitted another machine during this join. */
  isMeshGrowing = false;
  /** The most informative refusal so far. */
  refusal: Refusal | null = null;
  /** Whether {@link refusal} claims to be final. Only another member's acceptance overrides a final refusal. */
  isRefusalFinal = false;
  /** The addresses of members that responded but cannot admit machines. */
  readonly undecided = new Set<string>();
  /** The connection on which this node waits in a lobby. */
  lobby: number | null = null;
  /** Addresses that are not the expected member, and are not dialled again. */
  readonly rejected = new Set<string>();
  /** The tags of discovered meshes. */
  readonly tags = new Set<string>();

  constructor(intent: Intent, command: number | null, now: Millis) {
    this.intent = intent;
    this.command = command;
    this.#startedAt = now;
    this.until = now + LIMITS.joinMsMax;
    this.#untilMax = this.until + LIMITS.joinQueueMsMax;
  }

  /** Extends the join's deadline after a voter has asked this node to retry later. */
  onBusy(where: string, now: Millis): void {
    this.#extend(now);
    this.refusal ??= { code: ERROR_CODE.peerClosedConnection, text: `${where} is busy admitting other machines` };
  }

  /**
   * Records a discovered member, and extends the join's deadline if it is new. New members show that the mesh is
   * admitting other machines.
   */
  onSighted(where: string, now: Millis): void {
    if (this.#sighted.has(where) || this.#sighted.size >= MEMBERSHIP_LIMITS.hintsMax) return;
    this.#sighted.add(where);
    this.isMeshGrowing ||= now - this.#startedAt >= LIMITS.joinDiscoveryMs;
    this.#extend(now);
  }

  #extend(now: Millis): void {
    this.until = Math.min(this.#untilMax, now + LIMITS.joinMsMax);
  }

  get mode(): HelloMode {
    return this.intent.token === null ? 2 : 1;
  }

  /** The mesh tag that this node sends in its HELLO message; all zeros for any mesh. */
  get helloTag(): Uint8Array {
    return this.intent.meshTag ?? ANY_MESH;
  }

  /** Whether a discovered address with this mesh tag may lead to the wanted mesh. Also records the tag. */
  wants(meshTag: string | null): boolean {
    if (meshTag === null) return true;
    this.tags.add(meshTag);
    return this.intent.meshTag === null || meshTag === hex(this.intent.meshTag);
  }

  /** Whether the tag in a HELLO is that of the wanted mesh. */
  acceptsTag(meshTag: Uint8Array): boolean {
    return this.intent.meshTag === null ? meshTag.some((byte) => byte !== 0) : bytesEqual(meshTag, this.intent.meshTag);
  }

  /** Whether several meshes were discovered and the user must choose one. */
  get isAmbiguous(): boolean {
    return (
      this.intent.token === null &&
      this.intent.meshTag === null &&
      this.intent.meshName === null &&
      this.intent.options.peers.length === 0 &&
      this.tags.size > 1
    );
  }
}
