/**
 * Tracks liveness to and from remote devices, which are not probed. A device's watcher (the member at the other end of
 * its uplink) reports the device to its linked members, and voters repeat the report to all members. The watcher also
 * sends each device the list of absent members. A report is valid for as long as the link that delivered it stays open.
 */
import { type Millis, NEVER } from '#core/time/time.ts';
import type { AidText } from '#mesh/hcth/identity-text.ts';
import type { Links } from '#mesh/node/links/links.ts';
import type { Presence } from '#mesh/node/links/presence.ts';
import { SWARM_LIMITS } from '#mesh/node/state/limits.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import type { Liveness } from '#mesh/node/state/views.ts';
import type { Session } from '#mesh/session/session.ts';
import type { Circuits } from './circuits.ts';
import { RELAY_LIMITS as LIMITS } from './limits.ts';
import { type RelayMessage, shortId } from './messages.ts';
import type { Uplink } from './uplink.ts';

/** The identity of each remote device's watcher, by device identity. */
type Attachments = Map<AidText, AidText>;
type Absent = Extract<RelayMessage, { kind: 'absent' }>;

interface Dependencies {
  readonly presence: Presence;
  readonly links: Links;
  readonly circuits: Circuits;
  readonly uplink: Uplink;
}

export class DeviceReports {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  /**
   * The device attachments that each member has reported, by reporter. They may name devices that the local log does
   * not have yet.
   */
  readonly #heard = new Map<AidText, Attachments>();
  /** The device attachments that this node has reported to every linked member. */
  #reported: Attachments = new Map();
  /** The members whose agent has announced that it is stopping. */
  readonly #stopped = new WeakSet<Peer>();
  readonly #lostAt = new WeakMap<Peer, Millis>();
  readonly #absentHeard = new WeakMap<Session, Absent>();
  readonly #absentTold = new WeakMap<Session, { readonly local: string; readonly all: string; readonly at: Millis }>();
  #wakeAt: Millis = NEVER;

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    deps.circuits.message.on((from, message) => this.#onMessage(from, message));
    deps.links.opened.on((peer) => this.#onLinked(peer));
    deps.links.ended.on(({ session }) => {
      const reporter = session.peer?.text ?? '';
      const isCurrent = (node.peers.get(reporter)?.session ?? session) === session;
      if (isCurrent && this.#heard.delete(reporter)) this.#reviewSoon();
    });
    deps.presence.unlinked.on((peer, hasStopped) => {
      if (hasStopped) this.#stopped.add(peer);
      this.#reviewSoon();
    });
    deps.presence.changed.on(() => {
      if (this.#reported.size > 0) this.#reviewSoon();
    });
    deps.presence.markChanged.on((peer) => {
      if (peer !== null) this.#tellAttachments(peer);
      this.#reviewSoon();
    });
    deps.uplink.changed.on(() => this.#reviewSoon());
  }

  /** Returns the other members that are reported to be the device's watcher. */
  watchersOf(device: AidText): readonly Peer[] {
    const named = new Set([...this.#heard.values()].flatMap((attachments) => attachments.get(device) ?? []));
    return [...named].flatMap((id) => this.#node.peers.get(id) ?? []).filter(({ isRemote }) => !isRemote);
  }

  #onLinked(peer: Peer): void {
    this.#stopped.delete(peer);
    this.#tellAttachments(peer);
    this.#lostAt.delete(peer);
    if (this.#heard.delete(peer.text) || peer.isRemote || this.#node.isRemote) this.#reviewSoon();
  }

  #tellAttachments(peer: Peer): void {
    if (peer.isRemote) return;
    for (const [member, via] of this.#reported) this.#deps.circuits.tell(peer, { kind: 'attached', member, via });
  }

  #onMessage(from: Peer, message: RelayMessage): void {
    if (message.kind === 'uplink' || message.kind === 'standby') return this.#reviewSoon();
    if (from.isRemote || from.session === null) return;
    if (message.kind === 'absent') {
      this.#absentHeard.set(from.session, message);
      this.#reviewSoon();
    } else if (message.kind === 'attached') {
      const attachments = this.#heard.get(from.text) ?? new Map<AidText, AidText>();
      if (attachments.size < SWARM_LIMITS.addressBooksMax) attachments.set(message.member, message.via);
      this.#heard.set(from.text, attachments);
      const device = this.#node.peers.get(message.member);
      if (device !== undefined) this.#stopped.delete(device);
      this.#reviewSoon();
    } else if (message.kind === 'detached' || message.kind === 'stopped') {
      if (this.#heard.get(from.text)?.delete(message.member) !== true) return;
      const device = this.#node.peers.get(message.member);
      if (device !== undefined && message.kind === 'stopped') this.#stopped.add(device);
      this.#reviewSoon();
    }
  }

  #reviewSoon(): void {
    this.#wakeAt = Math.min(this.#wakeAt, this.#node.after(LIMITS.reportDelayMs));
  }

  get wakeAt(): Millis {
    return this.#wakeAt;
  }

  tick(): void {
    if (this.#node.now.mono < this.#wakeAt) return;
    const peers = [...this.#node.peers.values()];
    const unprobed = this.#node.isRemote ? peers : peers.filter(({ isRemote }) => isRemote);
    // Review periodically, because no signal is emitted when this node becomes a voter.
    this.#wakeAt = unprobed.length === 0 ? NEVER : this.#node.after(LIMITS.downMs);
    for (const peer of unprobed) this.#judge(peer, this.#node.isRemote ? this.#byWatcher(peer) : this.#byReports(peer));
    this.#report(this.#node.isRemote ? [] : unprobed);
    const watched = unprobed.filter((peer) => this.#deps.uplink.watches(peer));
    if (watched.length > 0) this.#tellAbsent(watched, peers);
  }

  #byReports(device: Peer): Liveness | undefined {
    return this.#deps.uplink.watches(device) || this.watchersOf(device.text).length > 0 ? 'up' : undefined;
  }

  #byWatcher(peer: Peer): Liveness | undefined {
    const uplink = this.#deps.uplink.watcher?.session;
    const absent = uplink == null ? undefined : this.#absentHeard.get(uplink);
    if (absent === undefined || (peer.session !== null && peer.via !== null))
      return peer.session === null ? undefined : 'up';
    const id = shortId(peer.text);
    if (absent.stopped.includes(id)) return 'stopped';
    return absent.down.includes(id) ? 'down' : 'up';
  }

  /**
   * Updates an unprobed member's liveness from its watcher's report. Without a report the member becomes suspect and
   * then down, after delays that let it reconnect or find another watcher.
   */
  #judge(peer: Peer, reported: Liveness | undefined): void {
    const { presence } = this.#deps;
    const { mono, wall } = this.#node.now;
    const before = presence.livenessOf(peer.text);
    if (reported !== undefined) {
      this.#lostAt.delete(peer);
      if (reported !== 'up') this.#stopped.delete(peer);
      if (reported === 'up' && peer.session === null) peer.heardWall = wall;
      return presence.report(peer, reported, 'the watcher reports it');
    }
    if (this.#stopped.delete(peer)) return presence.report(peer, 'stopped', 'its agent was stopped');
    if (before !== 'up' && before !== 'suspect') return;
    const lostAt = this.#lostAt.get(peer) ?? mono;
    this.#lostAt.set(peer, lostAt);
    const suspectAt = this.#node.after(LIMITS.suspectMs, lostAt);
    const downAt = this.#node.after(LIMITS.downMs, lostAt);
    if (mono >= suspectAt) presence.report(peer, mono >= downAt ? 'down' : 'suspect', 'the uplink is lost');
    if (mono < downAt) this.#wakeAt = Math.min(this.#wakeAt, mono < suspectAt ? suspectAt : downAt);
    else if (peer.session !== null) this.#node.giveUp(peer.session, 'the uplink is lost');
  }

  #report(devices: readonly Peer[]): void {
    const { peers } = this.#node;
    const before = this.#reported;
    const news: RelayMessage[] = [];
    this.#reported = new Map();
    for (const device of devices) {
      const via = this.#watcherToReport(device);
      if (via === undefined) continue;
      this.#reported.set(device.text, via);
      if (before.get(device.text) !== via) news.push({ kind: 'attached', member: device.text, via });
    }
    for (const member of before.keys()) {
      if (this.#reported.has(member)) continue;
      news.push({ kind: this.#hasStopped(peers.get(member)) ? 'stopped' : 'detached', member });
    }
    for (const peer of peers.values())
      if (!peer.isRemote) for (const message of news) this.#deps.circuits.tell(peer, message);
  }

  #hasStopped(device: Peer | undefined): boolean {
    if (device === undefined) return false;
    return this.#stopped.has(device) || this.#deps.presence.livenessOf(device.text) === 'stopped';
  }

  /**
   * Returns the watcher that this node reports for a device, or undefined if it reports none. A voter repeats only a
   * watcher's own report, so that voters cannot keep a stale report alive among themselves.
   */
  #watcherToReport(device: Peer): AidText | undefined {
    const { self, mesh } = this.#node;
    if (this.#deps.uplink.watches(device)) return self.text;
    if (mesh?.isVoter(self.text) !== true) return undefined;
    return this.watchersOf(device.text).find(({ text }) => this.#heard.get(text)?.get(device.text) === text)?.text;
  }

  #tellAbsent(devices: readonly Peer[], peers: readonly Peer[]): void {
    const members = peers.filter(({ isRemote }) => !isRemote);
    const message = this.#absentAmong([...members, ...peers.filter(({ isRemote }) => isRemote)]);
    const local = JSON.stringify(this.#absentAmong(members));
    const all = JSON.stringify(message);
    const { mono } = this.#node.now;
    for (const device of devices) {
      const { session } = device;
      if (session === null) continue;
      const told = this.#absentTold.get(session);
      // Changes among other remote devices grow with the size of the fleet, so they are sent only at intervals.
      if (told?.local === local && (told.all === all || mono < this.#node.after(LIMITS.fleetReportMs, told.at)))
        continue;
      this.#absentTold.set(session, { local, all, at: mono });
      this.#deps.circuits.tell(device, message);
    }
  }

  #absentAmong(peers: readonly Peer[]): Absent {
    const down: string[] = [];
    const stopped: string[] = [];
    for (const { text } of peers) {
      const liveness = this.#deps.presence.livenessOf(text);
      if (liveness === 'up' || liveness === 'suspect' || down.length + stopped.length >= LIMITS.absentMax) continue;
      (liveness === 'down' ? down : stopped).push(shortId(text));
    }
    return { kind: 'absent', down, stopped };
  }
}
