/** What both ends of an operator's connection agree on (docs/internals/protocols/operators.md). */
import { bytesEqual, concat, utf8 } from '#core/bytes/bytes.ts';
import { labelled } from '#mesh/hcth/labels.ts';

/** The client's first bytes, and the Noise prologue. An older agent closes the connection on them. */
export const PREFACE = utf8('RNOP/1\r\n');

export function hasPreface(chunk: Uint8Array): boolean {
  return bytesEqual(chunk.subarray(0, PREFACE.length), PREFACE);
}

/** What an operator signs to log in. The hash binds it to one connection and one member. */
export function loginMessage(handshakeHash: Uint8Array): Uint8Array {
  return concat(labelled('HCTH1:operator-login'), handshakeHash);
}

export interface KnownMember {
  readonly aid: string;
  readonly name: string;
  readonly address: string | null;
  /** Digest of its latest key rotation, in hexadecimal. Older keys are refused. */
  readonly establishment: string | null;
  /** False for a member that is not verified, which can carry few commands. Earlier releases do not send it. */
  readonly mayStartWork?: boolean | undefined;
}
