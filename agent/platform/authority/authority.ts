/** `platform.authority`: establishes principals, signs definitions, and says what their authors may do now (docs/internals/authority.md). */
import { randomUUID } from 'node:crypto';
import { systemClock } from '../time/clock.ts';
import { hex, utf8 } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Operator } from '#mesh/approvals/operators.ts';
import type { Clock } from '../time/clock.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { EventRecord } from '#mesh/node/state/views.ts';
import type { Author } from './author.ts';
import { isDelegationBy } from './delegation.ts';
import type { Role } from '../contract/contract.ts';
import type { Members } from '../peers/members.ts';
import {
  describePrincipal,
  OPERATION_PROOF,
  PERMIT_PROOF,
  PERMITS_MAX,
  type Principal,
} from '../contract/principal.ts';
import { type Session, verifySession } from './session.ts';

const OPERATION_CALLS_MAX = 1_024;

const CACHED_MAX = 1_024;
const WATCH_EVERY_MS = 1_000;
const PROOF_CHARACTERS_MAX = 2_000;
const REMOVALS = {
  leave: 'has left the mesh',
  forget: 'was removed from the mesh',
  close: 'was removed from the mesh',
  bar: 'is banned',
} as const;

/** What an author may do now. */
export interface AuthorRights {
  /**
   * The author's current role, or null if the definition must not act. `admin` alone never justifies a privileged
   * effect; see `rightsOf`.
   */
  readonly role: Exclude<Role, 'local'> | null;
  /** Why the role is null, such as `kim is no longer an operator`. */
  readonly ended: string | null;
  /** The rights ended only because the operator's key was revoked. */
  readonly isRevoked?: true;
  /** Whether the author's signatures were verified. False for a definition without an author. */
  readonly isVerified: boolean;
  /**
   * Set if the only proof of the operator is their signature of an operation. That signature never expires, so it does
   * not show that they acted recently.
   */
  readonly isDelegated?: true;
}

/** A change for the timeline. The code must be among the contract's `events`. */
export interface Change {
  readonly code: string;
  /** Such as `workflow backup was removed`; `by AUTHOR` is added. */
  readonly text: string;
  readonly severity?: EventRecord['severity'];
  readonly data?: EventRecord['data'];
}

export class Authority {
  readonly #node: Pick<MeshNode, 'credentials' | 'accessRefusal' | 'record'>;
  readonly #members: Pick<Members, 'self' | 'list' | 'get'>;
  readonly #clock: Pick<Clock, 'now'>;
  readonly #sessions = new Map<string, Session | null>();
  readonly #agentTokens = new Map<string, () => Principal>();
  readonly #signatures = new Map<string, boolean>();
  /** The proof and the receiver of each recent call in an operation's name, oldest first. */
  readonly #operationCalls = new Set<string>();

  constructor(
    node: Pick<MeshNode, 'credentials' | 'accessRefusal' | 'record'>,
    members: Pick<Members, 'self' | 'list' | 'get'>,
    clock: Pick<Clock, 'now'>,
  ) {
    this.#node = node;
    this.#members = members;
    this.#clock = clock;
  }

  /** Records a call to a member, if it is made for an operation. A remote device may then read that operation. */
  recordCall({ proof }: Principal, receiver: string): void {
    if (proof?.startsWith(OPERATION_PROOF) !== true) return;
    const call = `${proof} ${receiver}`;
    this.#operationCalls.delete(call);
    const [oldest = ''] = this.#operationCalls.add(call);
    if (this.#operationCalls.size > OPERATION_CALLS_MAX) this.#operationCalls.delete(oldest);
  }

  hasCalled(operation: string, receiver: string): boolean {
    return this.#operationCalls.has(`${OPERATION_PROOF}${operation} ${receiver}`);
  }

  /** Returns the principal with which a feature does its own work. */
  ofAgent(feature: string): Principal {
    return { kind: 'agent', name: feature, node: this.#members.self().aid, role: 'local' };
  }

  /** Calls `run` with a temporary token. A process that presents the token on the local socket acts as `principal`. */
  async withToken<Result>(principal: () => Principal, run: (token: string) => Promise<Result>): Promise<Result> {
    const token = randomUUID();
    this.#agentTokens.set(token, principal);
    return run(token).finally(() => this.#agentTokens.delete(token));
  }

  /** Returns the principal of an API client: the operator who has logged in, or else a user of this node's socket. */
  ofClient(login: Operator | undefined, token: string | undefined): Principal {
    const { aid: node, name } = this.#members.self();
    const delegated = login === undefined ? this.#agentTokens.get(token ?? '') : undefined;
    if (delegated !== undefined) return delegated();
    if (login === undefined && token?.startsWith(PERMIT_PROOF) === true)
      return { kind: 'node', name, node, role: 'local', tickets: listedIn(token) };
    // A login proves the operator, so this node's clock need not judge the token. Its receivers check the expiry.
    const signed =
      token === undefined ? undefined : this.#operatorOf(token, node, login === undefined ? this.#clock.now().wall : 0);
    if (login !== undefined) {
      const key = hex(login.key);
      return {
        kind: 'operator',
        name: login.name,
        node,
        role: login.role,
        key,
        proof: signed?.key === key ? token : undefined,
      };
    }
    // What a viewer changes through the socket, they change as the node.
    return signed === undefined || signed.role === 'viewer'
      ? { kind: 'node', name, node, role: 'local' }
      : { ...signed, role: 'local' };
  }

  /**
   * Returns the principal of a request from another node. Without a valid proof, the principal is that node. `at`
   * replaces this node's clock in the expiry check.
   */
  ofPeer(from: string, proof: unknown, at?: number): Principal {
    if (typeof proof === 'string' && proof.length <= PROOF_CHARACTERS_MAX) {
      if (proof.startsWith(OPERATION_PROOF))
        return { ...this.ofPeer(from, undefined), operation: { id: proof.slice(OPERATION_PROOF.length) } };
      if (proof.startsWith(PERMIT_PROOF)) return { ...this.ofPeer(from, undefined), permits: listedIn(proof) };
      const proven = proof.startsWith('[')
        ? this.#jobOf(proof, from)
        : this.#operatorOf(proof, from, at ?? this.#clock.now().wall);
      if (proven !== undefined) return proven;
    }
    return { kind: 'node', name: this.#nameOf(from), node: from, role: 'user' };
  }

  /**
   * Returns a signed author record to store with a definition. `subject` identifies the definition and its content,
   * such as `workflow NAME VERSION`; use a digest for long content.
   */
  sign({ kind, name, key, via, proof, node: origin, operation }: Principal, subject: string): Author {
    const { aid: node } = this.#members.self();
    const token = operation === undefined ? proof : operation.session;
    const session = origin === node && token?.startsWith('[') === false ? token : undefined;
    const fields = {
      kind,
      name,
      node,
      at: Math.round(this.#clock.now().wall),
      index: this.#node.credentials.commitIndex(),
    };
    const author = {
      ...fields,
      ...(key !== undefined && { key }),
      ...(via !== undefined && { via }),
      ...(session !== undefined && { session }),
      ...(operation?.delegation !== undefined && { delegation: operation.delegation }),
    };
    return {
      ...author,
      signature: Buffer.from(this.#node.credentials.sign(utf8(statementOf(author, subject)))).toString('base64url'),
    };
  }

  /**
   * Returns the current rights of a definition's author. It is cheap enough to call on every use. A definition without
   * an author has the role `user`.
   * The result can only restrict a definition: a node that an operator once used could sign in their name again, so a
   * privileged effect also needs an approval or a private record on this node.
   */
  rightsOf(author: Author | undefined, subject: string): AuthorRights {
    if (author === undefined) return { role: 'user', ended: null, isVerified: false };
    const { credentials } = this.#node;
    const ended = (reason: string): AuthorRights => ({ role: null, ended: reason, isVerified: false });
    const isSigned = this.isSigned(author, subject);
    if (isSigned === false) return ended(`its signature by ${author.name} is invalid`);
    const isOwn = author.node === this.#members.self().aid;
    const removal = credentials.removal(author.node);
    if (author.key === undefined) {
      const node = author.kind === 'node' ? author.name : (this.#members.get(author.node)?.name ?? "its author's node");
      if (removal !== undefined) return ended(`${node} ${REMOVALS[removal]}`);
      if (this.#members.get(author.node)?.access?.rights.work === false && !isOwn)
        return ended(`${node} may not start work`);
      return { role: isOwn ? 'admin' : 'user', ended: null, isVerified: isSigned === true };
    }
    if (removal === 'bar') return ended(`${author.name} saved it through a node that is banned`);
    const operator = credentials.operator(author.key);
    // This node may not have applied the entry that added the operator yet.
    if (operator === undefined && credentials.commitIndex() < author.index)
      return { role: 'user', ended: null, isVerified: false };
    if (operator === undefined) return { ...ended(`${author.name} is no longer an operator`), isRevoked: true };
    if (isSigned === true && operator.name === author.name) {
      const verified = { role: operator.role, ended: null, isVerified: true };
      if (isOwn || this.#operatorOf(author.session ?? '', author.node, author.at)?.key === author.key) return verified;
      if (this.#isDelegated(author)) return { ...verified, isDelegated: true };
    }
    return { role: operator.role === 'admin' ? 'user' : operator.role, ended: null, isVerified: false };
  }

  /**
   * Whether the author carries a valid admin signature of an operation. Every node can read that signature, so it
   * counts only for the nodes that it names and for current voters.
   */
  #isDelegated({ delegation, key, node }: Author): boolean {
    if (delegation === undefined || key === undefined) return false;
    if (!delegation.nodes.includes(node) && this.#members.get(node)?.voter !== true) return false;
    const mesh = this.#node.credentials.meshId();
    return cached(this.#signatures, JSON.stringify([key, mesh, delegation]), () =>
      isDelegationBy(key, mesh, delegation),
    );
  }

  /**
   * Returns why the operator may no longer act, or undefined if they still may. `index` is the commit index of their
   * request, which a restarted node may not have reached.
   */
  revocationOf({
    name,
    key,
    index,
  }: {
    readonly name: string;
    readonly key: string;
    readonly index: number;
  }): string | undefined {
    const { credentials } = this.#node;
    return credentials.operator(key) === undefined && credentials.commitIndex() >= index
      ? `${name} is no longer an operator`
      : undefined;
  }

  /**
   * Calls `onEnd` once if the principal loses its rights, by the same rules as an author. Use it for work that outlasts
   * its request. Returns the function that stops watching.
   */
  watch({ name, key, node }: Principal, onEnd: (reason: string) => void): () => void {
    const { credentials } = this.#node;
    const reasonNow = (): string | undefined => {
      if (key !== undefined && credentials.operator(key) === undefined) return `${name} is no longer an operator`;
      const removal = node === this.#members.self().aid ? undefined : credentials.removal(node);
      if (removal === undefined || (key !== undefined && removal !== 'bar')) return undefined;
      return `${key === undefined ? name : this.#nameOf(node)} ${REMOVALS[removal]}`;
    };
    const timer = systemClock
      .every(WATCH_EVERY_MS, () => {
        const reason = reasonNow();
        if (reason === undefined) return;
        clearInterval(timer);
        onEnd(reason);
      })
      .unref();
    return () => clearInterval(timer);
  }

  /**
   * Whether the principal is an operator who has the role `admin` and may use it here. A user of the node's socket
   * without an operator key is not an admin.
   */
  isAdmin({ key, role }: Principal): boolean {
    return (
      (role === 'admin' || role === 'local') &&
      key !== undefined &&
      this.#node.credentials.operator(key)?.role === 'admin'
    );
  }

  /**
   * Whether the caller of an `admin` method may skip the approval that a single node needs. True for an admin, a
   * manager, and the mesh's only voter, which is its own quorum.
   */
  actsAsAdmin(principal: Principal): boolean {
    if (this.isAdmin(principal) || principal.isManager === true) return true;
    const voters = this.#members.list().filter(({ voter }) => voter);
    return voters.length === 1 && voters[0]?.aid === principal.node;
  }

  /**
   * Whether the principal is a node that acts without an operator key and is not the only voter. Values that such a
   * node replaces are kept for `sentinel undo`.
   */
  isLoneMember(principal: Principal): boolean {
    return principal.kind === 'node' && !this.actsAsAdmin(principal);
  }

  /**
   * Returns the principal to record for work that needs an admin. An operator with a lower role who uses this node's
   * socket is recorded as the node.
   */
  forAdminWork(principal: Principal): Principal {
    return principal.role === 'local' && principal.key !== undefined && !this.isAdmin(principal)
      ? this.ofClient(undefined, undefined)
      : principal;
  }

  /** The principal with which a definition acts, for `platform.as`. Its role is at most `user`. Throws if the author's rights have ended. */
  ofAuthor(author: Author | undefined, subject: string, via: string): Principal {
    const { role, ended, isVerified } = this.rightsOf(author, subject);
    if (role === null)
      throw new Fault(ERROR_CODE.operatorNotPermitted, `${via} may no longer act: ${ended ?? ''}`, {
        next: 'Apply it again to become its author, or remove it.',
      });
    const { aid: node, name } = this.#members.self();
    if (author === undefined) return { kind: 'node', name, node, role: 'user', via };
    const proof = isVerified && author.key !== undefined ? JSON.stringify([author, subject, via]) : undefined;
    return {
      kind: author.kind,
      name: author.name,
      node: author.key === undefined ? author.node : node,
      role: role === 'viewer' ? role : 'user',
      key: author.key,
      via,
      proof,
    };
  }

  /**
   * Whether the node named in `author` signed it for this subject. Undefined while that node's keys are unknown here.
   */
  isSigned(author: Author, subject: string): boolean | undefined {
    const statement = statementOf(author, subject);
    return cached(this.#signatures, `${author.signature} ${statement}`, () =>
      this.#node.credentials.verify(author.node, utf8(statement), Buffer.from(author.signature, 'base64url')),
    );
  }

  /** Adds a change to this node's events, and so to `robonet timeline`. */
  record(
    by: Pick<Principal, 'kind' | 'name' | 'node' | 'via'>,
    { code, text, severity = 'notice', data }: Change,
  ): void {
    const through = by.kind === 'node' ? '' : ` on ${this.#nameOf(by.node)}`;
    const author = { author: by.name, authorKind: by.kind, authorNode: by.node };
    this.#node.record({
      code,
      severity,
      text: `${text} by ${describePrincipal(by)}${through}`,
      data: { ...data, ...author },
    });
  }

  #operatorOf(token: string, node: string, at: number): Principal | undefined {
    const session = cached(this.#sessions, `${node} ${token}`, () => verifySession(token, node));
    const operator =
      session === null || session.expiresAt < at ? undefined : this.#node.credentials.operator(session.key);
    return (
      operator && { kind: 'operator', name: operator.name, node, role: operator.role, key: session?.key, proof: token }
    );
  }

  #jobOf(proof: string, from: string): Principal | undefined {
    try {
      const [author, subject, via] = JSON.parse(proof) as [Author, string, unknown];
      const principal = this.ofAuthor(author, subject, String(via).slice(0, 200));
      return principal.proof === undefined ? undefined : { ...principal, node: from };
    } catch {
      // The request then counts as the member's own.
      return undefined;
    }
  }

  #nameOf(node: string): string {
    return this.#members.get(node)?.name ?? node;
  }
}

function listedIn(permitProof: string): readonly string[] {
  return permitProof.slice(PERMIT_PROOF.length).split(',', PERMITS_MAX);
}

function statementOf({ kind, name, node, key, via, at, index }: Omit<Author, 'signature'>, subject: string): string {
  return JSON.stringify([subject, kind, name, node, key, via, at, index]);
}

function cached<Value, Result extends Value | undefined>(
  cache: Map<string, Value>,
  key: string,
  compute: () => Result,
): Value | Result {
  const known = cache.get(key);
  if (known !== undefined) return known;
  const value = compute();
  if (cache.size >= CACHED_MAX) cache.clear();
  if (value !== undefined) cache.set(key, value);
  return value;
}
