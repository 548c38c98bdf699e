/** Proposes entries and reports their outcome. A proposal commits in the term in which it was made, or never (C-38). */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { bytesEqual } from '#core/bytes/bytes.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import { encodeChange, type LedgerChange } from '#mesh/admission/entries.ts';
import { decideSeal } from '#mesh/admission/seal-rotations.ts';
import type { ConfigChange } from '#mesh/consensus/config/change.ts';
import { LOG_LIMITS } from '#mesh/consensus/limits.ts';
import type { LogEntry, ProposalKey } from '#mesh/consensus/log.ts';
import { proposalText } from '#mesh/consensus/proposal-table.ts';
import type { Answer } from '#mesh/consensus/raft/inputs.ts';
import { type Aid, aidText, type AidText } from '#mesh/hcth/identity-text.ts';
import { entryVersion, versionRefusal } from '#mesh/ledger/entry-versions.ts';
import type { Presence } from '#mesh/node/links/presence.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Refusal } from '#mesh/node/state/step.ts';
import type { LogReplica } from './log-replica.ts';
import type { RepairFence } from './repair-fence.ts';

/** Receives the refusal, or undefined on success. */
type Done = (failed: Refusal | undefined) => void;

interface EntryText {
  readonly kind: string;
  readonly body: Uint8Array;
}

interface Waiting {
  readonly done: Done;
  readonly until: Millis;
  readonly key: ProposalKey;
  readonly term: number;
}

const undecided = (text: string): Refusal => ({ code: ERROR_CODE.noQuorum, text });
const forbidden = (text: string): Refusal => ({ code: ERROR_CODE.nodeNotPermitted, text });

/**
 * Returns a refusal if the log has reached its size limit because it cannot be compacted, so that peers cannot grow it
 * until a node fails to start.
 */
function fullness(mesh: MeshState | null, kind: string): Refusal | undefined {
  const { bytes } = mesh?.log ?? { bytes: 0 };
  const isFederation = kind.startsWith('site-');
  if (bytes < (isFederation ? LOG_LIMITS.logBytesMax / 2 : LOG_LIMITS.logBytesMax)) return undefined;
  const mib = Math.round(bytes / 2 ** 20);
  return {
    code: ERROR_CODE.meshLogFull,
    text: `the log of this mesh has ${mib} MiB; ${isFederation ? 'it accepts no more federation messages' : 'it accepts only voter changes'}`,
  };
}

interface Dependencies {
  readonly presence: Presence;
  readonly replica: LogReplica;
  readonly fence: RepairFence;
}

interface Hooks {
  /** Returns why this node's key may no longer sign, or null if it may. */
  readonly keyRefusal: () => string | null;
}

export class Proposals {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  readonly #hooks: Hooks;
  #request = 0;
  readonly #waiting = new Map<string, Waiting>();
  #checkedAt: Millis = Number.NEGATIVE_INFINITY;
  /** The key for the next proposal, when it is made for another member's command. */
  #forwardedKey: ProposalKey | null = null;

  constructor(node: NodeContext, deps: Dependencies, hooks: Hooks) {
    this.#node = node;
    this.#deps = deps;
    this.#hooks = hooks;
    deps.replica.committed.on((entry, refusal) => this.#onCommitted(entry, refusal));
    deps.replica.responded.on((responses) => {
      for (const response of responses) this.#onAnswer(response);
    });
  }

  nextKey(): ProposalKey {
    const { mesh, self } = this.#node;
    for (;;) {
      this.#request += 1;
      const key = { aid: self.aid, incarnation: self.boot.incarnation, request: this.#request };
      // A cloned or restored card may have used the same incarnation (C-66).
      if (mesh?.log.indexOf(key) === undefined) return key;
    }
  }

  /** Proposes a change. On a sole voter, `done` is called at once. */
  commit(change: LedgerChange, done: Done = () => undefined): void {
    // The owner resolves an identity conflict on the machine that keeps the identity, so a voter in conflict may
    // propose its own resolution.
    const isOwnCase = change.kind === 'settle' && bytesEqual(change.aid, this.#node.self.aid);
    this.enter(encodeChange(change), done, change.kind === 'rotate' || isOwnCase);
  }

  /**
   * Proposes an entry of any kind. `despiteConflict` allows the proposal even while this voter is in an identity
   * conflict.
   */
  enter(entry: EntryText, done: Done, despiteConflict = false): void {
    const { mesh } = this.#node;
    const fault =
      this.#fault(mesh, despiteConflict) ??
      fullness(mesh, entry.kind) ??
      versionRefusal(mesh?.version ?? 1, entryVersion(entry.kind) ?? 1, `"${entry.kind}"`);
    if (mesh === null || fault !== undefined) return done(fault);
    // Commit this node's rotation first, because others verify its entries with the new key.
    const seal = entry.kind === 'rotate' ? undefined : decideSeal(mesh.registry, this.#node.self.established);
    if (seal !== undefined) this.#propose(mesh, encodeChange(seal), this.nextKey(), () => undefined);
    this.#propose(mesh, entry, this.#takeKey(), done);
  }

  /** Proposes a configuration change. */
  change(change: ConfigChange, done: Done): void {
    const { mesh } = this.#node;
    const fault =
      this.#fault(mesh, false) ??
      (mesh?.log.decides === true ? undefined : undecided(mesh === null ? '' : this.noLeaderReason(mesh)));
    if (mesh === null || fault !== undefined) return done(fault);
    const key = this.#takeKey();
    this.#waitFor(mesh, key, done);
    this.#deps.replica.onLog(mesh.log.change(key, change, this.#node.now));
  }

  /** Runs `action`, whose first proposal uses this key. */
  under(key: ProposalKey, action: () => void): void {
    this.#forwardedKey = key;
    action();
    this.#forwardedKey = null;
  }

  /** Whether a local proposal with this key is pending. */
  isWaiting(key: ProposalKey): boolean {
    return this.#waiting.has(proposalText(key));
  }

  #takeKey(): ProposalKey {
    const key = this.#forwardedKey ?? this.nextKey();
    this.#forwardedKey = null;
    return key;
  }

  #propose(mesh: MeshState, { kind, body }: EntryText, key: ProposalKey, done: Done): void {
    this.#waitFor(mesh, key, done);
    this.#deps.replica.onLog(mesh.log.propose({ key, kind, body }, this.#node.now));
  }

  #waitFor(mesh: MeshState, key: ProposalKey, done: Done): void {
    this.#waiting.set(proposalText(key), {
      done,
      key,
      until: this.#node.now.mono + LIMITS.decisionMsMax,
      term: mesh.log.term,
    });
  }

  #fault(mesh: MeshState | null, despiteConflict: boolean): Refusal | undefined {
    if (mesh === null) return forbidden('this node belongs to no mesh');
    if (mesh.ledger.halted !== null) return { code: ERROR_CODE.upgradeRequired, text: mesh.ledger.halted };
    if (!mesh.log.proposes) return undecided(this.noLeaderReason(mesh));
    const superseded = this.#hooks.keyRefusal();
    if (superseded !== null) return forbidden(superseded);
    const behind = this.#behind(mesh);
    if (behind !== undefined) return undecided(behind);
    if (this.#node.health.contested !== null && !despiteConflict)
      return forbidden(`this voter has an identity conflict: ${this.#node.health.contested}`);
    if (this.#waiting.size >= LIMITS.decisionsMax)
      return undecided(`${this.#waiting.size} changes are already waiting for a quorum`);
    return undefined;
  }

  /**
   * Returns why a sole voter must not propose yet, or undefined if it may. A sole voter that has lost the end of its
   * log (a restored disk) waits for peers to return the entries, or it would sign a second entry at one index. The wait
   * is bounded, so that a dishonest peer cannot block the voter. Several voters use vote recovery instead (C-20, C-22).
   */
  #behind(mesh: MeshState): string | undefined {
    if (mesh.log.config.voters.length > 1) return undefined;
    const { mono } = this.#node.now;
    if (mesh.log.commitIndex === 0) return 'this voter has no log yet; it fetches it when it reaches another member';
    if (this.#node.health.degraded.length > 0 && mono < this.#node.startedAt + LIMITS.catchUpMs)
      return 'this voter started with damaged state and is checking with the others; try again in a few seconds';
    for (const { session, payload } of this.#node.contexts.values()) {
      const told = payload?.ledger.commit ?? 0;
      const fresh = mono < session.openedAt + LIMITS.catchUpMs;
      if (session.state === 'open' && fresh && told > mesh.log.commitIndex)
        return `this voter is catching up on ${told - mesh.log.commitIndex} entries; try again in a few seconds`;
    }
    return undefined;
  }

  /** Whether enough voters can be reached. */
  hasQuorum(mesh: MeshState): boolean {
    return this.#votersUp(mesh) >= mesh.log.quorum;
  }

  #votersUp(mesh: MeshState): number {
    const { now, peers, self } = this.#node;
    const isUp = (text: AidText): boolean =>
      this.#deps.presence.livenessOf(text) === 'up' &&
      !this.#deps.fence.isApart(text) &&
      mesh.log.reaches(peers.get(text)?.heardAt ?? Number.NEGATIVE_INFINITY, now);
    return mesh.log.config.voters.filter((text) => text === self.text || isUp(text)).length;
  }

  /** Explains why there is no leader, with the reachable and required numbers of voters. */
  noLeaderReason(mesh: MeshState): string {
    if (!this.hasQuorum(mesh))
      return `read-only: ${this.#votersUp(mesh)} of ${mesh.log.config.voters.length}, need ${mesh.log.quorum}`;
    const { leader } = mesh.log;
    return leader === null || leader === this.#node.self.text
      ? 'no leader is elected at the moment; try again in a few seconds'
      : `only ${this.#node.nameOf(leader)} can commit this change`;
  }

  #onCommitted({ key, term }: LogEntry, refused: string | undefined): void {
    if (this.#waiting.size === 0) return;
    this.#settle(key, refused === undefined ? undefined : forbidden(refused));
    for (const waiting of [...this.#waiting.values()])
      if (waiting.term < term)
        this.#settle(waiting.key, {
          code: ERROR_CODE.leaderChanged,
          text: 'it was not applied: the leader changed before it was committed; try again',
        });
  }

  #onAnswer(answer: Answer): void {
    switch (answer.kind) {
      case 'settled':
        return this.#settle(answer.key, undefined);
      case 'refused': {
        const { mesh } = this.#node;
        const { code, why } = answer.refusal;
        return this.#settle(
          answer.key,
          undecided(code === 'not-leader' && mesh !== null ? this.noLeaderReason(mesh) : why),
        );
      }
      // The log will show the result.
      case 'unknown':
      case 'readable':
      case 'unreadable':
    }
  }

  #settle(key: ProposalKey, failed: Refusal | undefined): void {
    const text = proposalText(key);
    const waiting = this.#waiting.get(text);
    this.#waiting.delete(text);
    waiting?.done(failed);
  }

  get wakeAt(): Millis {
    let earliest = NEVER;
    for (const { until } of this.#waiting.values()) earliest = Math.min(earliest, until);
    // Without a leader, poll, because the quorum may be found lost at any time.
    return earliest === NEVER || this.#node.mesh?.log.leader !== null
      ? earliest
      : Math.min(earliest, this.#checkedAt + LIMITS.forwardRetryMs);
  }

  tick(): void {
    const { mesh, now } = this.#node;
    // A sole voter's consensus state machine starts dormant, and learners receive nothing until it wakes. Wake it once
    // the voter is not waiting for lost entries.
    if (mesh?.log.isDormant === true && this.#fault(mesh, false) === undefined)
      this.#deps.replica.onLog(mesh.log.wake(now));
    if (this.#waiting.size === 0) return;
    this.#checkedAt = now.mono;
    const words = mesh === null ? 'no mesh' : this.noLeaderReason(mesh);
    const isHopeless = mesh !== null && mesh.log.isStranded(now) && !this.hasQuorum(mesh);
    for (const { key, until } of [...this.#waiting.values()])
      if (isHopeless || now.mono >= until)
        this.#settle(key, {
          code: ERROR_CODE.commandOutcomeUnknown,
          text: `the outcome is unknown (${words}); check before you try again`,
        });
  }

  /** Proposes a change and replies to the command. */
  decide(id: number, change: LedgerChange, value: unknown): void {
    this.commit(change, (failed) => {
      if (failed !== undefined) this.#node.refuse(id, failed.code, failed.text);
      else this.#node.fx.reply({ id, kind: 'done', value });
    });
  }

  /** Commits a member's key log, so that every node can verify its signatures. */
  introduce(aid: Aid, mesh: MeshState, done: (failed: Refusal | undefined) => void): void {
    const text = aidText(aid);
    const established =
      text === this.#node.self.text ? this.#node.self.established : this.#node.peers.get(text)?.established;
    const known = mesh.registry.voterLogs.get(text);
    const unknown: Refusal = {
      code: ERROR_CODE.membershipChangeImpossible,
      text: `the keys of ${this.#node.nameOf(text)} are unknown here; check that it is online`,
    };
    if (established == null) return done(known === undefined ? unknown : undefined);
    if (known !== undefined && bytesEqual(known.head, established.head)) return done(undefined);
    this.commit({ kind: 'voter', aid, events: established.events }, done);
  }
}
