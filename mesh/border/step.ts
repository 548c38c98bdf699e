/**
 * What goes into a border and what comes out. Connections are numbered by the runner, as for the swarm (mesh/node/state/step.ts);
 * the log and the other voters are the runner's business, too.
 */
import type { Millis } from '#core/time/time.ts';
import type { Stand } from '#mesh/federation/backing.ts';
import type { SiteChange } from '#mesh/federation/entries.ts';
import type { SiteSignature } from '#mesh/federation/site-keys.ts';
import type { Sites } from '#mesh/federation/sites.ts';
import type { Address } from '#mesh/membership/address-policy.ts';
import type { TrustProfile } from '#mesh/trust/profiles.ts';
import type { SiteNews, SiteSummary } from './news.ts';

/** The mesh behind the border, as long as this node is its gateway. */
export interface Home {
  /** What others call it unless they choose another name. */
  readonly name: string;
  readonly sites: Sites;
  readonly summary: SiteSummary;
  readonly profile: TrustProfile;
}

/** Causes. */
export type BorderInput =
  | { readonly kind: 'accepted' | 'connected'; readonly connection: number; readonly remote: Address }
  | { readonly kind: 'dial-failed' | 'closed'; readonly connection: number; readonly why: string }
  | { readonly kind: 'received'; readonly connection: number; readonly bytes: Uint8Array }
  | { readonly kind: 'backlog'; readonly connection: number; readonly bytes: number }
  /** The log has grown, or this node has become the gateway, or is it no longer. */
  | { readonly kind: 'home'; readonly home: Home | null }
  /** The voters have been asked to stand behind this end of a line. */
  | { readonly kind: 'stood'; readonly connection: number; readonly words: readonly SiteSignature[] }
  | { readonly kind: 'tick' };

/** Something that happened at the border, for the diary. */
export interface BorderEvent {
  readonly code: 'SITE_UP' | 'SITE_DOWN' | 'SITE_ASKS' | 'SITE_DIFFERS' | 'SITE_BROKE' | 'SITE_WORKED';
  readonly severity: 'info' | 'notice' | 'warning';
  readonly text: string;
  readonly site: string;
}

/** What a step asks for: first what is to be sent. */
export interface BorderEffects {
  readonly send: readonly { readonly connection: number; readonly bytes: Uint8Array }[];
  readonly close: readonly { readonly connection: number }[];
  readonly dial: readonly { readonly connection: number; readonly address: Address }[];
  /** Ask the voters; answered by `stood`. */
  readonly stands: readonly { readonly connection: number; readonly stand: Stand }[];
  /** For the log; what became of it shows in the next `home`. */
  readonly enter: readonly SiteChange[];
  readonly events: readonly BorderEvent[];
}

/** A mesh that asked to federate and is not known here. */
export interface Applicant {
  readonly aid: string;
  readonly fingerprint: string;
  readonly name: string;
  readonly address: string;
  readonly at: Millis;
}

/** How a site is seen from the border. */
export interface SiteReading {
  readonly aid: string;
  readonly up: boolean;
  /** Why there is no line. */
  readonly why: string | null;
  /** Up or down for so long. */
  readonly sinceMs: Millis;
  readonly rttMs: number | null;
  readonly score: number;
  readonly level: number;
  /** What it tells of itself, and of the meshes behind it. */
  readonly news: readonly SiteNews[];
}
