/** Shares the secrets of open invitations among voters, never through the log. They are deleted on expiry, revocation or loss of the vote. */
import { decodeRmp } from '#core/msgpack/decode.ts';
import { encodeRmp } from '#core/msgpack/encode.ts';
import { binOf, listOf, strOf } from '#core/msgpack/fields.ts';
import type { Millis } from '#core/time/time.ts';
import { ADMISSION_LIMITS } from '#mesh/admission/limits.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import type { IdentityConflicts } from '#mesh/node/history/identity-conflicts.ts';
import type { GossipRouter } from '#mesh/node/links/gossip-router.ts';
import type { Links } from '#mesh/node/links/links.ts';
import type { LogReplica } from '#mesh/node/log/log-replica.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import type { Session } from '#mesh/session/session.ts';
import { GOSSIP_TOPIC } from '#mesh/wire/message.ts';

type Secrets = readonly (readonly [id: string, psk: Uint8Array])[];

interface Dependencies {
  readonly links: Links;
  readonly gossip: GossipRouter;
  readonly replica: LogReplica;
  readonly conflicts: IdentityConflicts;
}

export class InvitationSecrets {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  readonly #psks = new Map<string, Uint8Array>();
  /** The time at which each secret without a log entry was first seen. The entry may be in flight or await approval. */
  readonly #doubtful = new Map<string, Millis>();
  /**
   * Whether a new secret must be written to disk. All new secrets are written together at the end of the step (C-79).
   */
  #hasNew = false;
  /**
   * Whether the stored file still holds the secret of a revoked invitation. Removing the secret is not urgent (C-80).
   */
  #hasStale = false;

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    deps.links.opened.on((peer, session) => this.#onLinkOpen(peer, session));
    deps.gossip.handleFirstHand(GOSSIP_TOPIC.INVITATION, (peer, body) => this.#onSecrets(peer, body));
    deps.replica.restored.on(() => this.#onVotersChanged());
    deps.replica.changed.on((effect) => {
      if (effect.kind === 'token-revoked') this.#forget(effect.token.text);
    });
    deps.replica.votersChanged.on(() => this.#onVotersChanged());
  }

  load(): void {
    const { tokenSecrets } = this.#node.options.documents;
    for (const [id, psk] of tokenSecrets === null ? [] : (readSecrets(tokenSecrets) ?? [])) this.#psks.set(id, psk);
  }

  /** Returns the pre-shared key of the committed invitation `id`, or undefined if this node does not have it. */
  of(id: string): Uint8Array | undefined {
    // An invitation is usable only once it is committed.
    return this.#node.mesh?.registry.tokens.has(id) === true ? this.#psks.get(id) : undefined;
  }

  /** Stores a secret and sends it to the other voters. */
  keep(id: string, psk: Uint8Array): void {
    this.#psks.set(id, psk);
    this.#hasNew = true;
    for (const peer of this.#node.peers.values())
      if (peer.session !== null) this.#sendSecrets(peer.session, peer, [[id, psk]]);
  }

  #forget(id: string): void {
    if (this.#psks.delete(id)) this.#hasStale = true;
  }

  /** Persists the secrets received in this step. */
  endStep(): void {
    // A node that left the mesh in this step must not store the secrets.
    if (this.#hasNew && !this.#node.health.stopping) this.#store();
  }

  #onLinkOpen(peer: Peer, session: Session): void {
    this.#sendSecrets(session, peer, [...this.#psks]);
  }

  /** Sends the secrets to new voters, or deletes them if this node is no longer a voter. */
  #onVotersChanged(): void {
    const { mesh, self, peers } = this.#node;
    if (mesh?.isVoter(self.text) !== true) {
      if (this.#psks.size === 0 && !this.#hasStale) return;
      this.#psks.clear();
      return this.#store();
    }
    for (const peer of peers.values()) if (peer.session !== null) this.#onLinkOpen(peer, peer.session);
  }

  /**
   * Sends the secrets only if both this node and the peer are voters, because any holder could use them to admit
   * machines.
   */
  #sendSecrets(session: Session, peer: Peer, secrets: Secrets): void {
    const { mesh, self } = this.#node;
    if (
      secrets.length === 0 ||
      mesh === null ||
      !mesh.isVoter(peer.text) ||
      !mesh.isVoter(self.text) ||
      !this.#isClear(peer)
    )
      return;
    for (let at = 0; at < secrets.length; at += LIMITS.secretsPerMessageMax) {
      const body = encodeSecrets(secrets.slice(at, at + LIMITS.secretsPerMessageMax));
      session.send({ kind: 'gossip', topic: GOSSIP_TOPIC.INVITATION, origin: self.aid, serial: 0, body });
    }
    this.#node.touched.add(session);
  }

  #isClear(peer: Peer): boolean {
    return peer.trust.standing === 'clear' && this.#deps.conflicts.view(peer.text) === null;
  }

  #onSecrets(peer: Peer, body: Uint8Array): void {
    const { mesh, self } = this.#node;
    if (mesh === null || !mesh.isVoter(peer.text) || !mesh.isVoter(self.text)) return;
    const { size } = this.#psks;
    for (const [id, psk] of readSecrets(body) ?? [])
      if (!this.#psks.has(id) && this.#psks.size < ADMISSION_LIMITS.tokensKeptMax) this.#psks.set(id, psk);
    if (this.#psks.size !== size) this.#hasNew = true;
  }

  /** Deletes the secrets of ended invitations. Runs once a minute. */
  dropExpired(): void {
    const { mesh, now } = this.#node;
    const before = this.#psks.size;
    for (const id of this.#psks.keys()) {
      const token = mesh?.registry.tokens.get(id);
      const since = this.#doubtful.get(id) ?? now.mono;
      if (token === undefined) this.#doubtful.set(id, since);
      else this.#doubtful.delete(id);
      if (
        token === undefined
          ? now.mono - since <= APPROVAL_LIMITS.validityMs
          : now.wall < token.expiresAt && token.revokedAt === null
      )
        continue;
      this.#psks.delete(id);
      this.#doubtful.delete(id);
    }
    if (this.#psks.size !== before || this.#hasStale) this.#store();
  }

  #store(): void {
    this.#hasNew = false;
    this.#hasStale = false;
    this.#node.fx.persist({
      kind: 'document',
      name: 'token-secrets',
      record: this.#psks.size === 0 ? null : encodeSecrets([...this.#psks]),
    });
  }
}

function encodeSecrets(secrets: Secrets): Uint8Array {
  return encodeRmp(secrets.map(([id, psk]) => [id, psk]));
}

function readSecrets(bytes: Uint8Array): Secrets | undefined {
  const decoded = decodeRmp(bytes);
  const pairs = decoded.kind === 'ok' ? listOf(decoded.value, ADMISSION_LIMITS.tokensKeptMax) : undefined;
  return pairs?.flatMap((pair) => {
    const [first, second] = listOf(pair, 2) ?? [];
    const id = strOf(first, 16);
    const psk = binOf(second, 32);
    return id === undefined || psk === undefined ? [] : [[id, psk.slice()] as const];
  });
}
