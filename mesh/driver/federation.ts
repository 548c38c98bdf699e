/** Other meshes, as the agent sees them: plain data and what can be done, from any member. */
import type { Millis } from '#core/time/time.ts';
import type { Applicant, SiteReading } from '#mesh/border/step.ts';
import type { SiteSummary } from '#mesh/border/news.ts';
import type { SiteCard } from '#mesh/federation/card.ts';
import type { SiteOrder } from '#mesh/federation/site-order.ts';
import type { Ordered } from '#mesh/node/state/views.ts';
import type { SiteJob } from './border-keeper.ts';

/** A mesh that lies behind another one. */
export interface BehindView {
  readonly aid: string;
  readonly name: string;
  /** Borders on the way there. */
  readonly hops: number;
  readonly capability: SiteSummary | null;
}

/** What only the gateway knows of another mesh. */
export interface SiteLive extends Omit<SiteReading, 'aid' | 'news'> {
  /** What all its machines have together; null where it does not say. */
  readonly capability: SiteSummary | null;
  readonly behind: readonly BehindView[];
}

/** Another mesh: one peer, whatever is behind it. */
export interface SiteView {
  readonly aid: string;
  readonly fingerprint: string;
  readonly name: string;
  readonly doors: readonly string[];
  /** What it may use here. */
  readonly exports: readonly string[];
  /** Requests and answers on their way to it. */
  readonly waiting: number;
  /** Null while the gateway cannot be asked. */
  readonly live: SiteLive | null;
}

/** A request to another mesh. */
export interface AskedView {
  readonly id: string;
  /** The mesh that it goes to. */
  readonly to: { readonly aid: string; readonly name: string };
  readonly job: string;
  readonly by: string;
  readonly at: Millis;
  readonly state: 'waiting' | 'done' | 'refused';
  /** Of a refused one. */
  readonly why: string | null;
  readonly answeredAt: Millis | null;
  /** Of a done one. */
  readonly result: Uint8Array | null;
}

/** Everything `robonet federation` shows. */
export interface FederationView {
  /** This mesh, as others see it; null before it has an identity outside. */
  readonly self: { readonly aid: string; readonly fingerprint: string; readonly seats: number } | null;
  /** The member that is at the border now; never told outside. */
  readonly gateway: string | null;
  readonly sites: readonly SiteView[];
  readonly applicants: readonly Applicant[];
  readonly asked: readonly AskedView[];
}

export interface Federation {
  view(): Promise<FederationView>;
  /** The card of this mesh, with these addresses of its border on it. */
  card(doors: readonly string[]): Promise<string>;
  /** A card as somebody typed it, or the fingerprint of a mesh that has asked. */
  read(typed: string): Promise<SiteCard>;
  add(site: SiteOrder): Promise<Ordered<null>>;
  remove(name: string): Promise<Ordered<null>>;
  /** Ask another mesh for a job; resolves with the number of the request when it stands in the log. */
  ask(to: string, job: string, body: Uint8Array): Promise<string>;
  /** What became of a request, by the beginning of its number. */
  asked(id: string): AskedView;
  /** What this machine does for other meshes, where they may ask for it. */
  offer(job: string, run: SiteJob): void;
}
