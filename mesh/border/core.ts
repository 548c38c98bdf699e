/** The state that the border's components share: the local mesh, the connections, the other meshes and the current step's effects. */
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { Entropy, Rng } from '#core/random/random.ts';
import type { Instant, Millis } from '#core/time/time.ts';
import type { SiteKeys } from '#mesh/federation/site-keys.ts';
import type { Aid, AidText } from '#mesh/hcth/identity-text.ts';
import { LEVEL_RATES } from '#mesh/session/limits.ts';
import type { Session } from '#mesh/session/session.ts';
import { foldHistory } from '#mesh/trust/history.ts';
import { encodeHistory } from '#mesh/trust/history-codec.ts';
import type { RefusalCode } from '#mesh/wire/refusal.ts';
import { BORDER_LIMITS as LIMITS } from './limits.ts';
import type { SiteConnection } from './site-connection.ts';
import type { Neighbour } from './neighbour.ts';
import type { BorderEffects, BorderEvent, Home } from './step.ts';

type Writable<Type> = { -readonly [Key in keyof Type]: Type[Key] extends readonly (infer Item)[] ? Item[] : never };

export interface BorderOptions {
  readonly crypto: CryptoPort;
  readonly entropy: Entropy;
  readonly rng: Rng;
  readonly handshakesPerSecond: number;
}

export class BorderCore {
  readonly crypto: CryptoPort;
  readonly entropy: Entropy;
  readonly rng: Rng;
  readonly lines = new Map<number, SiteConnection>();
  readonly neighbours = new Map<AidText, Neighbour>();
  home: Home | null = null;
  now: Instant;
  out: Writable<BorderEffects> = nothing();

  constructor({ crypto, entropy, rng }: BorderOptions, now: Instant) {
    this.crypto = crypto;
    this.entropy = entropy;
    this.rng = rng;
    this.now = now;
  }

  /** Starts a step of the state machine: sets the time and clears the effects. */
  begin(now: Instant): void {
    this.now = now;
    this.out = nothing();
  }

  /** The keys of the voters that sign for this mesh in a federation; null until the mesh has a federation identity. */
  get seats(): SiteKeys | null {
    return this.home?.sites.seats ?? null;
  }

  /** This mesh's federation identity; null if it has none. */
  get own(): Aid | null {
    return this.seats?.site ?? null;
  }

  /**
   * Returns the mesh at the other end of a connection: the authenticated site or, before authentication, the site that
   * was dialled.
   */
  siteOf(line: SiteConnection): Neighbour | undefined {
    return this.neighbours.get(line.site ?? line.wanted ?? '');
  }

  event(code: BorderEvent['code'], severity: BorderEvent['severity'], text: string, { site }: Neighbour): void {
    this.out.events.push({ code, severity, text, site: site.text });
  }

  /** Closes a connection with a refusal. */
  turnAway(session: Session, code: RefusalCode, why: string): void {
    session.refuse({ kind: 'refuse', code, why });
  }

  /** Penalizes the site for an authenticated violation, and closes the connection. */
  misbehaved(line: SiteConnection, why: string): void {
    this.charge(line, why);
    this.turnAway(line.session, 'NOT_PERMITTED', why);
  }

  charge({ site }: SiteConnection, why: string): void {
    const neighbour = site === null ? undefined : this.neighbours.get(site);
    if (neighbour === undefined) return;
    neighbour.advance(this.now.mono);
    neighbour.meter.onBreak();
    neighbour.trust.record({ kind: 'break', class: 'PV', at: Math.floor(this.now.wall), why });
    this.writeTrust(neighbour);
    this.event('SITE_BROKE', 'warning', `${neighbour.site.name} broke the protocol: ${why}`, neighbour);
  }

  /** Commits a site's summarized trust history, so that the next gateway has it. */
  writeTrust(neighbour: Neighbour): void {
    const { history, profile } = neighbour.trust;
    neighbour.trustAt = this.now.mono + LIMITS.trustMsMax;
    this.out.enter.push({
      kind: 'site-trust',
      site: neighbour.site.aid,
      history: encodeHistory({ base: foldHistory(history, profile), events: [] }),
    });
  }

  /** Sets a site's rate limit from its trust level. */
  rate({ line, trust }: Neighbour): void {
    const rate = LEVEL_RATES[Math.max(1, trust.level)];
    if (line !== null && rate !== undefined) line.session.setLevel(rate, LIMITS.payloadBytesMax, this.now.mono);
  }

  /** The time `ms` from now, with ±25 % jitter. */
  soon(ms: Millis): Millis {
    return this.now.mono + ms * (0.75 + this.rng.next() / 2);
  }
}

function nothing(): Writable<BorderEffects> {
  return { send: [], close: [], dial: [], stands: [], enter: [], events: [], calls: [], results: [] };
}
