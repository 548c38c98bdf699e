/**
 * The border of the mesh, as far as it is this machine's business: at the gateway the border itself (mesh/border) on real
 * connections, at every other member a door that leads to the gateway. A mesh without an identity outside listens for nothing.
 */
import type { Stand } from '#mesh/federation/backing.ts';
import { Fault } from '#core/errors/fault.ts';
import { createRng } from '#core/random/random.ts';
import type { Millis } from '#core/time/time.ts';
import { Border } from '#mesh/border/border.ts';
import type { BorderInput, Home } from '#mesh/border/step.ts';
import type { InboundRequest, Sites } from '#mesh/federation/sites.ts';
import { inboundRequestKey } from '#mesh/federation/sites.ts';
import { parseAid } from '#mesh/hcth/identity-text.ts';
import { parseAddress } from '#mesh/membership/address-policy.ts';
import type { SwarmInput } from '#mesh/node/state/step.ts';
import type { Connection, Transport } from '#mesh/transport/transport.ts';
import { Alarm } from './alarm.ts';
import type { BorderPort } from './border-port.ts';
import { ConnectionPool } from './connection-pool.ts';
import { DRIVER_LIMITS as LIMITS } from './limits.ts';
import { SiteSigner } from './site-signer.ts';
import { summaryOf } from './site-summary.ts';

/** What a job is told of the request besides its arguments. */
export interface SiteRequest {
  /** Of the request, drawn by the mesh that asks; for each of them another one. */
  readonly id: Uint8Array;
  /** It was begun before, by this gateway or by the last one, and its end did not reach the log. */
  readonly mayHaveBegun: boolean;
}

/** Something that one of our machines does for another mesh: its result, or why there is none. */
export type SiteJob = (body: Uint8Array, inbound: SiteRequest) => Promise<Uint8Array | 'failed' | 'unknown-outcome'>;

export class BorderKeeper {
  readonly seats: SiteSigner;
  readonly jobs = new Map<string, SiteJob>();
  readonly #port: BorderPort;
  readonly #alarm: Alarm;
  #pool: ConnectionPool | null = null;
  #border: Border | null = null;
  #seen: { readonly sites: Sites | null; readonly leads: boolean } = { sites: null, leads: false };
  readonly #working = new Set<string>();
  /** Requests that this gateway has begun, and those that the one before had not answered: they may have been begun. */
  #begun = new Set<string>();
  /** Connections that are led elsewhere. */
  #led = 0;
  /** Those that have got there, each with the member that was the gateway then. */
  readonly #passages = new Set<{ readonly to: string; readonly ends: readonly Connection[] }>();
  /** The voters for whom this was seen to last. */
  #seated: readonly string[] | null = null;
  /** It is being seen to, or has just failed; the first look after that goes on. */
  #isSeating = false;
  #siteKeyRetryMs: Millis = LIMITS.siteKeyRetryMsMin;
  #toldAt: Millis = 0;
  /** What has come since the lease was found missing; null while it is not. */
  #held: BorderInput[] | null = null;

  constructor(port: BorderPort) {
    this.#port = port;
    this.seats = new SiteSigner(port);
    this.#alarm = new Alarm(port.clock, {
      wakeAt: () => (this.#held === null ? this.#border?.wakeAt : undefined),
      stalled: () => undefined,
      jumped: () => undefined,
      ring: (now) => {
        this.#input({ kind: 'tick' });
        // What machines can do changes without the log.
        if (now.mono >= this.#toldAt + LIMITS.summaryMs) this.tellHome();
      },
    });
  }

  /** The border, where this node is the gateway. */
  get border(): Border | null {
    return this.#border;
  }

  /** Something may have changed: called often, and quick where nothing has. */
  look(): void {
    const sites = this.#port.sites();
    // Without an identity outside it does not matter who leads, and most turns of most nodes end here.
    if (sites === this.#seen.sites && (sites === null || !isOutside(sites))) return;
    if (this.#passages.size > 0) this.#endPassages();
    const leads = this.#port.leads();
    if (!leads) this.#seated = null;
    else if (sites !== null && isOutside(sites)) this.#seat();
    const isBack = this.#held !== null && this.#port.hasLease();
    if (sites === this.#seen.sites && leads === this.#seen.leads && !isBack) return;
    this.#seen = { sites, leads };
    const isOpen = sites !== null && sites.seats !== null;
    if (isOpen && this.#pool === null) this.#open();
    if (!isOpen) return this.close();
    if (leads && this.#border === null) this.#begin(sites);
    if (!leads && this.#border !== null) this.#end();
    const held = isBack ? this.#release() : [];
    this.tellHome();
    for (const input of held) this.#input(input);
    if (leads) this.#workAll(sites);
  }

  /** Where voters have come or gone, those of today have to speak for the mesh; all of them are needed for that (F-13). */
  #seat(): void {
    const voters = this.#port.voters();
    if (voters === this.#seated || this.#isSeating) return;
    this.#isSeating = true;
    const over = (seated: readonly string[] | null): void => {
      this.#seated = seated;
      this.#isSeating = false;
    };
    this.seats
      .areSeated()
      .then((are) => (are ? undefined : this.seats.seat()))
      .then(
        () => {
          this.#siteKeyRetryMs = LIMITS.siteKeyRetryMsMin;
          over(voters);
        },
        () => {
          setTimeout(over, this.#siteKeyRetryMs, null).unref();
          this.#siteKeyRetryMs = Math.min(2 * this.#siteKeyRetryMs, LIMITS.siteKeyRetryMsMax);
        },
      );
  }

  /** The gateway's border is told what the log says, and what the mesh can do in all. */
  tellHome(): void {
    this.#toldAt = this.#port.clock.now().mono;
    const mesh = this.#port.mesh();
    const sites = this.#port.sites();
    const home: Home | null = mesh === null || sites === null ? null : { ...mesh, sites, summary: summaryOf(this.#port.nodes()) };
    this.#input({ kind: 'home', home });
  }

  // ---- connections ---------------------------------------------------------------------------------------------------

  #open(): void {
    const { transport, listenHosts, port } = this.#port;
    const pool = new ConnectionPool(this.#withEndpoint(transport), (input) => this.#onTransport(input));
    this.#pool = pool;
    pool.listen(listenHosts, port).catch((error: unknown) => {
      const why = error instanceof Error ? error.message : 'unknown';
      this.#port.event({ code: 'SITE_DOWN', severity: 'warning', text: `other meshes cannot reach this machine: ${why}`, site: '' });
    });
  }

  /** Where the border is elsewhere, whoever knocks here is led there. */
  #withEndpoint(transport: Transport): Transport {
    return {
      dial: (address, events) => transport.dial(address, events),
      listen: (address, accept) =>
        transport.listen(address, (connection) => {
          if (this.#border === null) this.#lead(connection);
          else if ((this.#held?.length ?? 0) >= LIMITS.heldMax) connection.destroy();
          else accept(connection);
        }),
    };
  }

  #lead(guest: Connection): void {
    if (this.#led >= LIMITS.ledMax) return guest.destroy();
    const gateway = this.#port.nodes().find(({ leader, self }) => leader && !self);
    const address = gateway?.address == null ? undefined : parseAddress(gateway.address, 0);
    if (gateway === undefined || address === undefined) return guest.destroy();
    this.#led += 1;
    const ended = (): void => {
      this.#led -= 1;
    };
    this.#port.transport.dial(
      { host: address.host, port: this.#port.port },
      {
        failed: () => {
          guest.destroy();
          ended();
        },
        connected: (host) => {
          const passage = { to: gateway.aid, ends: [guest, host] };
          this.#passages.add(passage);
          join(guest, host, () => undefined);
          join(host, guest, () => {
            this.#passages.delete(passage);
            ended();
          });
        },
      },
    );
  }

  /** A gateway that is dead or stands still closes nothing: the door does, as soon as it knows of the next one (F-12). */
  #endPassages(): void {
    const leader = this.#port.leader();
    for (const passage of this.#passages) {
      if (leader === null || leader === passage.to) continue;
      this.#passages.delete(passage);
      for (const end of passage.ends) end.destroy();
    }
  }

  /** Everything is let go; until there is a reason to listen again. */
  close(): void {
    this.#end();
    const pool = this.#pool;
    this.#pool = null;
    void pool?.destroy();
  }

  #begin({ inboundRequests }: Sites): void {
    this.#begun = new Set(inboundRequests.keys());
    const { crypto, entropy, clock, handshakesPerSecond } = this.#port;
    const rng = createRng(`border/${clock.now().mono}`);
    this.#border = new Border({ crypto, entropy, rng, handshakesPerSecond }, clock.now());
  }

  #end(): void {
    for (const input of this.#release()) if (input.kind === 'accepted' || input.kind === 'connected') this.#pool?.close(input.connection, true);
    this.#step({ kind: 'home', home: null });
    this.#border = null;
    this.#working.clear();
    this.#alarm.stop();
  }

  #onTransport(input: SwarmInput): void {
    switch (input.kind) {
      case 'accepted':
      case 'connected':
      case 'dial-failed':
      case 'received':
      case 'closed':
      case 'backlog':
        return this.#input(input);
      default:
    }
  }

  // ---- under the lease (C-60) ----------------------------------------------------------------------------------------

  /** Without a lease the border stands still. Its lines stay: mostly the next heartbeat brings the lease back. */
  #mayAct(): boolean {
    if (this.#held === null && !this.#port.hasLease()) this.#held = [];
    return this.#held === null;
  }

  #input(input: BorderInput): void {
    if (this.#border === null) return;
    if (this.#mayAct()) return this.#step(input);
    // Both are told anew when it goes on.
    if (input.kind === 'tick' || input.kind === 'home') return;
    if (input.kind === 'received') this.#pool?.pause(input.connection, true);
    this.#held?.push(input.kind === 'received' ? { ...input, bytes: new Uint8Array(input.bytes) } : input);
  }

  #release(): readonly BorderInput[] {
    const held = this.#held ?? [];
    this.#held = null;
    for (const input of held) if (input.kind === 'received') this.#pool?.pause(input.connection, false);
    return held;
  }

  #step(input: BorderInput): void {
    const border = this.#border;
    const pool = this.#pool;
    if (border === null || pool === null) return;
    const effects = border.step(input, this.#port.clock.now());
    for (const { connection, bytes } of effects.send) pool.send(connection, bytes);
    for (const { connection } of effects.close) pool.close(connection, false);
    for (const { connection, address } of effects.dial) pool.dial(connection, address);
    for (const { connection, stand } of effects.stands) void this.#stand(border, connection, stand);
    // What could not be written down is offered again by whoever sent it.
    for (const change of effects.enter) this.#port.enter(change).catch(() => undefined);
    for (const event of effects.events) this.#port.event(event);
    this.#alarm.set();
  }

  async #stand(border: Border, connection: number, stand: Stand): Promise<void> {
    const words = await this.seats.stand(stand);
    if (this.#border === border) this.#input({ kind: 'stood', connection, words });
  }

  // ---- what other meshes ask for -------------------------------------------------------------------------------------

  /** As many at one time as there are machines: each has room for more, and that is for those inside. The others wait in the log. */
  #workAll({ inboundRequests }: Sites): void {
    for (const inbound of inboundRequests.values()) this.#work(inbound);
  }

  /** One of our machines does it; which one stays inside, as does why it could not. */
  #work({ from, letter }: InboundRequest): void {
    const key = inboundRequestKey(from, letter.id);
    const site = parseAid(from);
    const { content } = letter;
    if (this.#working.has(key) || this.#working.size >= this.#port.nodes().length || site === undefined || content.kind !== 'ask') return;
    if (!this.#mayAct()) return;
    this.#working.add(key);
    const job = this.jobs.get(content.job);
    const done =
      job === undefined ? Promise.reject(new Fault('RN-MESH-082', content.job)) : job(content.body, { id: letter.id, mayHaveBegun: this.#begun.has(key) });
    this.#begun.add(key);
    done
      .then(
        (result) => (typeof result === 'string' ? ({ kind: 'refused', why: result } as const) : ({ kind: 'done', body: result } as const)),
        () => ({ kind: 'refused', why: 'failed' }) as const,
      )
      .then(async (answer) => {
        await this.#port.enter({ kind: 'site-answer', from: site, id: letter.id, content: answer });
        const name = this.#port.sites()?.known.get(from)?.name ?? from;
        const text = `${name} asked for ${content.job}: ${answer.kind === 'done' ? 'done' : 'no node in this mesh could run it'}`;
        this.#port.event({ code: 'SITE_WORKED', severity: 'info', text, site: from });
      })
      .then(
        () => {
          this.#working.delete(key);
          const sites = this.#port.sites();
          if (sites !== null && this.#border !== null) this.#workAll(sites);
        },
        // What could not be written down is looked for when the log goes on.
        () => this.#working.delete(key),
      );
  }
}

/** Whether others know this mesh, or are to know it: somebody has asked for its card, or has added another mesh. */
function isOutside({ seats, known }: Sites): boolean {
  return seats !== null || known.size > 0;
}

/** Whatever comes from one goes to the other. */
function join(from: Connection, to: Connection, ended: () => void): void {
  from.listen({
    bytes: (chunk) => {
      if (!to.write(chunk)) from.pause();
    },
    drained: () => to.resume(),
    closed: () => {
      to.end();
      ended();
    },
  });
}
