/**
 * This node's part in federation. The gateway runs the border (mesh/border) on real connections; every other member proxies connections to the gateway. A mesh
 * without a federation identity opens no port.
 */
import { nextBackoffMs } from '#core/time/backoff.ts';
import type { Stand } from '#mesh/federation/backing.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { createRng } from '#core/random/random.ts';
import type { Millis } from '#core/time/time.ts';
import { Border } from '#mesh/border/border.ts';
import type { BorderInput, CallResult, Home } from '#mesh/border/step.ts';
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
import { SiteCalls } from './site-calls.ts';
import { SiteSigner } from './site-signer.ts';
import { summaryOf } from './site-summary.ts';

/** The context of a job request from another mesh. */
export interface SiteRequest {
  /** The request's unique id, chosen by the requesting mesh. */
  readonly id: Uint8Array;
  /** Whether this or an earlier gateway may already have started the request, without its result reaching the log. */
  readonly mayHaveBegun: boolean;
  /** The permissions of the neighbouring mesh that delivered the request. */
  readonly rights: readonly string[];
}

/** A job that this mesh runs for another. Returns its result, or why there is none. */
export type SiteJob = (body: Uint8Array, inbound: SiteRequest) => Promise<Uint8Array | 'failed' | 'unknown-outcome'>;

export class BorderKeeper {
  readonly seats: SiteSigner;
  readonly jobs = new Map<string, SiteJob>();
  readonly calls = new SiteCalls();
  readonly #port: BorderPort;
  readonly #alarm: Alarm;
  #pool: ConnectionPool | null = null;
  #border: Border | null = null;
  #seen: { readonly sites: Sites | null; readonly leads: boolean } = { sites: null, leads: false };
  readonly #working = new Set<string>();
  /** Requests that may have been started: by this gateway, or unanswered by the previous one. */
  #begun = new Set<string>();
  /** The number of proxied connections. */
  #led = 0;
  /** Established proxy connections, each with the gateway that it leads to. */
  readonly #passages = new Set<{ readonly to: string; readonly ends: readonly Connection[] }>();
  /** The voters for which the site signing keys were last updated. */
  #seated: readonly string[] | null = null;
  /** Whether an update of the site signing keys is in progress, or has just failed and awaits a retry. */
  #isSeating = false;
  #siteKeyRetryMs: Millis = LIMITS.siteKeyRetryMsMin;
  #toldAt: Millis = 0;
  /** The inputs queued since the leader lease was lost; null while this node has the lease. */
  #held: BorderInput[] | null = null;
  #hasAcceptedOutsider = false;

  constructor(port: BorderPort) {
    this.#port = port;
    this.seats = new SiteSigner(port);
    this.#alarm = new Alarm(port.clock, {
      wakeAt: () => (this.#held === null ? this.#border?.wakeAt : undefined),
      stalled: () => undefined,
      jumped: () => undefined,
      ring: (now) => {
        this.#input({ kind: 'tick' });
        // Capabilities change without a log entry.
        if (now.mono >= this.#toldAt + LIMITS.summaryMs) this.tellHome();
      },
    });
  }

  /** The federation state machine; null unless this node is the gateway. */
  get border(): Border | null {
    return this.#border;
  }

  get hasAcceptedOutsider(): boolean {
    return this.#hasAcceptedOutsider;
  }

  async call(site: string, body: Uint8Array): Promise<CallResult> {
    if (this.#border === null || !this.#mayAct()) return 'unreachable';
    return this.calls.send(site, body, (input) => this.#input(input));
  }

  /** Reacts to changes of the log or leadership. Called often, and cheap if nothing changed. */
  look(): void {
    const sites = this.#port.sites();
    // Without a federation identity the leader is irrelevant. This is the common case.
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

  /** Updates the site signing keys after the voters have changed, which needs all of them (F-13). */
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
          this.#siteKeyRetryMs = nextBackoffMs(this.#siteKeyRetryMs, LIMITS.siteKeyRetryMsMax);
        },
      );
  }

  /** Passes the federation state and the capability summary to the border. */
  tellHome(): void {
    this.#toldAt = this.#port.clock.now().mono;
    const mesh = this.#port.mesh();
    const sites = this.#port.sites();
    const home: Home | null =
      mesh === null || sites === null ? null : { ...mesh, sites, summary: summaryOf(this.#port.nodes()) };
    this.#input({ kind: 'home', home });
  }

  #open(): void {
    const { transport, listenHosts, port } = this.#port;
    const pool = new ConnectionPool(this.#withEndpoint(transport), (input) => this.#onTransport(input));
    this.#pool = pool;
    pool.listen(listenHosts, port).catch((error: unknown) => {
      const why = error instanceof Error ? error.message : 'unknown';
      this.#port.event({
        code: 'SITE_DOWN',
        severity: 'warning',
        text: `other meshes cannot reach this machine: ${why}`,
        site: '',
      });
    });
  }

  /** Wraps the transport so that a non-gateway proxies incoming connections to the gateway. */
  #withEndpoint(transport: Transport): Transport {
    return {
      dial: (address, events) => transport.dial(address, events),
      listen: (address, accept) =>
        transport.listen(address, (connection) => {
          // Members proxy only to the gateway.
          this.#hasAcceptedOutsider ||= this.#border === null || !this.#isFromMember(connection);
          if (this.#border === null) this.#lead(connection);
          else if ((this.#held?.length ?? 0) >= LIMITS.heldMax) connection.destroy();
          else accept(connection);
        }),
    };
  }

  #isFromMember({ remote }: Connection): boolean {
    return this.#port.nodes().some(({ address }) => address !== null && parseAddress(address, 0)?.host === remote.host);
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

  /** Closes proxy connections to a former gateway, which may be dead or hung and close nothing itself (F-12). */
  #endPassages(): void {
    const leader = this.#port.leader();
    for (const passage of this.#passages) {
      if (leader === null || leader === passage.to) continue;
      this.#passages.delete(passage);
      for (const end of passage.ends) end.destroy();
    }
  }

  /** Closes the listener and all connections. */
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
    for (const input of this.#release())
      if (input.kind === 'accepted' || input.kind === 'connected') this.#pool?.close(input.connection, true);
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

  /**
   * Whether the gateway may act, which needs the leader lease. Without it, inputs are queued. Connections stay open,
   * because the next heartbeat usually restores the lease.
   */
  #mayAct(): boolean {
    if (this.#held === null && !this.#port.hasLease()) this.#held = [];
    return this.#held === null;
  }

  #input(input: BorderInput): void {
    if (this.#border === null) return;
    if (this.#mayAct()) return this.#step(input);
    // Both inputs are repeated when the border resumes.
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
    // If an entry cannot be committed, its sender repeats it.
    for (const change of effects.enter) this.#port.enter(change).catch(() => undefined);
    for (const event of effects.events) this.#port.event(event);
    this.calls.perform(effects, (response) => {
      if (this.#border === border) this.#input(response);
    });
    this.#alarm.set();
  }

  async #stand(border: Border, connection: number, stand: Stand): Promise<void> {
    const words = await this.seats.stand(stand);
    if (this.#border === border) this.#input({ kind: 'stood', connection, words });
  }

  /**
   * Starts inbound requests from other meshes, at most as many at a time as the mesh has nodes, to leave capacity for
   * local work. The rest wait in the log.
   */
  #workAll({ inboundRequests }: Sites): void {
    for (const inbound of inboundRequests.values()) this.#work(inbound);
  }

  /** Runs an inbound request. The other mesh learns neither which node ran it nor why it failed. */
  #work({ from, letter }: InboundRequest): void {
    const key = inboundRequestKey(from, letter.id);
    const site = parseAid(from);
    const { content } = letter;
    if (
      this.#working.has(key) ||
      this.#working.size >= this.#port.nodes().length ||
      site === undefined ||
      content.kind !== 'ask'
    )
      return;
    if (!this.#mayAct()) return;
    this.#working.add(key);
    const job = this.jobs.get(content.job);
    const done =
      job === undefined
        ? Promise.reject(new Fault(ERROR_CODE.unknownFederatedMesh, content.job))
        : job(content.body, {
            id: letter.id,
            mayHaveBegun: this.#begun.has(key),
            rights: this.#port.sites()?.known.get(from)?.exports ?? [],
          });
    this.#begun.add(key);
    done
      .then(
        (result) =>
          typeof result === 'string'
            ? ({ kind: 'refused', why: result } as const)
            : ({ kind: 'done', body: result } as const),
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
        // An uncommitted result is retried when the log advances.
        () => this.#working.delete(key),
      );
  }
}

/** Whether the mesh takes part in federation: a user has requested its card or added another mesh. */
function isOutside({ seats, known }: Sites): boolean {
  return seats !== null || known.size > 0;
}

/** Pipes one connection into another. */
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
