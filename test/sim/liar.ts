/**
 * A member that lies: it has joined like everybody else, its keys are good, and from some moment on it says whatever harms.
 * It speaks the protocol properly up to the point of each lie, so that the lie is looked at and not the form. What it knows
 * of others it has honestly: their signatures on its disk, and what they show it.
 */
import { hex } from '#core/bytes/bytes.ts';
import type { Rng } from '#core/random/random.ts';
import type { Millis } from '#core/time/time.ts';
import { sealEntry } from '#mesh/consensus/entry-codec.ts';
import { encodeLogMessage } from '#mesh/consensus/wire/log-message-codec.ts';
import { decodeBoot } from '#mesh/hcth/boot-event.ts';
import { decodeCheckpoint, encodeCheckpoint, makeCheckpoint } from '#mesh/hcth/checkpoint.ts';
import { encodeNotice } from '#mesh/hcth/conflict-notice.ts';
import type { EstablishmentEvent } from '#mesh/hcth/establishment-events.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { LABELS } from '#mesh/hcth/labels.ts';
import { packStatement } from '#mesh/hcth/own-statements.ts';
import { encodeProof, makeProof } from '#mesh/hcth/proof.ts';
import { type SignedObject, signObject } from '#mesh/hcth/signed-object.ts';
import { makeStatement, statementTipAtBoot } from '#mesh/hcth/statement-log.ts';
import { encodeAddresses } from '#mesh/node/links/facts-codec.ts';
import { Outlaw, type OutlawLine, type OutlawOptions, type OutlawStage } from '#test/kit/outlaw.ts';
import { GOSSIP_TOPIC, type ResumeBlock, type SessionMessage } from '#mesh/wire/message.ts';
import type { RefusalCode } from '#mesh/wire/refusal.ts';
import { storedPeer } from '#test/kit/stored-peers.ts';
import { type Machine, seededEntropy } from './machine.ts';
import type { World } from './world.ts';

/** Everything that it does to harm. */
export const LIES = [
  'lie-place',
  'lie-old-evidence',
  'lie-refusal',
  'lie-slander',
  'lie-twice',
  'lie-statement-twice',
  'lie-ledger',
  'lie-addresses',
  'lie-silence',
] as const;
export type Lie = (typeof LIES)[number];

/** Codes of refusals after which a node looks at itself. */
const DOUBTS: readonly RefusalCode[] = [
  'IDENTITY_CONTESTED',
  'IDENTITY_STALE',
  'CHAIN_MISMATCH',
  'EQUIVOCATION',
  'IDENTITY_BARRED',
];
/** Objects remembered of each member. */
const KEPT_MAX = 8;

/** What it has of another member. */
interface Known {
  readonly establishment: readonly EstablishmentEvent[];
  /** Boot events, oldest first. */
  boots: SignedObject[];
  checkpoints: SignedObject[];
}

export class Liar implements OutlawStage<Machine> {
  readonly crypto;
  readonly entropy;
  readonly #world: World;
  readonly #machine: Machine;
  readonly #tag: Uint8Array;
  readonly #rng: Rng;
  readonly #known = new Map<string, Known>();
  readonly #lines = new Map<
    number,
    { readonly received: Uint8Array[]; readonly waiting: Uint8Array[]; state: 'dialling' | 'open' | 'closed' }
  >();
  readonly #visits = new Map<number, Outlaw<Machine>>();
  readonly #silent = new Set<Outlaw<Machine>>();
  #incarnation: number;
  #connection = -1;

  /** The machine stops to be a node. */
  constructor(world: World, machine: Machine, tag: Uint8Array, rng: Rng) {
    this.#world = world;
    this.#machine = machine;
    this.#tag = tag;
    this.#rng = rng;
    this.crypto = machine.crypto;
    this.entropy = seededEntropy(`${world.seed}/liar`);
    this.#incarnation = (machine.disk.incarnation?.incarnation ?? 0) + 1;
    for (const record of machine.disk.image().peers.values()) {
      const peer = storedPeer(record);
      if (peer === undefined) continue;
      const { establishment, boot, peerCheckpoints } = peer;
      this.#known.set(aidText(peer.aid), {
        establishment,
        boots: boot === null ? [] : [boot],
        checkpoints: [...peerCheckpoints],
      });
    }
    if (machine.run !== null) world.crash(machine);
    machine.powered = true;
    machine.hand = (input) => {
      if (!('connection' in input)) return;
      const line = this.#lines.get(input.connection);
      if (line === undefined) return;
      if (input.kind === 'connected') {
        line.state = 'open';
        for (const bytes of line.waiting.splice(0)) world.network.send(machine, input.connection, bytes);
      } else if (input.kind === 'received') {
        line.received.push(input.bytes);
        this.#answer(this.#visits.get(input.connection));
      } else if (input.kind === 'closed' || input.kind === 'dial-failed') line.state = 'closed';
    };
  }

  get now(): Millis {
    return this.#world.now;
  }

  run(span: Millis): void {
    this.#world.run(span);
  }

  stranger(to: Machine): OutlawLine {
    const connection = this.#connection;
    this.#connection -= 1;
    const line = {
      received: [] as Uint8Array[],
      waiting: [] as Uint8Array[],
      state: 'dialling' as 'dialling' | 'open' | 'closed',
    };
    this.#lines.set(connection, line);
    this.#world.network.dial(this.#machine, connection, to.address);
    return {
      received: line.received,
      isClosed: () => line.state === 'closed',
      write: (bytes) => {
        if (line.state === 'dialling') line.waiting.push(bytes);
        else this.#world.network.send(this.#machine, connection, bytes);
      },
    };
  }

  /** It seems to live; what it does not like it does not answer. */
  #answer(visit: Outlaw<Machine> | undefined): void {
    if (visit === undefined) return;
    const before = visit.messages.length;
    visit.read();
    const pings = visit.messages.slice(before).flatMap((message) => (message.kind === 'ping' ? [message] : []));
    if (pings.length > 0 && visit.isOpen && !this.#silent.has(visit))
      visit.send(...pings.map(({ id, challenge }) => ({ kind: 'pong' as const, id, challenge })));
  }

  /** One lie, told to one node; what was done, or null where nobody listens. */
  tell(lie: Lie, to: Machine): string | null {
    const about = this.#somebodyElse(to);
    if (lie === 'lie-refusal') {
      const code = this.#one(DOUBTS) ?? 'CHAIN_MISMATCH';
      const shown = this.#knownOf(to);
      const evidence = [this.#one(shown.boots), this.#one(shown.checkpoints)].filter(
        (object) => object !== undefined && this.#rng.next() < 0.7,
      );
      this.visit(to, {
        refusal: (peer) => ({
          kind: 'refuse',
          code,
          why: 'a lie',
          evidence: [...(this.#rng.next() < 0.5 ? [peer.bootObject] : []), ...(evidence as SignedObject[])],
        }),
      });
      return `${to.name}: ${code}`;
    }
    // Who wants to speak ill of somebody finds out first what there is.
    if (lie === 'lie-slander' && about?.run != null) this.visit(about, {});
    const visit = this.visit(to, lie === 'lie-place' ? { block: (own) => this.#falseBlock(own, to) } : {});
    if (!visit.isOpen) return null;
    if (lie === 'lie-silence') this.#silent.add(visit);
    const messages = this.#messages(lie, visit, to, about);
    if (messages === null) return null;
    visit.send(...messages).run(50);
    return `${to.name}${about === undefined ? '' : ` about ${about.name}`}`;
  }

  #messages(
    lie: Exclude<Lie, 'lie-refusal'>,
    visit: Outlaw<Machine>,
    to: Machine,
    about: Machine | undefined,
  ): readonly SessionMessage[] | null {
    const { crypto, entropy } = this;
    const { self, session } = visit;
    const shown = this.#knownOf(to);
    switch (lie) {
      case 'lie-place':
      case 'lie-silence':
        return [];
      case 'lie-old-evidence':
        return [
          {
            kind: 'evidence',
            items: [
              ...shown.boots.map((object) => ({ of: 'boot' as const, object })),
              ...shown.checkpoints.map((object) => ({ of: 'ck' as const, object })),
            ],
          },
        ];
      case 'lie-slander': {
        const victim = about === undefined ? undefined : this.#knownOf(about);
        const aid = about?.identity.established.aid;
        if (victim === undefined || aid === undefined) return null;
        const first = victim.boots[0];
        const second = victim.boots.at(-1);
        const a = victim.checkpoints[0];
        const b = victim.checkpoints.at(-1);
        const news: SessionMessage[] = [];
        if (first !== undefined && second !== undefined && first !== second) {
          const holders = [first, second].map((boot) => ({ boot, address: '10.0.0.66', macs: [] }));
          const body = encodeNotice({
            aid,
            establishment: victim.establishment,
            holders: [holders[0]!, holders[1]!],
            at: 1,
          });
          news.push({ kind: 'gossip', topic: GOSSIP_TOPIC.CONTEST, origin: self.aid, serial: 0, body });
        }
        if (a !== undefined && b !== undefined && a !== b) {
          const body = encodeProof(makeProof(crypto, 'checkpoint', aid, victim.establishment, a, b));
          news.push({ kind: 'gossip', topic: GOSSIP_TOPIC.PROOF, origin: self.aid, serial: 0, body });
        }
        return news.length === 0 ? null : news;
      }
      case 'lie-twice': {
        const { link } = session;
        if (link === null) return null;
        const to_ = to.identity.established.aid;
        const true_ = makeCheckpoint(crypto, self.signKey, {
          from: self.aid,
          to: to_,
          sending: link.sending,
          received: link.receiving.position,
          echo: new Uint8Array(16),
          slot: 0,
        });
        const meaning = decodeCheckpoint(true_.body);
        if (meaning === undefined || meaning.sequence === 0) return null;
        const other = signObject(
          crypto,
          self.signKey,
          LABELS.checkpoint,
          encodeCheckpoint({ ...meaning, head: entropy(32) }),
        );
        return [
          { kind: 'ckpt', checkpoint: true_ },
          { kind: 'ckpt', checkpoint: other },
        ];
      }
      case 'lie-statement-twice': {
        const scope = { aid: self.aid, incarnation: self.boot.incarnation, nonce: self.boot.nonce };
        return [1, 2].map((byte): SessionMessage => {
          const { object } = makeStatement(crypto, self.signKey, scope, statementTipAtBoot(crypto, self.bootObject), {
            kind: 'accuse',
            body: Uint8Array.of(byte),
          });
          return {
            kind: 'gossip',
            topic: GOSSIP_TOPIC.STATEMENT,
            origin: self.aid,
            serial: 1,
            body: packStatement(object),
          };
        });
      }
      case 'lie-ledger': {
        const voter = this.#world.lineages[0]?.identity.established.aid ?? self.aid;
        const index = 2 + Math.floor(this.#rng.next() * 12);
        const term = 1 + Math.floor(this.#rng.next() * 3);
        const entry = sealEntry(crypto, self.signKey, {
          index,
          term,
          previous: entropy(32),
          kind: 'setting',
          body: Uint8Array.of(0x80),
          key: { aid: self.aid, incarnation: 1, request: 1 },
          at: 1,
          voter,
        });
        return [
          {
            kind: 'raft',
            body: encodeLogMessage({ kind: 'committed', term, commit: index, digest: entropy(32), leader: self.text }),
          },
          { kind: 'raft', body: encodeLogMessage({ kind: 'append', term, commit: index, entries: [entry] }) },
        ];
      }
      case 'lie-addresses':
        return about === undefined
          ? null
          : [
              {
                kind: 'gossip',
                topic: GOSSIP_TOPIC.ADDRESSES,
                origin: about.identity.established.aid,
                serial: 0,
                body: encodeAddresses([this.#machine.address]),
              },
            ];
    }
  }

  /** It says that it is further than it is, or that it has got what nobody has sent, and shows what it has kept. */
  #falseBlock(own: ResumeBlock, to: Machine): ResumeBlock {
    const { checkpoints, boots } = this.#knownOf(to);
    const boot = boots.length === 0 ? undefined : decodeBoot(boots.at(-1)!.body);
    const received =
      boot === undefined
        ? null
        : {
            incarnation: boot.incarnation,
            nonce: boot.nonce,
            sequence: 1 + Math.floor(this.#rng.next() * 99),
            head: this.entropy(32),
          };
    return {
      ownCheckpoint: null,
      peerCheckpoint: this.#rng.next() < 0.5 ? (this.#one(checkpoints) ?? null) : null,
      sent: this.#rng.next() < 0.5 ? { ...own.sent, sequence: 1_000, head: this.entropy(32) } : own.sent,
      received: this.#rng.next() < 0.7 ? received : null,
    };
  }

  /** Come to a node, under the own identity, as somebody who has restarted. */
  visit(to: Machine, more: Partial<OutlawOptions> = {}): Outlaw<Machine> {
    this.#incarnation += 1;
    const connection = this.#connection;
    const visit = new Outlaw<Machine>(this, to, {
      identity: this.#machine.identity,
      meshTag: this.#tag,
      incarnation: this.#incarnation,
      ...more,
    });
    this.#visits.set(connection, visit);
    visit.run(50 + 12 * this.#world.network.latencyMs);
    const { peer } = visit.session;
    if (peer !== null) {
      const known = this.#knownOf(to);
      if (!known.boots.some(({ sig }) => hex(sig) === hex(peer.bootObject.sig)))
        known.boots = [...known.boots, peer.bootObject].slice(-KEPT_MAX);
      for (const message of visit.messages)
        if (message.kind === 'ckpt') known.checkpoints = [...known.checkpoints, message.checkpoint].slice(-KEPT_MAX);
    }
    return visit;
  }

  #knownOf(machine: Machine): Known {
    const { text, identity } = machine.lineage;
    const known = this.#known.get(text) ?? { establishment: identity.established.events, boots: [], checkpoints: [] };
    this.#known.set(text, known);
    return known;
  }

  #somebodyElse(to: Machine): Machine | undefined {
    return this.#one(this.#world.machines.filter((machine) => machine !== to && machine !== this.#machine));
  }

  #one<T>(of: readonly T[]): T | undefined {
    return of[Math.floor(this.#rng.next() * of.length)];
  }
}
