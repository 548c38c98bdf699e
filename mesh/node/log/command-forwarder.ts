/** Forwards commands to the voter that runs them. If a response is lost, the log shows whether to retry (C-37). */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFaultCode } from '#core/errors/fault.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import type { ProposalKey } from '#mesh/consensus/log.ts';
import type { Aid, AidText } from '#mesh/hcth/identity-text.ts';
import type { PeerAccess } from '#mesh/node/links/peer-access.ts';
import type { Rpc } from '#mesh/node/links/rpc.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import type { Command, Refusal, Reply } from '#mesh/node/state/step.ts';
import type { Session } from '#mesh/session/session.ts';
import { TokenBucket } from '#mesh/session/token-bucket.ts';
import { encodeAnswer, encodeForwarded, type GovernedCommand, readAnswer, readForwarded } from './forwarded-command.ts';
import type { LogReplica } from './log-replica.ts';
import type { PartitionRecorder } from './partition-recorder.ts';
import type { Proposals } from './proposals.ts';

/** The RPC method that forwards a command to a voter. */
const COMMAND_METHOD = 'mesh.command';

/** A local command that is being forwarded. */
interface Asked {
  readonly command: GovernedCommand;
  readonly until: Millis;
  readonly key: ProposalKey;
  readonly term: number;
  /**
   * The current call: its target, its wire id, and whether an earlier call with this key got no response. Null between
   * calls.
   */
  readonly call: { readonly to: string; readonly wireId: number; readonly isRepeat: boolean } | null;
  /** Whether a call was sent and its response was lost, so that the result must be read from the log. */
  readonly lost: boolean;
}

interface Dependencies {
  readonly access: PeerAccess;
  readonly rpc: Rpc;
  readonly replica: LogReplica;
  readonly partitions: PartitionRecorder;
  readonly proposals: Proposals;
}

interface Hooks {
  /** Returns the voter that must run a command, or null if the leader runs it. */
  readonly hostOf: (command: Command) => AidText | null;
  /** Runs a command on this node. */
  readonly execute: (id: number, command: Command, by?: Aid) => void;
}

export class CommandForwarder {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  readonly #hooks: Hooks;
  readonly #asked = new Map<number, Asked>();
  /**
   * The reply callbacks of commands that this node issued itself or received from a peer, by command id. These ids are
   * negative.
   */
  readonly #inner = new Map<number, (reply: Reply) => void>();
  #innerCount = 0;
  #retryAt: Millis = NEVER;
  #checkedAt: Millis = Number.NEGATIVE_INFINITY;

  constructor(node: NodeContext, deps: Dependencies, hooks: Hooks) {
    this.#node = node;
    this.#deps = deps;
    this.#hooks = hooks;
    deps.rpc.handle(COMMAND_METHOD, (session, peer, wireId, body) => this.#onCall(session, peer, wireId, body));
    deps.rpc.addCaller({
      onResponse: (id, body) => this.#onAnswer(id, body),
      onFailure: (id, code, text) => this.#onRefusal(id, code, text),
    });
    deps.replica.committed.on(() => this.#onCommitted());
    deps.replica.advanced.on((mesh) => this.#onLeaderHeard(mesh));
  }

  /** Forwards a command to the voter that runs it. */
  forward(id: number, command: GovernedCommand, mesh: MeshState): void {
    if (!this.#deps.proposals.hasQuorum(mesh)) {
      this.#deps.partitions.onRefused(command.kind);
      return this.#node.refuse(id, ERROR_CODE.noQuorum, this.#deps.proposals.noLeaderReason(mesh));
    }
    if (this.#asked.size >= LIMITS.decisionsMax)
      return this.#node.refuse(
        id,
        ERROR_CODE.noQuorum,
        `${this.#asked.size} commands are already waiting for a response`,
      );
    const until = this.#node.now.mono + LIMITS.decisionMsMax;
    this.#asked.set(id, {
      command,
      until,
      key: this.#deps.proposals.nextKey(),
      term: mesh.log.term,
      call: null,
      lost: false,
    });
    this.#ask(id, mesh);
  }

  /** Like {@link forward}, for a command that the node issues itself. */
  ask(command: GovernedCommand, mesh: MeshState, done: (reply: Reply) => void): void {
    this.forward(this.#registerCallback(done), command, mesh);
  }

  #registerCallback(done: (reply: Reply) => void): number {
    this.#innerCount += 1;
    this.#inner.set(-this.#innerCount, done);
    return -this.#innerCount;
  }

  /** Sends the command to the leader, or schedules a retry if there is none. */
  #ask(id: number, mesh: MeshState): void {
    const asked = this.#asked.get(id);
    if (asked === undefined || asked.call !== null) return;
    const to = this.#hooks.hostOf(asked.command) ?? mesh.log.leader;
    const session = to === null ? undefined : this.#node.peers.get(to)?.session;
    const { term } = mesh.log;
    // A command from an earlier term is known to have failed only once the log has reached the current term.
    const isOpen = asked.lost && asked.term !== term;
    if (to === this.#node.self.text && mesh.log.proposes && !isOpen) {
      // This node runs the command itself now.
      this.#asked.delete(id);
      return this.#deps.proposals.under(asked.key, () => this.#hooks.execute(id, asked.command));
    }
    if (to === null || session == null || session.state !== 'open' || isOpen) return this.#retrySoon();
    const left = asked.until - this.#node.now.mono;
    const wireId = this.#deps.rpc.table.open(id, to, this.#node.now.mono, left);
    this.#asked.set(id, { ...asked, term, call: { to, wireId, isRepeat: asked.lost }, lost: false });
    const body = encodeForwarded({ command: asked.command, key: asked.key, term });
    session.send({
      kind: 'req',
      id: wireId,
      key: this.#node.entropy(16),
      method: COMMAND_METHOD,
      timeoutMs: Math.ceil(left),
      body,
    });
    this.#node.touched.add(session);
  }

  #retrySoon(): void {
    this.#retryAt = Math.min(this.#retryAt, this.#node.now.mono + LIMITS.forwardRetryMs);
  }

  /**
   * Retries the commands that were sent in an earlier term, instead of waiting for a former leader that may have lost
   * power.
   */
  #onLeaderHeard(mesh: MeshState): void {
    if (this.#asked.size === 0) return;
    const { term } = mesh.log;
    for (const [id, asked] of [...this.#asked]) {
      if (
        asked.call !== null &&
        asked.term < term &&
        this.#deps.rpc.table.settle(asked.call.wireId, asked.call.to) !== undefined
      )
        this.#lose(id, asked);
      this.#ask(id, mesh);
    }
  }

  #lose(id: number, asked: Asked): void {
    this.#asked.set(id, { ...asked, call: null, lost: true });
    this.#consult(id);
    this.#retrySoon();
  }

  #onCommitted(): void {
    for (const id of [...this.#asked.keys()]) this.#consult(id);
  }

  /**
   * Looks up the result of a command whose response was lost. The log may have committed the command before the loss
   * (C-63).
   */
  #consult(id: number): void {
    const asked = this.#asked.get(id);
    const log = this.#node.mesh?.log;
    if (asked?.lost !== true || log === undefined) return;
    const index = log.indexOf(asked.key);
    const term = log.committedTerm;
    if (index !== undefined) this.#answer(id, decidedAs(asked.command, index));
    else if (term > asked.term)
      this.#asked.set(id, { ...asked, key: this.#deps.proposals.nextKey(), term, lost: false });
  }

  #answer(id: number, refusal: Refusal): void {
    this.#asked.delete(id);
    this.#node.refuse(id, refusal.code, refusal.text);
  }

  get wakeAt(): Millis {
    if (this.#asked.size === 0) return NEVER;
    const isLeaderless = this.#node.mesh?.log.leader === null;
    let earliest = isLeaderless ? Math.min(this.#retryAt, this.#checkedAt + LIMITS.forwardRetryMs) : this.#retryAt;
    // A call in progress times out in the call table.
    for (const { until, call } of this.#asked.values()) if (call === null) earliest = Math.min(earliest, until);
    return earliest;
  }

  tick(): void {
    const { mesh, now } = this.#node;
    if (mesh === null || now.mono < this.wakeAt) return;
    this.#retryAt = NEVER;
    this.#checkedAt = now.mono;
    const isOver = mesh.log.isStranded(now) && !this.#deps.proposals.hasQuorum(mesh);
    // Neither the callee nor the log can report these results any more.
    if (isOver)
      for (const [id, asked] of [...this.#asked])
        if (asked.call !== null && this.#deps.rpc.table.settle(asked.call.wireId, asked.call.to) !== undefined)
          this.#lose(id, asked);
    for (const [id, { command, until, lost, call }] of [...this.#asked]) {
      // Without a quorum there is nothing to wait for.
      const isHopeless = call === null && (isOver || (!lost && !this.#deps.proposals.hasQuorum(mesh)));
      if (now.mono < until && !isHopeless) this.#ask(id, mesh);
      // A call in progress times out by itself.
      else if (call === null) {
        if (!lost) this.#deps.partitions.onRefused(command.kind);
        this.#answer(id, {
          code: lost ? ERROR_CODE.commandOutcomeUnknown : ERROR_CODE.noQuorum,
          text: lost ? `the outcome is unknown (${this.#words(mesh)}); check before you try again` : this.#words(mesh),
        });
      }
    }
  }

  #words(mesh: MeshState): string {
    const words = this.#deps.proposals.noLeaderReason(mesh);
    const { leader } = mesh.log;
    return leader !== null && !words.startsWith('read-only')
      ? `the leader, ${this.#node.nameOf(leader)}, is unreachable from this node`
      : words;
  }

  /** Handles a response. Returns whether it belonged to a forwarded command. */
  #onAnswer(id: number, body: Uint8Array): boolean {
    if (!this.#asked.delete(id)) return false;
    const answer = readAnswer(body);
    if (answer === undefined)
      this.#node.refuse(
        id,
        ERROR_CODE.peerRefused,
        "the voter's response cannot be read; check the result before you try again",
      );
    else this.#node.fx.reply({ id, kind: 'done', value: answer.value });
    return true;
  }

  /** Handles a failed call: a refusal by the voter, a lost link or a timeout. */
  #onRefusal(id: number, code: string, text: string): boolean {
    const asked = this.#asked.get(id);
    if (asked === undefined) return false;
    // The refusal of a retry does not show whether the first call took effect.
    const isOpen = asked.call?.isRepeat === true && (code === ERROR_CODE.leaderChanged || code === ERROR_CODE.noQuorum);
    if (code === ERROR_CODE.noLinkToPeer || isOpen) this.#lose(id, asked);
    else if (code === ERROR_CODE.leaderChanged) {
      // The command was not applied, so retry with the next leader.
      this.#asked.set(id, { ...asked, key: this.#deps.proposals.nextKey(), call: null, lost: false });
      this.#retrySoon();
    } else this.#answer(id, { code: isFaultCode(code) ? code : ERROR_CODE.nodeNotPermitted, text });
    return true;
  }

  /** On the voter, handles a forwarded command. */
  #onCall(session: Session, peer: Peer, wireId: number, body: Uint8Array): void {
    const refuse = (code: string, text: string): void => {
      session.send({ kind: 'err', id: wireId, code, text: text.slice(0, 500) });
      this.#node.touched.add(session);
    };
    const { mesh } = this.#node;
    if (mesh === null) return refuse(ERROR_CODE.notInMesh, 'this node belongs to no mesh');
    const refusal = this.#deps.access.accessRefusal(peer, 'work');
    if (refusal !== null) return refuse(ERROR_CODE.nodeNotPermitted, refusal);
    peer.commands ??= new TokenBucket(LIMITS.commandsPerMinute / 60, LIMITS.commandsBurst, this.#node.now.mono);
    if (!peer.commands.take(1, this.#node.now.mono))
      return refuse(
        ERROR_CODE.noQuorum,
        `${this.#node.nameOf(peer.text)} is sending too many commands; try again in a minute`,
      );
    const forwarded = readForwarded(body, peer.aid);
    if (forwarded === undefined)
      return refuse(
        ERROR_CODE.nodeNotPermitted,
        'the leader cannot read this command; check that both agents are the same version',
      );
    const { command, key, term } = forwarded;
    // Running the command again would return a result that is not in the log, such as a second invitation (C-63).
    const index = mesh.log.indexOf(key);
    if (index !== undefined) return refuse(ERROR_CODE.commandResponseLost, decidedAs(command, index).text);
    if (this.#deps.proposals.isWaiting(key))
      return refuse(ERROR_CODE.noQuorum, 'the command was already submitted and is waiting for a quorum');
    if (term !== mesh.log.term) return refuse(ERROR_CODE.leaderChanged, 'another leader was elected meanwhile');
    // During an election the caller tries again.
    if (!mesh.log.proposes)
      return refuse(
        this.#deps.proposals.hasQuorum(mesh) ? ERROR_CODE.leaderChanged : ERROR_CODE.noQuorum,
        this.#deps.proposals.noLeaderReason(mesh),
      );
    const id = this.#registerCallback((reply) => {
      if (session.state !== 'open') return;
      if (reply.kind === 'done') session.send({ kind: 'res', id: wireId, body: encodeAnswer(reply.value) });
      else session.send({ kind: 'err', id: wireId, code: reply.refusal.code, text: reply.refusal.text.slice(0, 500) });
      this.#node.touched.add(session);
    });
    if (command.kind !== 'submit')
      this.#node.event(
        'COMMAND_FORWARDED',
        'notice',
        `${this.#node.nameOf(peer.text)} asks for: ${command.kind}`,
        peer.text,
        session.source,
        {
          command: command.kind,
        },
      );
    this.#deps.proposals.under(key, () => this.#hooks.execute(id, command, peer.aid));
  }

  /** Passes a reply to the callback of an internal or forwarded command, whose id is negative. */
  onServed(reply: Reply): void {
    const done = this.#inner.get(reply.id);
    this.#inner.delete(reply.id);
    done?.(reply);
  }
}

function decidedAs({ kind }: GovernedCommand, index: number): Refusal {
  return { code: ERROR_CODE.commandResponseLost, text: `${kind} was committed as entry ${index}` };
}
