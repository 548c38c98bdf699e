/** The agent's interface to federated meshes, available on any member. */
import type { Millis } from '#core/time/time.ts';
import type { Applicant, CallResult, SiteReading } from '#mesh/border/step.ts';
import type { SiteSummary } from '#mesh/border/news.ts';
import type { SiteCard } from '#mesh/federation/card.ts';
import type { SiteOrder } from '#mesh/federation/site-order.ts';
import type { Ordered } from '#mesh/node/state/views.ts';
import type { SiteJob } from './border-keeper.ts';
import type { SiteCallHandler } from './site-calls.ts';

/** A mesh that is reached through another one. */
export interface BehindView {
  readonly aid: string;
  readonly name: string;
  /** The number of mesh borders on the route. */
  readonly hops: number;
  readonly capability: SiteSummary | null;
}

/** What only the gateway knows of another mesh. */
export interface SiteLive extends Omit<SiteReading, 'aid' | 'news'> {
  /** Its total capabilities; null if it does not report them. */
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
  /** The requests and responses queued for it. */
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
  /** The reason, if it was refused. */
  readonly why: string | null;
  readonly answeredAt: Millis | null;
  /** The result, if it is done. */
  readonly result: Uint8Array | null;
}

/** Everything `robonet federation` shows. */
export interface FederationView {
  /** This mesh's federation identity; null if it has none. */
  readonly self: { readonly aid: string; readonly fingerprint: string; readonly seats: number } | null;
  /** The current gateway, which other meshes never learn. */
  readonly gateway: string | null;
  readonly sites: readonly SiteView[];
  readonly applicants: readonly Applicant[];
  readonly asked: readonly AskedView[];
}

export interface Federation {
  view(): Promise<FederationView>;
  /** The neighbours in this node's copy of the log, without live state. */
  sites(): readonly SiteView[];
  /** A task call to the neighbour with this identity. */
  call(site: string, body: Uint8Array): Promise<CallResult>;
  /** Registers the handler of the neighbours' task calls. */
  serve(handler: SiteCallHandler): void;
  /** The card of this mesh, with these addresses of its border on it. */
  card(doors: readonly string[]): Promise<string>;
  /** Parses a card, or finds the card of an applicant mesh by its fingerprint. */
  read(typed: string): Promise<SiteCard>;
  add(site: SiteOrder): Promise<Ordered<null>>;
  remove(name: string): Promise<Ordered<null>>;
  /** Requests a job from another mesh. Resolves with the request id once it is in the log. */
  ask(to: string, job: string, body: Uint8Array): Promise<string>;
  /** Finds a request by id prefix. */
  asked(id: string): AskedView;
  /** Registers a job that permitted meshes may request. */
  offer(job: string, run: SiteJob): void;
}
