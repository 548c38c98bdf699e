/** Who makes a request (docs/internals/authority.md). */

/** The lowest operator role that may call a method. `local` methods are served only on the node's own socket. */
export type Role = 'viewer' | 'user' | 'admin' | 'local';

export interface Principal {
  /** `node` is whoever can use a node's own socket, `key` the holder of an API key, and `agent` a feature doing its own work. */
  readonly kind: 'operator' | 'node' | 'key' | 'agent';
  /** Of the operator, the node, the key or the feature. */
  readonly name: string;
  /** The identity of the node that the request came through. */
  readonly node: string;
  /** What it may call on this node. */
  readonly role: Role;
  /** An operator's public key in hexadecimal. */
  readonly key?: string | undefined;
  /** The methods that a paired device may call here beyond its role, also through a sentence. */
  readonly deviceMethods?: readonly string[] | undefined;
  /** A manager within one of those methods. It acts as an admin here, but approves nothing. */
  readonly isManager?: boolean | undefined;
  /** The stored definition that acts in its name, such as `workflow backup`. */
  readonly via?: string | undefined;
  /** What another node needs to believe it. Send it with a request, and pass it to `authority.ofPeer` there. */
  readonly proof?: string | undefined;
  /** The signed operation in whose name it calls. The dispatcher checks each such call against what was signed. */
  readonly operation?: OperationClaim | undefined;
}

export interface OperationClaim {
  readonly id: string;
  /** This node has checked the call whose handler now runs. */
  readonly isAdmitted?: boolean;
  /** The author's session token for this node, if they started the operation here. */
  readonly session?: string | undefined;
  /** Set once this node has verified it. */
  readonly delegation?: Delegation | undefined;
}

/** An admin's signature of an operation, with what it covers besides the mesh. */
export interface Delegation {
  readonly id: string;
  /** The revision that created the operation's intent. */
  readonly created: number;
  /** Of the kind, the input and the accepted losses. */
  readonly digest: string;
  /** The identities of the nodes that may write definitions in the admin's name. */
  readonly nodes: readonly string[];
  readonly value: string;
}

/** Followed by the operation's id. */
export const OPERATION_PROOF = 'operation:';

/** `kim`, `shed`, `key photos` or `kim (workflow backup)`. */
export function describePrincipal({ kind, name, via }: Pick<Principal, 'kind' | 'name' | 'via'>): string {
  const who = kind === 'key' ? `key ${name}` : kind === 'agent' ? `the agent's ${name}` : name;
  return via === undefined ? who : `${who} (${via})`;
}

/** The name that a caller cannot choose. Undefined on the node's own socket, whose user may act under any name. */
export function fixedName({ role, name }: Principal): string | undefined {
  return role === 'local' ? undefined : name;
}
