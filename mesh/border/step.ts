/**
 * The inputs and effects of the border. The runner numbers connections, as for the swarm (mesh/node/state/step.ts), and talks to the log and the other voters.
 */
import type { Millis } from '#core/time/time.ts';
import type { Stand } from '#mesh/federation/backing.ts';
import type { SiteChange } from '#mesh/federation/entries.ts';
import type { SiteSignature } from '#mesh/federation/site-keys.ts';
import type { Sites } from '#mesh/federation/sites.ts';
import type { Address } from '#mesh/membership/address-policy.ts';
import type { TrustProfile } from '#mesh/trust/profiles.ts';
import type { SiteNews, SiteSummary } from './news.ts';

/** The state of the local mesh that its gateway needs for federation. */
export interface Home {
  /** The local mesh's name, which other meshes use for it by default. */
  readonly name: string;
  readonly sites: Sites;
  readonly summary: SiteSummary;
  readonly profile: TrustProfile;
}

/**
 * The ways in which a task call to another mesh can fail. `unreachable`: the call may or may not have arrived.
 * `unsupported`: the other mesh runs a release without task calls.
 */
export const CALL_FAILURES = ['unreachable', 'not-allowed', 'unsupported'] as const;
export type CallResult = Uint8Array | (typeof CALL_FAILURES)[number];

export type BorderInput =
  | { readonly kind: 'accepted' | 'connected'; readonly connection: number; readonly remote: Address }
  | { readonly kind: 'dial-failed' | 'closed'; readonly connection: number; readonly why: string }
  | { readonly kind: 'received'; readonly connection: number; readonly bytes: Uint8Array }
  | { readonly kind: 'backlog'; readonly connection: number; readonly bytes: number }
  /** The log has advanced, or this node has become or ceased to be the gateway. */
  | { readonly kind: 'home'; readonly home: Home | null }
  /** The voters' signatures for this end of a connection. */
  | { readonly kind: 'stood'; readonly connection: number; readonly words: readonly SiteSignature[] }
  /** A task call to a neighbour. Its result has the same ticket. */
  | { readonly kind: 'call'; readonly site: string; readonly ticket: number; readonly body: Uint8Array }
  /** The response to one of `calls`; null if its handler failed. */
  | { readonly kind: 'respond'; readonly connection: number; readonly id: number; readonly body: Uint8Array | null }
  | { readonly kind: 'tick' };

export interface BorderEvent {
  readonly code: 'SITE_UP' | 'SITE_DOWN' | 'SITE_ASKS' | 'SITE_DIFFERS' | 'SITE_BROKE' | 'SITE_WORKED';
  readonly severity: 'info' | 'notice' | 'warning';
  readonly text: string;
  readonly site: string;
}

/** The effects of a step. `send` comes first. */
export interface BorderEffects {
  readonly send: readonly { readonly connection: number; readonly bytes: Uint8Array }[];
  readonly close: readonly { readonly connection: number }[];
  readonly dial: readonly { readonly connection: number; readonly address: Address }[];
  /** Requests for the local voters to sign a peer's challenge. The signatures come back in a `stood` input. */
  readonly stands: readonly { readonly connection: number; readonly stand: Stand }[];
  /** Changes to commit to the log. Their result arrives in the next `home` input. */
  readonly enter: readonly SiteChange[];
  readonly events: readonly BorderEvent[];
  /** Incoming task calls, from sites that are permitted to run commands in this mesh. */
  readonly calls: readonly {
    readonly connection: number;
    readonly id: number;
    readonly site: string;
    readonly body: Uint8Array;
  }[];
  readonly results: readonly { readonly ticket: number; readonly result: CallResult }[];
}

/** A mesh that asked to federate and is not known here. */
export interface Applicant {
  readonly aid: string;
  readonly fingerprint: string;
  readonly name: string;
  readonly address: string;
  readonly at: Millis;
}

/** The state of the connection to a site. */
export interface SiteReading {
  readonly aid: string;
  readonly up: boolean;
  /** Why there is no connection to the site; null while there is one. */
  readonly why: string | null;
  /** How long the connection has been in its current state, up or down. */
  readonly sinceMs: Millis;
  readonly rttMs: number | null;
  readonly score: number;
  readonly level: number;
  /** The site's announcements about itself and the meshes that are reachable through it. */
  readonly news: readonly SiteNews[];
}
