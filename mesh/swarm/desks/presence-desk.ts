/**
 * Who is there (docs/protocols/membership.md): the membership machine of this node, told of its links, and what follows from
 * what it says. Its clock is the world's even where a laboratory lets the node's own run faster.
 */
import { NEVER, type Millis } from '#core/time/time.ts';
import type { AidText } from '#mesh/hcth/identity-text.ts';
import { decodeSwimMessage, encodeSwimMessage } from '#mesh/membership/swim/codec.ts';
import { Directory } from '#mesh/membership/swim/directory.ts';
import type { MemberChange } from '#mesh/membership/swim/judge.ts';
import { Swim, type SwimInput, type SwimOutput } from '#mesh/membership/swim/machine.ts';
import type { SwimMessage } from '#mesh/membership/swim/messages.ts';
import { GOSSIP_TOPIC } from '#mesh/wire/message.ts';
import type { SwarmCore } from '../core.ts';
import { SWARM_LIMITS as LIMITS } from '../limits.ts';
import type { Peer } from '../peer.ts';
import type { PresenceDoor } from '../doors/links.ts';
import type { EventRecord, Liveness } from '../views.ts';

export class PresenceDesk implements PresenceDoor {
  readonly #core: SwarmCore;
  readonly #rate: number;
  #swim: Swim | null = null;
  /** Members came or went since the machine was told. */
  #isStale = false;

  constructor(core: SwarmCore) {
    this.#core = core;
    this.#rate = core.options.clockRate ?? 1;
  }

  get #now(): Millis {
    return this.#core.now.mono / this.#rate;
  }

  begin(): void {
    const { self, options } = this.#core;
    this.#isStale = false;
    const isHub = (id: string): boolean => this.#core.mesh?.isVoter(id) === true;
    this.#swim = new Swim(
      { self: self.text, isHub, incarnation: self.boot.incarnation, rng: options.rng.fork('presence'), directory: this.#directory() },
      this.#now,
    );
  }

  membersChanged(): void {
    this.#isStale = true;
  }

  get neighbours(): readonly string[] {
    return this.#swim?.view ?? [];
  }

  livenessOf(text: AidText): Liveness {
    const state = this.#swim?.state(text) ?? 'down';
    // Of who comes and goes all the time, each silence is no news.
    return state === 'suspect' && this.isUnstable(text) ? 'up' : state;
  }

  isUnstable(text: AidText): boolean {
    return this.#swim?.isUnstable(text, this.#now) === true;
  }

  onLinked(peer: Peer): void {
    this.#feed({ kind: 'linked', id: peer.text, incarnation: peer.boot?.incarnation ?? 0 });
  }

  onUnlinked(peer: Peer, how: 'broken' | 'closed' | 'stopped' | 'left'): void {
    this.#feed({ kind: 'unlinked', id: peer.text, how });
  }

  onHeard(peer: Peer): void {
    const { mono } = this.#core.now;
    // Many frames come within a moment, and the first says it all.
    if (mono < peer.heardAt + LIMITS.heardMs) return;
    peer.heardAt = mono;
    peer.heardCommit = this.#core.mesh?.log.commitIndex ?? 0;
    this.#feed({ kind: 'heard', from: peer.text });
  }

  onDialFailed(id: string, refused: boolean): void {
    this.#feed({ kind: 'dial-failed', id, refused });
  }

  onMessage(peer: Peer, body: Uint8Array): void {
    const message = decodeSwimMessage(body);
    if (message !== undefined) this.#feed({ kind: 'receive', from: peer.text, message });
  }

  onStalled(lagMs: Millis): void {
    this.#feed({ kind: 'stalled', lagMs: lagMs / this.#rate });
  }

  farewell(forGood: boolean): void {
    this.#feed({ kind: 'leave', forGood });
  }

  get wakeAt(): Millis {
    if (this.#swim === null) return NEVER;
    return this.#isStale ? this.#core.now.mono : this.#swim.wakeAt * this.#rate;
  }

  tick(): void {
    if (this.#core.now.mono >= this.wakeAt) this.#feed({ kind: 'tick' });
  }

  #directory(): Directory {
    return Directory.of(this.#core.mesh?.members().map(({ text }) => text) ?? []);
  }

  #feed(input: SwimInput): void {
    const swim = this.#swim;
    if (swim === null || this.#core.mesh === null) return;
    if (this.#isStale) {
      this.#isStale = false;
      this.#perform(swim.step({ kind: 'members', directory: this.#directory() }, this.#now));
    }
    this.#perform(swim.step(input, this.#now));
  }

  #perform({ send, changes, unstable, dial }: SwimOutput): void {
    for (const { to, message } of send) this.#say(to, message);
    for (const change of changes) this.#onChange(change);
    for (const flip of unstable) this.#onStability(flip.id, flip.unstable);
    for (const id of dial) this.#core.dials.wish(id, this.#core.now.mono);
  }

  #say(to: string, message: SwimMessage): void {
    const session = this.#core.peers.get(to)?.session;
    if (session == null) return;
    const body = encodeSwimMessage(message, this.#core.messageBytesMax(session));
    session.send({ kind: 'gossip', topic: GOSSIP_TOPIC.PRESENCE, origin: this.#core.self.aid, serial: 0, body });
    this.#core.touched.add(session);
    if (message.kind !== 'probe') return;
    // A connection can be dead though its ends live: it does not outlast a question for long.
    const context = this.#core.contextOf(session);
    if (context.aliveBy === NEVER && !context.paused) context.aliveBy = this.#core.now.mono + LIMITS.silentLinkMs * this.#rate;
  }

  #onChange({ id, from, to, why }: MemberChange): void {
    const peer = this.#core.peers.get(id);
    const incarnation = this.#swim?.version(id).incarnation ?? 0;
    if (to === 'down') this.#core.rooms.splits.onGone(id, incarnation);
    else if (to === 'up') this.#core.rooms.splits.onReturned(id, incarnation);
    if (to === 'up' && peer !== undefined && peer.session === null) this.#core.dials.returned(id, this.#core.now.mono);
    // Only neighbours are probed, so another link to a dead member would stay open.
    if (to === 'down' && !this.neighbours.includes(id)) this.#say(id, { kind: 'probe', number: 0, updates: [] });
    // A departure is one event, and the ledger tells it (MEMBER_LEFT); a warning beside it would cry wolf.
    if (to === 'left' || this.#core.mesh?.member(id) === undefined) return;
    const [code, severity] = EVENTS[to];
    this.#core.event(code, severity, `${this.#core.nameOf(id)} is ${to}: ${why}`, id, null, { from });
  }

  #onStability(id: string, unstable: boolean): void {
    const name = this.#core.nameOf(id);
    if (unstable) this.#core.event('MEMBER_UNSTABLE', 'warning', `${name} comes and goes; this is told once, until it has been steady for a minute`, id, null);
    else this.#core.event('MEMBER_STEADY', 'info', `${name} has been steady for a minute`, id, null);
  }
}

const EVENTS: Readonly<Record<Exclude<Liveness, 'left'>, readonly [string, EventRecord['severity']]>> = {
  up: ['MEMBER_UP', 'info'],
  suspect: ['MEMBER_SUSPECT', 'notice'],
  down: ['MEMBER_DOWN', 'warning'],
  stopped: ['MEMBER_STOPPED', 'notice'],
};
