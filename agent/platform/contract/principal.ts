/** Who makes a request (docs/internals/authority.md). */

/** The lowest operator role that may call a method. `local` methods are served only on the node's own socket. */
export type Role = 'viewer' | 'user' | 'admin' | 'local';

export interface Principal {
  /** `node` is whoever can use a node's own socket, `key` the holder of an API key, and `agent` a feature doing its own work. */
  readonly kind: 'operator' | 'node' | 'key' | 'agent';
  /** The name of the operator, the node, the key or the feature. */
  readonly name: string;
  /** The identity of the node that the request came through. */
  readonly node: string;
  /** The role that decides which methods the principal may call on this node. */
  readonly role: Role;
  /** An operator's public key in hexadecimal. */
  readonly key?: string | undefined;
  /**
   * The methods that a paired browser may call on this node beyond its role, directly or through a natural-language
   * request.
   */
  readonly deviceMethods?: readonly string[] | undefined;
  /**
   * True while a manager calls one of its `deviceMethods`. The manager acts as an admin on this node, but cannot
   * approve requests.
   */
  readonly isManager?: boolean | undefined;
  /** True if this agent reads for a signed operation that it runs itself, so that no person sees the result. */
  readonly isOwnRead?: boolean | undefined;
  /** The stored definition that acts in the principal's name, such as `workflow backup`. */
  readonly via?: string | undefined;
  /**
   * A token that proves this principal to another node. Send it with a request, and pass it to `authority.ofPeer`
   * there.
   */
  readonly proof?: string | undefined;
  /**
   * The signed operation on whose behalf the call is made. The dispatcher checks each such call against what was
   * signed.
   */
  readonly operation?: OperationClaim | undefined;
  /** The secrets of the permits that a command on this node's socket holds. They give no right by themselves. */
  readonly tickets?: readonly string[] | undefined;
  /** The ids of the permits that apply to the running call. The policy looks each one up whenever it needs it. */
  readonly permits?: readonly string[] | undefined;
}

export interface OperationClaim {
  readonly id: string;
  /** True once this node has checked the running call against the operation. */
  readonly isAdmitted?: boolean;
  /** The author's session token for this node, if they started the operation here. */
  readonly session?: string | undefined;
  /** The admin's signature of the operation, set once this node has verified it. */
  readonly delegation?: Delegation | undefined;
}

/** An admin's signature of an operation (`value`), with the fields that it covers. It also covers the mesh's id. */
export interface Delegation {
  readonly id: string;
  /** The revision that created the operation's intent. */
  readonly created: number;
  /** The digest of the operation's kind, input and accepted losses. */
  readonly digest: string;
  /** The identities of the nodes that may write definitions in the admin's name. */
  readonly nodes: readonly string[];
  readonly value: string;
}

/** The prefix of a proof that refers to an operation. The operation's id follows it. */
export const OPERATION_PROOF = 'operation:';

/**
 * The prefix of a proof that lists permits, separated by commas. A command lists their tickets, and a node their ids.
 */
export const PERMIT_PROOF = 'permit:';

/** The most permits that one command can hold. */
export const PERMITS_MAX = 8;

/** Returns the token with which a request to another node proves this principal, or its permits. */
export function proofOf({ proof, permits = [] }: Principal): string | undefined {
  return permits.length === 0 ? proof : PERMIT_PROOF + permits.join();
}

/** Returns a principal's display name, such as `kim`, `shed`, `key photos` or `kim (workflow backup)`. */
export function describePrincipal({ kind, name, via }: Pick<Principal, 'kind' | 'name' | 'via'>): string {
  const who = kind === 'key' ? `key ${name}` : kind === 'agent' ? `roboNet's ${name} feature` : name;
  return via === undefined ? who : `${who} (${via})`;
}

/**
 * Returns the principal's authenticated name. Undefined on the node's own socket, whose user may act under any name.
 */
export function fixedName({ role, name }: Principal): string | undefined {
  return role === 'local' ? undefined : name;
}
