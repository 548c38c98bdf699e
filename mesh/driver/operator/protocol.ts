/** What both ends of an operator's connection agree on (docs/internals/protocols/operators.md). */
import { bytesEqual, concat, utf8 } from '#core/bytes/bytes.ts';
import { labelled } from '#mesh/hcth/labels.ts';

/**
 * The first bytes that an operator's client sends, which are also the Noise prologue. An older agent closes the
 * connection when it receives them.
 */
export const PREFACE = utf8('RNOP/1\r\n');

export function hasPreface(chunk: Uint8Array): boolean {
  return bytesEqual(chunk.subarray(0, PREFACE.length), PREFACE);
}

/**
 * Returns the message that an operator signs to log in. The handshake hash binds it to one connection and one member.
 */
export function loginMessage(handshakeHash: Uint8Array): Uint8Array {
  return concat(labelled('HCTH1:operator-login'), handshakeHash);
}

export interface KnownMember {
  readonly aid: string;
  readonly name: string;
  readonly address: string | null;
  /** The hexadecimal digest of the member's latest key event. The client refuses the member's older keys. */
  readonly establishment: string | null;
  /**
   * Whether the member may start work. False for an unverified member, through which few commands can run. Earlier
   * releases do not send this field.
   */
  readonly mayStartWork?: boolean | undefined;
}
