/** Runs the failure detector (docs/internals/protocols/membership.md). It uses real time even when a test speeds up the node's clock. */
import { type Millis, NEVER } from '#core/time/time.ts';
import type { AidText } from '#mesh/hcth/identity-text.ts';
import { decodeSwimMessage, encodeSwimMessage } from '#mesh/membership/swim/codec.ts';
import { Directory } from '#mesh/membership/swim/directory.ts';
import type { MemberChange } from '#mesh/membership/swim/judge.ts';
import { Swim, type SwimInput, type SwimOutput } from '#mesh/membership/swim/machine.ts';
import type { SwimMessage } from '#mesh/membership/swim/messages.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import { Signal } from '#mesh/node/state/signal.ts';
import type { EventRecord, Liveness } from '#mesh/node/state/views.ts';
import { GOSSIP_TOPIC } from '#mesh/wire/message.ts';

export class Presence {
  readonly memberDown = new Signal<[id: AidText, incarnation: number]>();
  readonly memberUp = new Signal<[id: AidText, incarnation: number]>();
  /** Emitted when any member's liveness changes. */
  readonly changed = new Signal<[]>();
  /** Emitted when a peer becomes a remote device or stops being one. Null stands for this node. */
  readonly markChanged = new Signal<[peer: Peer | null]>();
  /** Emitted when a member that this node does not probe comes up. `unlinked` also concerns only such members. */
  readonly reportedUp = new Signal<[peer: Peer]>();
  readonly unlinked = new Signal<[peer: Peer, hasStopped: boolean]>();
  /**
   * The liveness of the members that this node does not probe: remote devices, or all members if this node is a remote
   * device.
   */
  #reported = new Map<AidText, Liveness>();
  readonly #node: NodeContext;
  readonly #rate: number;
  #swim: Swim | null = null;
  /** The member list has changed since the failure detector was last updated. */
  #isStale = false;

  constructor(node: NodeContext) {
    this.#node = node;
    this.#rate = node.options.clockRate ?? 1;
  }

  get #now(): Millis {
    return this.#node.now.mono / this.#rate;
  }

  /** Starts the failure detector when this node becomes a member. */
  begin(): void {
    const { self, options } = this.#node;
    this.#isStale = false;
    const isHub = (id: string): boolean => this.#node.mesh?.isVoter(id) === true;
    this.#swim = new Swim(
      {
        self: self.text,
        isHub,
        incarnation: self.boot.incarnation,
        rng: options.rng.fork('presence'),
        directory: this.#directory(),
      },
      this.#now,
    );
  }

  /**
   * Schedules an update of the failure detector, because members were added or removed, or their remote-device status
   * may have changed.
   */
  membersChanged(): void {
    this.#isStale = true;
  }

  /** The members that this node probes. */
  get neighbours(): readonly string[] {
    return this.#swim?.view ?? [];
  }

  livenessOf(text: AidText): Liveness {
    const state = this.#reported.get(text) ?? this.#swim?.state(text) ?? 'down';
    // Do not report a flapping member as suspect.
    return state === 'suspect' && this.isUnstable(text) ? 'up' : state;
  }

  /** Whether the member is flapping: it has refuted its failure too often recently. */
  isUnstable(text: AidText): boolean {
    return this.#swim?.isUnstable(text, this.#now) === true;
  }

  /** Sets the liveness of a member that this node does not probe. */
  report(peer: Peer, to: Liveness, why: string): void {
    const from = this.#reported.get(peer.text);
    if (from === undefined || from === to) return;
    this.#reported.set(peer.text, to);
    if (to === 'up') this.reportedUp.emit(peer);
    this.#announce({ id: peer.text, from, to, why });
  }

  onLinked(peer: Peer): void {
    this.#feed({ kind: 'linked', id: peer.text, incarnation: peer.boot?.incarnation ?? 0 });
    this.report(peer, 'up', 'a link is open');
  }

  onUnlinked(peer: Peer, how: 'broken' | 'closed' | 'stopped' | 'left'): void {
    this.#feed({ kind: 'unlinked', id: peer.text, how });
    if (this.#reported.has(peer.text)) this.unlinked.emit(peer, how === 'stopped' || how === 'left');
  }

  /** Records a frame from the peer as a sign of life. */
  onHeard(peer: Peer): void {
    const { mono } = this.#node.now;
    // Count only the first of a burst of frames.
    if (mono < peer.heardAt + LIMITS.heardMs) return;
    peer.heardAt = mono;
    peer.heardCommit = this.#node.mesh?.log.commitIndex ?? 0;
    this.#feed({ kind: 'heard', from: peer.text });
  }

  /**
   * Reports a failed dial to the failure detector. `refused` means that the host is up, but nothing listens on the
   * port.
   */
  onDialFailed(id: string, refused: boolean): void {
    this.#feed({ kind: 'dial-failed', id, refused });
  }

  onMessage(peer: Peer, body: Uint8Array): void {
    const message = decodeSwimMessage(body);
    if (message !== undefined) this.#feed({ kind: 'receive', from: peer.text, message });
    // The peer still probes this node because its log does not have the remote-device setting yet, so acknowledge the
    // probe.
    if (message?.kind === 'probe' && this.#reported.has(peer.text))
      this.#sendSwim(peer.text, { kind: 'ack', number: message.number, updates: [] });
  }

  /** Reports a stall of the local event loop. */
  onStalled(lagMs: Millis): void {
    this.#feed({ kind: 'stalled', lagMs: lagMs / this.#rate });
  }

  /** Announces that this node stops or leaves. Call before closing the links. */
  farewell(forGood: boolean): void {
    this.#feed({ kind: 'leave', forGood });
  }

  get wakeAt(): Millis {
    if (this.#swim === null) return NEVER;
    return this.#isStale ? this.#node.now.mono : this.#swim.wakeAt * this.#rate;
  }

  tick(): void {
    if (this.#node.now.mono >= this.wakeAt) this.#feed({ kind: 'tick' });
  }

  #directory(): Directory {
    const members = this.#node.mesh?.members().map(({ text }) => text) ?? [];
    return Directory.of(members.filter((text) => !this.#reported.has(text)));
  }

  /**
   * Divides the members into those that the failure detector probes and those whose liveness is set through `report`.
   */
  #reviewMembers(swim: Swim, mesh: MeshState): void {
    const node = this.#node;
    const before = this.#reported;
    const peers = [...node.peers.values()];
    const changed = [null, ...peers].filter(
      (peer) => (peer ?? node).isRemote !== mesh.isRemote((peer ?? node.self).text),
    );
    node.isRemote = mesh.isRemote(node.self.text);
    for (const peer of peers) peer.isRemote = mesh.isRemote(peer.text);
    const unprobed = peers.filter((peer) => node.isRemote || peer.isRemote);
    this.#reported = new Map(unprobed.map(({ text }) => [text, this.livenessOf(text)]));
    this.#perform(swim.step({ kind: 'members', directory: this.#directory() }, this.#now));
    for (const peer of peers)
      if (peer.session !== null && before.has(peer.text) && !this.#reported.has(peer.text)) this.onLinked(peer);
    for (const peer of changed) this.markChanged.emit(peer);
  }

  #feed(input: SwimInput): void {
    const swim = this.#swim;
    if (swim === null || this.#node.mesh === null) return;
    if (this.#isStale) {
      this.#isStale = false;
      this.#reviewMembers(swim, this.#node.mesh);
    }
    this.#perform(swim.step(input, this.#now));
  }

  #perform({ send, changes, unstable, dial }: SwimOutput): void {
    for (const { to, message } of send) this.#sendSwim(to, message);
    for (const change of changes) this.#onChange(change);
    for (const flip of unstable) this.#onStability(flip.id, flip.unstable);
    for (const id of dial) this.#node.dials.requestProbeLink(id, this.#node.now.mono);
  }

  #sendSwim(to: string, message: SwimMessage): void {
    const session = this.#node.peers.get(to)?.session;
    if (session == null) return;
    const body = encodeSwimMessage(message, this.#node.messageBytesMax(session));
    session.send({ kind: 'gossip', topic: GOSSIP_TOPIC.PRESENCE, origin: this.#node.self.aid, serial: 0, body });
    this.#node.touched.add(session);
    if (message.kind !== 'probe') return;
    // A connection can be dead while both ends are alive, so close the connection if a probe gets no response.
    const context = this.#node.contextOf(session);
    if (context.aliveBy === NEVER && !context.paused)
      context.aliveBy = this.#node.now.mono + LIMITS.silentLinkMs * this.#rate * (this.#swim?.congestion ?? 1);
  }

  #onChange({ id, from, to, why }: MemberChange): void {
    const peer = this.#node.peers.get(id);
    const incarnation = this.#swim?.version(id).incarnation ?? 0;
    if (to === 'down') this.memberDown.emit(id, incarnation);
    else if (to === 'up') this.memberUp.emit(id, incarnation);
    if (to === 'up' && peer !== undefined && peer.session === null) this.#node.dials.returned(id, this.#node.now.mono);
    // Only neighbours are probed regularly, so probe a dead non-neighbour once. Its link would otherwise stay open.
    if (to === 'down' && !this.neighbours.includes(id)) this.#sendSwim(id, { kind: 'probe', number: 0, updates: [] });
    this.#announce({ id, from, to, why });
  }

  #announce({ id, from, to, why }: Pick<MemberChange, 'id' | 'from' | 'to' | 'why'>): void {
    this.changed.emit();
    // The ledger reports a departure (MEMBER_LEFT), so no warning is needed.
    if (to === 'left' || this.#node.mesh?.member(id) === undefined) return;
    const [code, severity] = EVENTS[to];
    this.#node.event(code, severity, `${this.#node.nameOf(id)} is ${to}: ${why}`, id, null, { from });
  }

  #onStability(id: string, unstable: boolean): void {
    const name = this.#node.nameOf(id);
    if (unstable)
      this.#node.event(
        'MEMBER_UNSTABLE',
        'warning',
        `${name} is flapping; further changes are not reported until it has been stable for a minute`,
        id,
        null,
      );
    else this.#node.event('MEMBER_STEADY', 'info', `${name} has been stable for a minute`, id, null);
  }
}

const EVENTS: Readonly<Record<Exclude<Liveness, 'left'>, readonly [string, EventRecord['severity']]>> = {
  up: ['MEMBER_UP', 'info'],
  suspect: ['MEMBER_SUSPECT', 'notice'],
  down: ['MEMBER_DOWN', 'warning'],
  stopped: ['MEMBER_STOPPED', 'notice'],
};
