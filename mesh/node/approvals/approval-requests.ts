/** Signs requests for operations that need approval, and submits them to the log through the leader. */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import type { FaultCode } from '#core/errors/fault.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import { applyDecision, type EntryEffect } from '#mesh/admission/apply-entry.ts';
import type { LedgerChange } from '#mesh/admission/entries.ts';
import {
  APPROVAL_ENTRIES,
  type ApprovalEffect,
  neededForRequest,
  requestFault,
  validityEntries,
} from '#mesh/approvals/apply.ts';
import { operationOf } from '#mesh/approvals/catalogue.ts';
import { hasSay } from '#mesh/approvals/certificate.ts';
import type { Electorate } from '#mesh/approvals/electorate.ts';
import { quorumLoss } from '#mesh/approvals/judge.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import {
  argsBytesMax,
  decodeRequestEntry,
  encodeRequestEntry,
  makeRequest,
  type Order,
  REQUEST_ID_BYTES,
  type RequestEntry,
  type RequestTerms,
} from '#mesh/approvals/request.ts';
import { isPending, type RequestState } from '#mesh/approvals/state.ts';
import { LOG_LIMITS } from '#mesh/consensus/limits.ts';
import { type Aid, aidText } from '#mesh/hcth/identity-text.ts';
import { versionRefusal } from '#mesh/ledger/entry-versions.ts';
import { governedAs, orderOf } from '#mesh/ledger/governed.ts';
import { previewOrder } from '#mesh/ledger/request-progress.ts';
import type { Presence } from '#mesh/node/links/presence.ts';
import type { CommandForwarder } from '#mesh/node/log/command-forwarder.ts';
import type { LogReplica } from '#mesh/node/log/log-replica.ts';
import type { Proposals } from '#mesh/node/log/proposals.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import { Signal } from '#mesh/node/state/signal.ts';
import type { Refusal } from '#mesh/node/state/step.ts';
import { withRequester } from '#mesh/approvals/requester.ts';
import { hasPrivateText, makePrivateRequest } from '#mesh/approvals/private-text.ts';
import type { KeyExchange } from '#mesh/node/log/key-exchange.ts';

/** The error codes that leave the outcome unknown: the command may or may not have taken effect. */
const UNKNOWN: ReadonlySet<FaultCode> = new Set([ERROR_CODE.commandOutcomeUnknown, ERROR_CODE.commandResponseLost]);

interface Asked extends ProposalOptions {
  /** The monotonic time at which the request fails with an unknown outcome, unless it is in the log by then. */
  readonly until: Millis;
  /** Whether the request is in the log. The reply is sent once the request's immediate effects are applied. */
  stands: boolean;
  /** The reason why the request had no effect although it was approved; otherwise null. */
  void: string | null;
}

export interface ProposalOptions {
  /** Whether a user on this node made the request, which counts as this voter's manual approval. */
  readonly person: boolean;
  /** If set, `done` is called when the request has finished, instead of when it is in the log. */
  readonly untilSettled?: true;
  readonly done: (failed: Refusal | undefined, request: string) => void;
}

interface Dependencies {
  readonly presence: Presence;
  readonly replica: LogReplica;
  readonly keys: KeyExchange;
  readonly proposals: Proposals;
  readonly forwarder: CommandForwarder;
}

export class ApprovalRequests {
  /** Emitted when this node is about to forward a request to the leader. */
  readonly forwarding = new Signal<[entry: RequestEntry, mesh: MeshState]>();
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  /** The requests made on this node that still await their reply, by request id. */
  readonly #asked = new Map<string, Asked>();
  /** The ids of requests being proposed to the log. */
  readonly #entering = new Set<string>();
  /** The ids of the requests that a user made on this node. Those that have ended go when the next is made. */
  readonly #personal = new Set<string>();
  /** The id of the command that is being handled as a dry run; otherwise null. */
  #dryRunId: number | null = null;
  /** The name of the operator whose command is being handled; otherwise undefined. */
  #requester: string | undefined;

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    deps.replica.approvalsChanged.on((approvals, decided) => this.#onApproved(approvals, decided));
    deps.replica.idle.on(() => this.#answer());
  }

  /**
   * Makes a ledger change, requesting approval if the change needs it. Replies with `value` once the request is in the
   * log.
   */
  decide(id: number, change: LedgerChange, value: unknown, reason = ''): void {
    const operation = governedAs(change);
    const { mesh } = this.#node;
    if (operation === null || mesh === null) return this.#deps.proposals.decide(id, change, value);
    // Do not request approval for a change that would have no effect.
    const trial = {
      index: mesh.registry.index,
      kind: change.kind,
      body: new Uint8Array(0),
      at: Math.floor(this.#node.now.wall),
    };
    const { effect } = applyDecision(this.#node.crypto, mesh.registry, change, trial);
    if (effect.kind === 'void') return this.#node.refuse(id, ERROR_CODE.nodeNotPermitted, effect.why);
    this.order(id, orderOf(change, operation), value, reason);
  }

  order(id: number, order: Order, value: unknown, reason = '', person = true): void {
    const { mesh } = this.#node;
    if (id === this.#dryRunId && mesh !== null) {
      // A preview stays on this node, and must not create a key.
      const entry = this.#prepare(order, mesh, () => this.sign(order, reason, mesh));
      if ('code' in entry) return this.#node.refuse(id, entry.code, entry.text);
      return this.#node.fx.reply({
        id,
        kind: 'done',
        value: previewOrder(mesh.ledger, entry, this.#node.now.wall, (aid) => this.isUp(aid), this.#node),
      });
    }
    this.propose(order, withRequester(reason, this.#requester), {
      person,
      done: (failed, request) => {
        if (failed !== undefined) this.#node.refuse(id, failed.code, failed.text);
        else this.#node.fx.reply({ id, kind: 'done', value: { request, value } });
      },
    });
  }

  propose(order: Order, reason: string, options: ProposalOptions): void {
    const { mesh } = this.#node;
    if (mesh === null) return options.done({ code: ERROR_CODE.notInMesh, text: 'this node belongs to no mesh' }, '');
    const entry = this.#prepare(order, mesh, () => this.#signAndEncrypt(order, reason, mesh));
    if ('code' in entry) return options.done(entry, '');
    const number = hex(entry.request.id);
    this.#asked.set(number, {
      ...options,
      until: this.#node.now.mono + LIMITS.decisionMsMax + 2_000,
      stands: false,
      void: null,
    });
    if (options.person) {
      this.#forgetEnded(mesh);
      this.#personal.add(number);
    }
    if (mesh.log.decides)
      return this.#enter(entry, mesh, (failed) => {
        if (failed !== undefined) this.#fail(number, failed.code, failed.text);
      });
    this.forwarding.emit(entry, mesh);
    this.#deps.forwarder.ask({ kind: 'submit', entry: encodeRequestEntry(entry) }, mesh, (reply) => {
      // If only the response was lost, the log will show the result.
      if (reply.kind === 'refused' && !UNKNOWN.has(reply.refusal.code))
        this.#fail(number, reply.refusal.code, reply.refusal.text);
    });
  }

  /** Runs a command's checks and replies with a preview; nothing is requested. */
  dryRun(id: number, run: () => void): void {
    this.#dryRunId = id;
    try {
      run();
    } finally {
      this.#dryRunId = null;
    }
  }

  onBehalfOf(requester: string | undefined, run: () => void): void {
    this.#requester = requester;
    run();
    this.#requester = undefined;
  }

  isUp(aid: Aid): boolean {
    return bytesEqual(aid, this.#node.self.aid) || this.#deps.presence.livenessOf(aidText(aid)) === 'up';
  }

  /** Signs a request and runs every check that this node can make before sending it. */
  #prepare(order: Order, mesh: MeshState, sign: () => RequestEntry): RequestEntry | Refusal {
    const { self, crypto } = this.#node;
    const invalid = (text: string): Refusal => ({ code: ERROR_CODE.approvalRulesRefuse, text });
    const tooOld = versionRefusal(mesh.ledger.version, operationOf(order.operation)?.since ?? 1, 'this command');
    if (tooOld !== undefined) return tooOld;
    const bytesMax = argsBytesMax(order.operation);
    if (order.args.length > bytesMax)
      return invalid(`the arguments have ${order.args.length} bytes; the limit is ${bytesMax}`);
    if (order.targets.length > APPROVAL_LIMITS.targetsMax)
      return invalid(`one request takes at most ${APPROVAL_LIMITS.targetsMax} nodes`);
    const entry = sign();
    if (encodeRequestEntry(entry).length > LOG_LIMITS.bodyBytesMax)
      return invalid('the request is too large for one log entry; name fewer nodes at a time');
    // This node's current key may not be in the log yet. The leader adds it.
    const { keyOf, ...rest } = mesh.electorate;
    const electorate: Electorate = {
      ...rest,
      keyOf: (aid) => (bytesEqual(aid, self.aid) ? self.signKey.publicKey : keyOf(aid)),
    };
    // While the local log catches up, the request's basis index is ahead of it, so validate the request at its basis.
    const fault = requestFault(crypto, mesh.approvals, electorate, entry, entry.request.basis + 1);
    if (fault !== undefined) return invalid(fault);
    const missing = this.#shortfall(mesh, electorate, entry);
    if (missing !== undefined) return { code: ERROR_CODE.tooFewVotersOnline, text: missing };
    const lost = order.operation === 'member-convict' ? undefined : quorumLoss(electorate, entry);
    return lost?.says === 'refuse'
      ? { code: ERROR_CODE.approvalNotGranted, text: `the mesh would lose quorum: ${lost.why.join('; ')}` }
      : entry;
  }

  /** Signs a request without encrypting it. */
  sign(order: Order, reason: string, mesh: MeshState): RequestEntry {
    return makeRequest(this.#node.crypto, this.#node.self.signKey, this.#termsOf(reason, mesh), order);
  }

  #signAndEncrypt(order: Order, reason: string, mesh: MeshState): RequestEntry {
    const { crypto, self } = this.#node;
    const terms = this.#termsOf(reason, mesh);
    const scopeKey = hasPrivateText(order, reason) ? this.#deps.keys.newRequestKey(terms.id) : undefined;
    if (scopeKey === undefined) return makeRequest(crypto, self.signKey, terms, order);
    return makePrivateRequest(this.#node, { signKey: self.signKey, scopeKey }, terms, order);
  }

  #termsOf(reason: string, mesh: MeshState): RequestTerms {
    const { entropy, self } = this.#node;
    // The local log may lag, so also use the commit indexes that peers have reported.
    let basis = mesh.log.commitIndex;
    for (const { session, payload } of this.#node.contexts.values())
      if (session.state === 'open') basis = Math.max(basis, payload?.ledger.commit ?? 0);
    const terms = {
      meshId: mesh.id,
      id: entropy(REQUEST_ID_BYTES),
      initiator: self.aid,
      host: self.aid,
      reason,
      basis,
    };
    // Use slightly less than the full validity, which the leader refuses while its own disk is behind the basis.
    const notAfterIndex = basis + Math.floor(0.99 * validityEntries(mesh.electorate));
    return { ...terms, notAfterIndex };
  }

  #forgetEnded({ approvals }: MeshState): void {
    for (const id of this.#personal) {
      const isOpen = approvals.requests.get(id)?.phase === 'open';
      if (!isOpen && !this.#asked.has(id)) this.#personal.delete(id);
    }
  }

  /** Whether a user made the request on this node since the agent started. */
  isPersonal(request: Uint8Array): boolean {
    return this.#personal.has(hex(request));
  }

  /**
   * Returns an error message if too few voters are online to approve the request, so that it fails at once instead of
   * expiring after ten minutes.
   */
  #shortfall(mesh: MeshState, electorate: Electorate, { order }: RequestEntry): string | undefined {
    const { length: voters } = electorate.voters;
    const needed = neededForRequest(mesh.approvals, order, voters) ?? 0;
    const able = electorate.voters.filter(({ aid }) => hasSay(order, aid, electorate));
    const up = able.filter(({ aid }) => this.isUp(aid));
    if (operationOf(order.operation)?.own === true || up.length >= needed) return undefined;
    const without = able.length < voters ? `, ${voters - able.length} of them cannot vote on it` : '';
    return `this command needs ${needed} of ${voters} voters${without}; ${up.length} can be reached now`;
  }

  /** On the leader, handles a member's signed request. */
  submit(id: number, body: Uint8Array, mesh: MeshState): void {
    const entry = decodeRequestEntry(this.#node.crypto, body);
    if (entry === undefined)
      return this.#node.refuse(
        id,
        ERROR_CODE.approvalRulesRefuse,
        'the request cannot be read; check that both agents are the same version',
      );
    this.#enter(entry, mesh, (failed) => {
      if (failed !== undefined) this.#node.refuse(id, failed.code, failed.text);
      else this.#node.fx.reply({ id, kind: 'done', value: null });
    });
  }

  /** Proposes a signed request to the log like {@link submit}, but sends no reply. */
  take(entry: RequestEntry, mesh: MeshState): void {
    const number = hex(entry.request.id);
    if (this.#entering.has(number)) return;
    this.#entering.add(number);
    this.#enter(entry, mesh, () => this.#entering.delete(number));
  }

  /**
   * Validates a request and proposes it to the log. Commits the initiator's key first, so that every node can verify
   * the request.
   */
  #enter(entry: RequestEntry, mesh: MeshState, done: (failed: Refusal | undefined) => void): void {
    this.#deps.proposals.introduce(entry.request.initiator, mesh, (failed) => {
      if (failed !== undefined) return done(failed);
      const fault = requestFault(this.#node.crypto, mesh.approvals, mesh.electorate, entry, mesh.log.commitIndex + 1);
      if (fault !== undefined) return done({ code: ERROR_CODE.approvalRulesRefuse, text: fault });
      this.#deps.proposals.enter({ kind: APPROVAL_ENTRIES.request, body: encodeRequestEntry(entry) }, done);
    });
  }

  #onApproved(effects: readonly ApprovalEffect[], decided: readonly EntryEffect[]): void {
    for (const effect of effects) {
      if (effect.kind === 'void') continue;
      const asked = this.#asked.get(hex(effect.state.request.id));
      if (asked === undefined) continue;
      asked.stands = true;
      const failure = effect.kind === 'stopped' ? decided.find(({ kind }) => kind === 'void') : undefined;
      if (failure?.kind === 'void') asked.void = failure.why;
    }
  }

  /** Replies to the requests whose immediate effects are applied. */
  #answer(): void {
    const { mesh } = this.#node;
    if (mesh === null) return;
    for (const [number, asked] of [...this.#asked]) {
      const state = asked.stands ? mesh.approvals.requests.get(number) : undefined;
      if (state === undefined || (asked.untilSettled === true && isPending(state))) continue;
      this.#asked.delete(number);
      const failed = failureOf(state, asked.void);
      asked.done(failed === undefined ? undefined : { code: ERROR_CODE.approvalNotGranted, text: failed }, number);
    }
  }

  #fail(number: string, code: FaultCode, text: string): void {
    const asked = this.#asked.get(number);
    // A request may be in the log even though the leader's response timed out.
    if (asked === undefined || asked.stands) return;
    this.#asked.delete(number);
    asked.done({ code, text }, number);
  }

  get wakeAt(): Millis {
    let earliest = NEVER;
    for (const { until, stands } of this.#asked.values()) if (!stands) earliest = Math.min(earliest, until);
    return earliest;
  }

  tick(): void {
    for (const [number, { until, stands }] of [...this.#asked])
      if (!stands && this.#node.now.mono >= until)
        this.#fail(
          number,
          ERROR_CODE.commandOutcomeUnknown,
          'the request may or may not have been recorded; check `robonet requests` before you try again',
        );
  }
}

/** Returns the reason why the request failed, or undefined if it is pending or succeeded. */
function failureOf({ phase }: RequestState, why: string | null): string | undefined {
  if (phase === 'vetoed') return 'it was denied';
  if (phase === 'expired') return 'too few voters approved it in time';
  return phase === 'stopped'
    ? `it was approved, but changed nothing: ${why ?? 'a machine did not carry it out'}`
    : undefined;
}
