/**
 * Records the operator on whose behalf a node makes a request. The name is a prefix of the signed reason, so older
 * agents show it too.
 */
const NAMED = /^\[operator (\S+)\] ?/;

export function withRequester(reason: string, requester: string | undefined): string {
  if (requester !== undefined) return `[operator ${requester}] ${reason}`;
  // A caller without a key must not pass for an operator.
  return NAMED.test(reason) ? ` ${reason}` : reason;
}

export function splitReason(signed: string): { readonly requester?: string; readonly reason: string } {
  const requester = NAMED.exec(signed)?.[1];
  return requester === undefined ? { reason: signed } : { requester, reason: signed.replace(NAMED, '') };
}

/** Names who made a request: `kims-phone (via attic)` for an operator, or only the node's name. */
export function requesterText({ requester, by }: { requester?: string | undefined; by: { name: string } }): string {
  return requester === undefined ? by.name : `${requester} (via ${by.name})`;
}
