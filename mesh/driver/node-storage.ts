/** Opens a node's state folder and identity, finishes changes that a power cut interrupted, and starts incarnations from them. */
import { bytesEqual } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { type DiskCalls, ensureDirectory } from '#core/node/disk.ts';
import { createRng } from '#core/random/random.ts';
import type { Identity } from '#mesh/hcth/identity-file.ts';
import { aidText, fingerprintOf } from '#mesh/hcth/identity-text.ts';
import { LABELS } from '#mesh/hcth/labels.ts';
import { ownBoots } from '#mesh/hcth/own-statements.ts';
import { signObject } from '#mesh/hcth/signed-object.ts';
import { encodeIntent } from '#mesh/node/state/joiner.ts';
import type { SwarmOptions } from '#mesh/node/state/node-context.ts';
import type { Persist } from '#mesh/node/state/step.ts';
import { Swarm } from '#mesh/node/swarm.ts';
import { unlessRefused } from './disk/reserve.ts';
import { type Environment, wordsOf } from './environment.ts';
import { foreignMembership } from './foreign-membership.ts';
import { IdentityKeeper } from './identity-keeper.ts';
import { openOrCreateIdentity, replaceIdentity, startIncarnation } from './identity-store.ts';
import { MESH_PORT } from './mesh-node-options.ts';
import type { NodeEvents } from './node-events.ts';
import { NodeState } from './node-state.ts';
import { lockState, type StateLock } from './state-lock.ts';

export type StartReason = 'start' | 'clock-jump' | 'restore';

/** The options of an incarnation that do not come from the disk. */
type LiveOptions = Required<Pick<SwarmOptions, 'facts' | 'handshakesPerSecond' | 'accessOf'>>;

export class NodeStorage {
  readonly #env: Environment;
  readonly #events: NodeEvents;
  #state: NodeState | null = null;
  #lock: StateLock | null = null;
  #keeper: IdentityKeeper | null = null;
  #isLockDurable = false;
  #repairsReported = 0;

  constructor(env: Environment, events: NodeEvents) {
    this.#env = env;
    this.#events = events;
  }

  get state(): NodeState | null {
    return this.#state;
  }

  get keeper(): IdentityKeeper | null {
    return this.#keeper;
  }

  /**
   * Opens the state folder, or reopens it while keeping its lock. With `isDurable` false the lock is not really on
   * disk, so the next call takes it again.
   */
  open(folder: string, disk: DiskCalls, isDurable = true): NodeState {
    const earlier = this.#state;
    this.#state = null;
    // Closing may fail with the very fault because of which the folder is being reopened.
    unlessRefused(() => earlier?.close());
    let state: NodeState;
    try {
      ensureDirectory(folder, undefined, disk);
      if (this.#lock === null || !this.#isLockDurable) {
        this.#lock = lockState(folder, disk);
        this.#isLockDurable = isDurable;
      }
      state = new NodeState(folder, this.#env.crypto, disk);
    } catch (error) {
      throw isFault(error)
        ? error
        : new Fault(ERROR_CODE.stateDirectoryUnwritable, `${folder} cannot be used: ${wordsOf(error)}`, {
            cause: error,
          });
    }
    this.#state = state;
    this.#events.open(folder);
    this.#repairsReported = 0;
    this.#tellRepairs(state);
    return state;
  }

  /** Opens or creates the node's identity. Returns true if that identity has run before. */
  async openIdentity(state: NodeState): Promise<boolean> {
    const { stateDirectory, binding } = this.#env.options;
    const opened = await openOrCreateIdentity(
      stateDirectory,
      this.#env.crypto,
      this.#env.entropy,
      binding,
      state.calls,
    );
    if (opened.isRestored)
      state.repairs.push({
        code: 'STATE_TAIL_REPAIRED',
        text: 'the identity file was damaged or missing; it was restored from its copy',
      });
    this.#keep(opened.identity);
    const left = await this.#finishDeparture(state, opened.identity.established.aid);
    const before: Persist[] = [];
    if (opened.mismatch !== null)
      before.push(...this.#onOtherHardware(state, opened.mismatch.aid, opened.mismatch.changed));
    else before.push(...this.#onForeignMembership(state, opened.identity.established.aid));
    state.persist(before);
    return opened.origin === 'opened' && !left;
  }

  /** Replaces the identity after the node has left its mesh. */
  async renewIdentity(state: NodeState, aside: string | null): Promise<void> {
    state.forgetStatements(aside);
    this.#keep(
      await replaceIdentity(
        state.folder,
        this.#env.crypto,
        this.#env.entropy,
        this.#env.options.binding,
        state.calls,
        aside,
      ),
    );
    state.departed();
  }

  /** Durably starts the next incarnation and returns its state machine. Returns null if the state folder is closed. */
  incarnate(atLeast: number, reason: StartReason, spokenBefore: boolean, live: LiveOptions): Swarm | null {
    const state = this.#state;
    const identity = this.#keeper?.identity;
    if (state === null || identity === undefined) return null;
    state.owner = identity.established.aid;
    const { established, signKey } = identity;
    state.sealer = { aid: established.aid, sign: (body) => signObject(this.#env.crypto, signKey, LABELS.seal, body) };
    const started = startIncarnation(state, this.#env.crypto, this.#env.entropy, identity, {
      spokenBefore,
      atLeast,
      reason,
      software: this.#env.options.software ?? 'robonet',
    });
    this.#tellRepairs(state);
    const { rates, levelFloor, snapshots } = this.#env.options;
    return new Swarm(
      {
        crypto: this.#env.crypto,
        entropy: this.#env.entropy,
        rng: createRng(`${started.local.text}/${started.local.boot.incarnation}`),
        identity: started.local,
        startReason: started.why,
        degraded: state.repairs.filter((repair) => repair.code === 'STATE_DEGRADED').map((repair) => repair.text),
        ...live,
        port: this.#env.options.port ?? MESH_PORT,
        ledger: state.ledger,
        peers: state.peers,
        statements: state.statements,
        ...(state.statementsUnreadableAt === null ? {} : { statementsUnreadableAt: state.statementsUnreadableAt }),
        documents: {
          membership: state.document('membership'),
          intent: state.document('intent'),
          tokenSecrets: state.document('token-secrets'),
          peerCache: state.peerCache(),
          turn: state.document('turn'),
          split: state.document('split'),
          keys: [state.document('keys'), state.document('keys-copy')],
        },
        evidence: state.evidence(),
        ownBoots: ownBoots(state.statements, this.#env.crypto),
        clockRate: this.#env.clock.rate,
        groupCommit: true,
        ...(rates === undefined ? {} : { rates }),
        ...(levelFloor === undefined ? {} : { levelFloor }),
        ...(snapshots === undefined ? {} : { snapshots }),
      },
      this.#env.clock.now(),
    );
  }

  close(): void {
    const state = this.#state;
    const lock = this.#lock;
    this.#state = null;
    this.#lock = null;
    try {
      state?.close();
    } finally {
      unlessRefused(() => lock?.release());
    }
  }

  #keep(identity: Identity): void {
    const { stateDirectory: folder, binding: source, disk: calls } = this.#env.options;
    this.#keeper = new IdentityKeeper({
      folder,
      crypto: this.#env.crypto,
      entropy: this.#env.entropy,
      source,
      identity,
      ...(calls === undefined ? {} : { calls }),
    });
  }

  /** Reports each repair once. `status` lists the lasting ones for the rest of the run. */
  #tellRepairs(state: NodeState): void {
    for (const repair of state.repairs.slice(this.#repairsReported))
      this.#events.record(repair.code, repair.code === 'STATE_DEGRADED' ? 'critical' : 'notice', repair.text);
    this.#repairsReported = state.repairs.length;
  }

  /** Completes a departure that a power cut interrupted. Returns whether a new identity was created. */
  async #finishDeparture(state: NodeState, self: Uint8Array): Promise<boolean> {
    const { leaving } = state;
    if (leaving === undefined) return false;
    const isSelf = bytesEqual(leaving, self);
    if (isSelf || foreignMembership(this.#env.crypto, self, state.document('membership')) !== undefined)
      state.forgetMesh(leaving);
    if (isSelf) {
      state.forgetStatements();
      this.#keep(
        await replaceIdentity(
          state.folder,
          this.#env.crypto,
          this.#env.entropy,
          this.#env.options.binding,
          state.calls,
        ),
      );
      this.#events.record('LEFT', 'notice', 'left the mesh; this machine continues with a new identity');
    }
    state.departed();
    return isSelf;
  }

  /**
   * Returns the records that discard the stored membership, which belongs to a previous identity, and request admission
   * under the new identity.
   */
  #onOtherHardware(state: NodeState, aid: Uint8Array, changed: readonly string[] | null): readonly Persist[] {
    const old = aidText(aid);
    const what = changed?.length === 0 ? 'its hardware' : (changed?.join(', ') ?? 'the identity file');
    const cause =
      changed === null
        ? 'is no longer in the identity file, which was missing or replaced'
        : `was made on other hardware (${what} differ)`;
    this.#events.record(
      'HW_MISMATCH',
      'critical',
      `the identity ${fingerprintOf(aid)} (${old}) ${cause}; it is not used here, this machine has a new one`,
      {
        oldAid: old,
        changed: what,
      },
    );
    const peers = state.peerCache().map(({ host, port }) => `${host}:${port}`);
    const wasMember = state.document('membership') !== null;
    const persist: Persist[] = [{ kind: 'forget-mesh' }];
    if (wasMember)
      persist.push({
        kind: 'document',
        name: 'intent',
        record: encodeIntent({ mode: 'request', mesh: null, expect: null, peers }),
      });
    return persist;
  }

  /** Completes an identity replacement that a power cut interrupted. */
  #onForeignMembership(state: NodeState, self: Uint8Array): readonly Persist[] {
    const aid = foreignMembership(this.#env.crypto, self, state.document('membership'));
    if (aid === undefined) return [];
    // The identity file may only be missing, and this may be the last copy of the log.
    state.keepLedger();
    return this.#onOtherHardware(state, aid, null);
  }
}
