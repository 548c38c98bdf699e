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
  /** The number of hops between meshes on the route to it. */
  readonly hops: number;
  readonly capability: SiteSummary | null;
}

/** The live state of another mesh and its connection, which only the gateway has. */
export interface SiteLive extends Omit<SiteReading, 'aid' | 'news'> {
  /** The other mesh's total capabilities; null if it does not report them. */
  readonly capability: SiteSummary | null;
  readonly behind: readonly BehindView[];
}

/** A federated mesh, which is seen as a single peer however many machines it has. */
export interface SiteView {
  readonly aid: string;
  readonly fingerprint: string;
  readonly name: string;
  readonly doors: readonly string[];
  /** The permissions that the other mesh has in this mesh. */
  readonly exports: readonly string[];
  /** The number of requests and responses that are queued for the other mesh. */
  readonly waiting: number;
  /** The live connection state; null while the gateway cannot be asked. */
  readonly live: SiteLive | null;
}

/** A request to another mesh. */
export interface AskedView {
  readonly id: string;
  /** The mesh to which the request is addressed. */
  readonly to: { readonly aid: string; readonly name: string };
  readonly job: string;
  readonly by: string;
  readonly at: Millis;
  readonly state: 'waiting' | 'done' | 'refused';
  /** Why the request was refused; null unless it was. */
  readonly why: string | null;
  readonly answeredAt: Millis | null;
  /** The job's result; null unless the request is done. */
  readonly result: Uint8Array | null;
}

/** Everything `robonet federation` shows. */
export interface FederationView {
  /** This mesh's federation identity; null if it has none. */
  readonly self: { readonly aid: string; readonly fingerprint: string; readonly seats: number } | null;
  /** The name of the current gateway node, which other meshes never learn. Null if there is no leader. */
  readonly gateway: string | null;
  readonly sites: readonly SiteView[];
  readonly applicants: readonly Applicant[];
  readonly asked: readonly AskedView[];
}

export interface Federation {
  view(): Promise<FederationView>;
  /** The neighbours in this node's copy of the log, without live state. */
  sites(): readonly SiteView[];
  /** Whether a machine that is no member has connected to this node's federation port since the agent started. */
  hasAcceptedOutsider(): boolean;
  /** Sends a task call to the neighbouring mesh with this identity, and returns its response or failure. */
  call(site: string, body: Uint8Array): Promise<CallResult>;
  /** Registers the handler of the neighbours' task calls. */
  serve(handler: SiteCallHandler): void;
  /**
   * Returns this mesh's card: the text with its identity, name and these federation addresses, which its owner gives to
   * another mesh's owner.
   */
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
