/**
 * Several meshes on one virtual clock, seen only at their borders: each has voters with keys, a log that takes what its
 * gateway enters, and one border at a time. What lies between them is a network in memory whose lines can be cut.
 */
import { hex } from '#core/bytes/bytes.ts';
import type { CryptoPort, SignKey } from '#core/crypto/crypto.ts';
import { assert } from '#core/errors/assert.ts';
import { createRng, type Entropy } from '#core/random/random.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import { Border } from '#mesh/border/border.ts';
import type { SiteSummary } from '#mesh/border/news.ts';
import type { BorderEvent, BorderInput } from '#mesh/border/step.ts';
import { LOG_LIMITS } from '#mesh/consensus/limits.ts';
import { applySites, type Voter } from '#mesh/federation/apply.ts';
import { signStand } from '#mesh/federation/backing.ts';
import { encodeSiteChange, type SiteChange } from '#mesh/federation/entries.ts';
import { SITE_MESSAGE_ID_BYTES } from '#mesh/federation/message.ts';
import { signSiteKeys, writeSiteKeys } from '#mesh/federation/site-keys.ts';
import {
  type Asked,
  type InboundRequest,
  NO_SITES,
  type Sites,
  withoutSite,
  withSite,
} from '#mesh/federation/sites.ts';
import { type Aid, aidText } from '#mesh/hcth/identity-text.ts';
import { TRUST_PROFILES } from '#mesh/trust/profiles.ts';
import { EventQueue } from '#test/sim/event-queue.ts';

interface End {
  readonly mesh: TestSite;
  readonly connection: number;
  other: End | null;
  open: boolean;
}

/** One mesh. */
export class TestSite {
  readonly name: string;
  readonly host: string;
  readonly seats: readonly SignKey[];
  readonly members: readonly SignKey[];
  sites: Sites = NO_SITES;
  index = 0;
  border: Border | null = null;
  readonly ends = new Map<number, End>();
  readonly events: BorderEvent[] = [];
  /** Requests that came in, in the order in which a machine took them up. */
  readonly worked: string[] = [];
  /** A letter that came in twice is two errands, and is done twice. */
  readonly taken = new WeakSet<InboundRequest>();
  /** Voters that answer the gateway. */
  answering: number;
  accepted = 1;
  /** When the last entry under way will stand in the log. */
  entersAt: Millis = 0;
  wakeAt: Millis = NEVER;
  summary: SiteSummary = { cores: 4, memoryBytes: 8e9, storageBytes: 64e9, gpus: 0, skills: [] };

  constructor(name: string, host: string, seats: readonly SignKey[], members: readonly SignKey[]) {
    this.name = name;
    this.host = host;
    this.seats = seats;
    this.members = members;
    this.answering = seats.length;
  }

  get aid(): Aid {
    assert(this.sites.seats !== null, `${this.name} has an identity`);
    return this.sites.seats.site;
  }

  get door(): string {
    return `${this.host}:7412`;
  }

  get voters(): readonly Voter[] {
    return this.members.map(({ publicKey }) => ({ aid: publicKey, signKey: publicKey }));
  }

  /** Codes of what happened at its border. */
  get codes(): readonly string[] {
    return this.events.map(({ code }) => code);
  }

  /** What it has asked others, with what became of it. */
  get asked(): readonly Asked[] {
    return [...this.sites.asked.values()];
  }
}

export class SiteWorld {
  readonly crypto: CryptoPort;
  readonly meshes: TestSite[] = [];
  now: Millis = 1_000;
  latencyMs: Millis = 10;
  /** Time until an entry stands in the log. */
  commitMs: Millis = 5;
  /** Hosts without a way out. */
  readonly cut = new Set<string>();
  delivered = 0;
  deliveredBytes = 0;
  /** Everything that went over the lines, where somebody listens. */
  tapped: Uint8Array[] | null = null;
  readonly #queue = new EventQueue();
  readonly #seed: string;
  #draws = 0;

  constructor(crypto: CryptoPort, seed: string) {
    this.crypto = crypto;
    this.#seed = seed;
  }

  readonly entropy: Entropy = (byteCount) => {
    this.#draws += 1;
    const rng = createRng(`${this.#seed}/${this.#draws}`);
    return Uint8Array.from({ length: byteCount }, () => Math.floor(rng.next() * 256));
  };

  /** A mesh with an identity and a gateway. */
  add(name: string, voters = 3): TestSite {
    const keys = (): readonly SignKey[] => Array.from({ length: voters }, () => this.crypto.signKey(this.entropy(32)));
    const mesh = new TestSite(name, `10.${this.meshes.length >> 8}.${this.meshes.length & 255}.1`, keys(), keys());
    this.meshes.push(mesh);
    const body = writeSiteKeys(null, mesh.seats.map(({ publicKey }) => publicKey), this.entropy(16)); // oxfmt-ignore
    const words = mesh.seats.map((key, seat) => ({ seat, sig: signSiteKeys(this.crypto, key, body) }));
    const behind = mesh.members.map((key) => ({ aid: key.publicKey, sig: signSiteKeys(this.crypto, key, body) }));
    this.apply(mesh, { kind: 'site-seats', event: { body, words }, voters: behind });
    this.newGateway(mesh);
    return mesh;
  }

  /** Both add each other, with the same rights. */
  federate(one: TestSite, other: TestSite, exports: readonly string[] = ['drill', 'capability']): void {
    this.know(one, other, exports);
    this.know(other, one, exports);
  }

  /** One adds the other. */
  know(mesh: TestSite, other: TestSite, exports: readonly string[], doors: readonly string[] = [other.door]): void {
    mesh.index += 1;
    mesh.sites = withSite(mesh.sites, { aid: other.aid, name: other.name, doors, exports }, mesh.index, this.now);
    this.tellHome(mesh);
  }

  /** One removes the other. */
  remove(mesh: TestSite, other: TestSite): void {
    mesh.sites = withoutSite(mesh.sites, other.aid);
    this.tellHome(mesh);
  }

  /** Ask another mesh for something; the number of the request. */
  ask(mesh: TestSite, to: TestSite, job = 'drill', body = new Uint8Array(1)): string {
    const way = mesh.border?.wayTo(to.aid) ?? [mesh.aid, to.aid];
    const id = this.entropy(SITE_MESSAGE_ID_BYTES);
    const refused = this.apply(mesh, {
      kind: 'site-ask',
      letter: { way, id, content: { kind: 'ask', job, body } },
      by: mesh.members[0]?.publicKey ?? mesh.aid,
    });
    assert(refused === undefined, refused ?? '');
    return hex(id);
  }

  /** One more entry of a mesh's log; why it changed nothing. */
  apply(mesh: TestSite, change: SiteChange): string | undefined {
    mesh.index += 1;
    const body = encodeSiteChange(change);
    assert(body.length <= LOG_LIMITS.bodyBytesMax, `the log takes a ${change.kind} of ${body.length} bytes`);
    const applied = applySites(this.crypto, mesh.sites, mesh.voters, {
      index: mesh.index,
      kind: change.kind,
      body,
      at: this.now,
    });
    assert(applied !== null, 'an entry of ours is understood');
    mesh.sites = applied.sites;
    this.tellHome(mesh);
    this.#work(mesh);
    return applied.refused;
  }

  /** Its machines do what others asked for, and the gateway writes down what came of it. */
  #work(mesh: TestSite): void {
    for (const inbound of mesh.sites.inboundRequests.values()) {
      const { from, letter } = inbound;
      if (mesh.taken.has(inbound) || letter.content.kind !== 'ask') continue;
      mesh.taken.add(inbound);
      mesh.worked.push(hex(letter.id));
      const { body } = letter.content;
      const site = mesh.sites.known.get(from);
      if (site !== undefined)
        this.#enter(mesh, { kind: 'site-answer', from: site.aid, id: letter.id, content: { kind: 'done', body } });
    }
  }

  /** Another node becomes the gateway: it knows the log and nothing else. */
  newGateway(mesh: TestSite): void {
    for (const end of [...mesh.ends.values()]) this.#break(end);
    mesh.border = new Border(
      {
        crypto: this.crypto,
        entropy: this.entropy,
        rng: createRng(`${this.#seed}/${mesh.name}/${this.#draws}`),
        handshakesPerSecond: 20,
      },
      this.#instant,
    );
    this.tellHome(mesh);
  }

  tellHome(mesh: TestSite): void {
    const { name, sites, summary } = mesh;
    this.input(mesh, { kind: 'home', home: { name, sites, summary, profile: TRUST_PROFILES.lab } });
  }

  get #instant(): { readonly mono: Millis; readonly wall: Millis } {
    return { mono: this.now, wall: 1_700_000_000_000 + this.now };
  }

  input(mesh: TestSite, input: BorderInput): void {
    const { border } = mesh;
    if (border === null) return;
    const effects = border.step(input, this.#instant);
    for (const { connection, bytes } of effects.send) this.#send(mesh.ends.get(connection), bytes);
    for (const { connection } of effects.close)
      this.later(this.latencyMs, () => this.#break(mesh.ends.get(connection)));
    for (const { connection, address } of effects.dial) this.#dial(mesh, connection, address.host);
    for (const { connection, stand } of effects.stands) {
      const { seats } = mesh.sites;
      const words =
        seats === null
          ? []
          : mesh.seats
              .slice(0, mesh.answering)
              .map((key, seat) => ({ seat, sig: signStand(this.crypto, key, seats, stand) }));
      this.later(
        this.latencyMs,
        () => mesh.border === border && this.input(mesh, { kind: 'stood', connection, words }),
      );
    }
    for (const change of effects.enter) this.#enter(mesh, change);
    mesh.events.push(...effects.events);
    mesh.wakeAt = border.wakeAt;
  }

  /** What a gateway enters stands in the log a little later, also when it is the gateway no longer. */
  #enter(mesh: TestSite, change: SiteChange): void {
    mesh.entersAt = Math.max(mesh.entersAt, this.now + this.commitMs);
    this.later(mesh.entersAt - this.now, () => this.apply(mesh, change));
  }

  later(ms: Millis, run: () => void): void {
    this.#queue.add(this.now + ms, run);
  }

  #dial(mesh: TestSite, connection: number, host: string): void {
    const target = this.meshes.find((other) => other.host === host);
    this.later(this.latencyMs, () => {
      if (target === undefined || this.cut.has(mesh.host) || this.cut.has(host))
        return this.input(mesh, { kind: 'dial-failed', connection, why: 'ETIMEDOUT' });
      const near: End = { mesh, connection, other: null, open: true };
      const far: End = { mesh: target, connection: target.accepted, other: near, open: true };
      target.accepted += 1;
      near.other = far;
      mesh.ends.set(near.connection, near);
      target.ends.set(far.connection, far);
      this.input(target, { kind: 'accepted', connection: far.connection, remote: { host: mesh.host, port: 40_000 } });
      this.input(mesh, { kind: 'connected', connection, remote: { host, port: 7_412 } });
    });
  }

  #send(end: End | undefined, bytes: Uint8Array): void {
    const other = end?.other;
    if (end === undefined || other == null) return;
    const copy = bytes.slice();
    this.tapped?.push(copy);
    this.later(this.latencyMs, () => {
      if (!other.open || this.cut.has(end.mesh.host) || this.cut.has(other.mesh.host)) return;
      this.delivered += 1;
      this.deliveredBytes += copy.length;
      this.input(other.mesh, { kind: 'received', connection: other.connection, bytes: copy });
    });
  }

  #break(end: End | undefined): void {
    for (const side of [end, end?.other]) {
      if (side == null || !side.open) continue;
      side.open = false;
      side.mesh.ends.delete(side.connection);
      this.input(side.mesh, { kind: 'closed', connection: side.connection, why: 'the connection was closed' });
    }
  }

  /** Break the lines of a mesh, and let none come up until it is back. */
  cutOff(mesh: TestSite): void {
    this.cut.add(mesh.host);
    for (const end of [...mesh.ends.values()]) this.#break(end);
  }

  /** Let virtual time pass. */
  run(span: Millis): void {
    const until = this.now + span;
    for (;;) {
      let sleeper: TestSite | null = null;
      for (const mesh of this.meshes) if (mesh.wakeAt < (sleeper?.wakeAt ?? NEVER)) sleeper = mesh;
      const nextAt = this.#queue.nextAt ?? NEVER;
      const at = Math.min(nextAt, sleeper?.wakeAt ?? NEVER);
      if (at > until) break;
      this.now = Math.max(this.now, at);
      if (nextAt <= at) this.#queue.take()?.();
      else if (sleeper !== null) this.input(sleeper, { kind: 'tick' });
    }
    this.now = until;
  }

  /** Let time pass until a condition holds; the virtual time it took. */
  runUntil(condition: () => boolean, limit: Millis): Millis {
    const start = this.now;
    while (!condition()) {
      assert(this.now - start < limit, `the condition did not come true within ${limit} ms`);
      this.run(20);
    }
    return this.now - start;
  }

  /** Whether a mesh has a line to another one. */
  sees(mesh: TestSite, other: TestSite): boolean {
    return mesh.border?.readings().some(({ aid, up }) => up && aid === aidText(other.aid)) ?? false;
  }
}
