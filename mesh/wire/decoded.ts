/** Decoder results. A decoder of peer bytes never throws: it returns the message, or a refusal code and a reason for the event log. */
import type { RefusalCode } from './refusal.ts';

/** A refusal: the code for the peer, and the reason for the event log. */
export interface Refused {
  readonly kind: 'refused';
  readonly code: RefusalCode;
  readonly why: string;
}

export type Decoded<T> = { readonly kind: 'ok'; readonly message: T } | Refused;

export function decoded<T>(message: T): Decoded<T> {
  return { kind: 'ok', message };
}

export function refused(code: RefusalCode, why: string): Refused {
  return { kind: 'refused', code, why };
}
