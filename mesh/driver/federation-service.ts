/** The agent's federation interface on any member. It reads the log locally, and asks the gateway for live state. */
import { hex } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';
import { BORDER_LIMITS } from '#mesh/border/limits.ts';
import { CALL_FAILURES, type CallResult, type SiteReading } from '#mesh/border/step.ts';
import { cardText, readCard, type SiteCard } from '#mesh/federation/card.ts';
import { SITE_MESSAGE_ID_BYTES } from '#mesh/federation/message.ts';
import { FEDERATION_LIMITS } from '#mesh/federation/limits.ts';
import type { SiteOrder } from '#mesh/federation/site-order.ts';
import { type Asked, findSite, NO_SITES, type Site, type Sites } from '#mesh/federation/sites.ts';
import { encodeFields, readFields } from '#mesh/hcth/fields.ts';
import { type Aid, aidText, fingerprintOf, parseAid, parseFingerprint } from '#mesh/hcth/identity-text.ts';
import { encodeAnswer, readAnswer } from '#mesh/node/log/forwarded-command.ts';
import type { Command } from '#mesh/node/state/step.ts';
import type { Ordered } from '#mesh/node/state/views.ts';
import type { BorderKeeper, SiteJob } from './border-keeper.ts';
import type { BorderPort } from './border-port.ts';
import type { AskedView, Federation, FederationView, SiteLive, SiteView } from './federation.ts';
import type { SiteCallHandler } from './site-calls.ts';

const ASK_MS = 15 * SECOND;
const REQUEST_TEXT_MIN = 8;

type Live = Pick<FederationView, 'applicants'> & { readonly sites: Readonly<Record<string, SiteLive>> };

export class FederationService implements Federation {
  readonly #port: BorderPort;
  readonly #keeper: BorderKeeper;
  readonly #order: (command: Command) => Promise<Ordered<null>>;

  constructor(port: BorderPort, keeper: BorderKeeper, order: (command: Command) => Promise<Ordered<null>>) {
    this.#port = port;
    this.#keeper = keeper;
    this.#order = order;
  }

  get #sites(): Sites {
    return this.#port.sites() ?? NO_SITES;
  }

  /**
   * Handles `site.view?` on the gateway: returns the live state of all sites, and the meshes that asked to federate.
   */
  readonly onView = (): Uint8Array => {
    const { border } = this.#keeper;
    if (border === null) throw new Fault(ERROR_CODE.noQuorum, 'this node is not the gateway');
    const sites = Object.fromEntries(border.readings().map((reading) => [reading.aid, liveView(reading)]));
    return encodeAnswer({ sites, applicants: border.applicants() } satisfies Live);
  };

  /** Handles `site.card` on the leader: returns the mesh's federation identity, creating it if there is none. */
  readonly onCard = async (): Promise<Uint8Array> => {
    if (!this.#port.leads()) throw new Fault(ERROR_CODE.noQuorum, 'this node does not lead');
    if (!(await this.#keeper.seats.areSeated())) await this.#keeper.seats.seat();
    const site = this.#sites.seats?.site;
    if (site === undefined)
      throw new Fault(ERROR_CODE.federationNotSigned, 'the voters did not agree on the federation signing keys');
    return site;
  };

  /**
   * Handles `site.ask` on the gateway: commits a member's request to another mesh to the log, and returns the request's
   * id.
   */
  readonly onAsk = async (body: Uint8Array, from: string): Promise<Uint8Array> => {
    const fields = readFields(body);
    const to = fields.bytes('t', 32);
    const job = fields.text('j', 32);
    const args = fields.blob('b', FEDERATION_LIMITS.messageBodyBytesMax);
    const by = parseAid(from);
    const way = this.#keeper.border?.wayTo(to);
    if (!fields.sound || by === undefined || way === undefined)
      throw new Fault(ERROR_CODE.unknownFederatedMesh, 'the gateway has no route to that mesh');
    // Refuse here, because the log would reject the entry but still store it.
    const next = this.#sites.known.get(aidText(way[1] ?? to));
    if (next !== undefined && next.waiting.length >= FEDERATION_LIMITS.messagesWaitingMax)
      throw new Fault(
        ERROR_CODE.federatedJobFailed,
        `${next.waiting.length} messages are already queued for ${next.name}`,
        {
          effect: 'Nothing was sent.',
          changedNothing: true,
        },
      );
    const id = this.#port.entropy(SITE_MESSAGE_ID_BYTES);
    await this.#port.enter({ kind: 'site-ask', letter: { way, id, content: { kind: 'ask', job, body: args } }, by });
    return id;
  };

  /**
   * Handles `site.task` on the gateway: forwards a member's task call to a neighbouring mesh, and returns the result.
   */
  readonly onCall = async (request: Uint8Array): Promise<Uint8Array> => {
    const fields = readFields(request);
    const site = fields.text('t', 64);
    const body = fields.blob('b', BORDER_LIMITS.callBytesMax);
    const result = fields.sound ? await this.#keeper.call(site, new Uint8Array(body)) : 'unreachable';
    return encodeFields(typeof result === 'string' ? { f: result } : { f: 'none', b: result });
  };

  async call(site: string, body: Uint8Array): Promise<CallResult> {
    try {
      const fields = readFields(await this.#atGateway('site.task', encodeFields({ t: site, b: body }), this.onCall));
      const failure = fields.text('f', 32);
      return CALL_FAILURES.find((known) => known === failure) ?? fields.blob('b', BORDER_LIMITS.callBytesMax);
    } catch (error) {
      if (isFault(error)) return 'unreachable';
      throw error;
    }
  }

  serve(handler: SiteCallHandler): void {
    this.#keeper.calls.handler = handler;
  }

  sites(): readonly SiteView[] {
    return [...this.#sites.known.values()].map((site) => siteView(site, null));
  }

  hasAcceptedOutsider(): boolean {
    return this.#keeper.hasAcceptedOutsider;
  }

  async #atGateway(
    verb: string,
    body: Uint8Array,
    own: (body: Uint8Array, from: string) => Promise<Uint8Array> | Uint8Array,
  ): Promise<Uint8Array> {
    const gateway = this.#port.nodes().find(({ leader }) => leader);
    if (gateway === undefined)
      throw new Fault(ERROR_CODE.noQuorum, 'the mesh has no leader at the moment, so it has no federation gateway');
    return gateway.self ? own(body, gateway.aid) : (await this.#port.call(gateway.aid, verb, body, ASK_MS)).slice();
  }

  async view(): Promise<FederationView> {
    const { seats, known, asked } = this.#sites;
    const live = await this.#live().catch((): Live => ({ sites: {}, applicants: [] }));
    return {
      self:
        seats === null
          ? null
          : { aid: aidText(seats.site), fingerprint: fingerprintOf(seats.site), seats: seats.keys.length },
      gateway: this.#port.nodes().find(({ leader }) => leader)?.name ?? null,
      sites: [...known.values()].map((site) => siteView(site, live.sites[site.text] ?? null)),
      applicants: live.applicants,
      asked: [...asked.values()].map((request) => this.#askedView(request)).toReversed(),
    };
  }

  async #live(): Promise<Live> {
    const answer = readAnswer(await this.#atGateway('site.view?', new Uint8Array(0), this.onView));
    return answer?.value as Live;
  }

  async card(doors: readonly string[]): Promise<string> {
    const name = this.#port.mesh()?.name;
    if (name === undefined) throw new Fault(ERROR_CODE.notInMesh, 'this node belongs to no mesh');
    const aid = await this.#atGateway('site.card', new Uint8Array(0), this.onCard);
    return cardText(this.#port.crypto, { aid, name, doors });
  }

  async read(typed: string): Promise<SiteCard> {
    const card = readCard(this.#port.crypto, typed);
    if (card !== undefined) return card;
    const fingerprint = parseFingerprint(typed);
    if (fingerprint === undefined)
      throw new Fault(ERROR_CODE.invalidFederationCard, `"${typed.slice(0, 24)}…" is neither a card nor a fingerprint`);
    const { applicants } = await this.#live();
    const applicant = applicants.find((known) => known.fingerprint === fingerprint);
    const aid = applicant === undefined ? undefined : parseAid(applicant.aid);
    if (applicant === undefined || aid === undefined)
      throw new Fault(
        ERROR_CODE.unknownFederatedMesh,
        `no mesh with the fingerprint ${fingerprint} has asked to federate`,
      );
    return { aid, name: applicant.name, doors: [] };
  }

  async add(site: SiteOrder): Promise<Ordered<null>> {
    return this.#order({ kind: 'federate', site });
  }

  async remove(name: string): Promise<Ordered<null>> {
    return this.#order({ kind: 'unfederate', site: this.#known(name) });
  }

  #known(name: string): Site {
    const site = findSite(this.#sites, name);
    if (site === undefined) throw new Fault(ERROR_CODE.unknownFederatedMesh, `no mesh is called "${name}" here`);
    return site;
  }

  async ask(to: string, job: string, body: Uint8Array): Promise<string> {
    const target = findSite(this.#sites, to)?.aid ?? (await this.#behind(to));
    return hex(await this.#atGateway('site.ask', encodeFields({ t: target, j: job, b: body }), this.onAsk));
  }

  async #behind(name: string): Promise<Aid> {
    const { sites } = await this.#live();
    const found = Object.values(sites).flatMap(({ behind }) =>
      behind.filter((site) => site.name.toLowerCase() === name.toLowerCase()),
    );
    const aid = parseAid(found[0]?.aid ?? '');
    if (aid === undefined)
      throw new Fault(ERROR_CODE.unknownFederatedMesh, `no mesh is called "${name}" here or in the federated meshes`);
    return aid;
  }

  asked(id: string): AskedView {
    const wanted = id.toLowerCase();
    const found =
      wanted.length < REQUEST_TEXT_MIN
        ? []
        : [...this.#sites.asked.values()].filter((request) => request.id.startsWith(wanted));
    const [request] = found;
    if (request === undefined || found.length > 1)
      throw new Fault(ERROR_CODE.unknownApprovalRequest, `no request, or more than one, begins with "${id}"`);
    return this.#askedView(request);
  }

  #askedView({ id, way, job, by, at, answer }: Asked): AskedView {
    const target = aidText(way.at(-1) ?? new Uint8Array(32));
    const who = aidText(by);
    const name = this.#sites.known.get(target)?.name;
    const content = answer?.content;
    return {
      id,
      to: { aid: target, name: name ?? fingerprintOf(way.at(-1) ?? new Uint8Array(32)) },
      job,
      by: this.#port.nodes().find(({ aid }) => aid === who)?.name ?? who,
      at,
      state: content?.kind ?? 'waiting',
      why: content?.kind === 'refused' ? content.why : null,
      answeredAt: answer?.at ?? null,
      result: content?.kind === 'done' ? content.body : null,
    };
  }

  offer(job: string, run: SiteJob): void {
    this.#keeper.jobs.set(job, run);
  }
}

function siteView({ text, aid, name, doors, exports, waiting }: Site, live: SiteLive | null): SiteView {
  return { aid: text, fingerprint: fingerprintOf(aid), name, doors, exports, waiting: waiting.length, live };
}

function liveView({ up, why, sinceMs, rttMs, score, level, news }: SiteReading): SiteLive {
  const [self, ...behind] = news;
  return {
    up,
    why,
    sinceMs,
    rttMs,
    score,
    level,
    capability: self?.summary ?? null,
    behind: behind.map(({ way, name, summary }) => ({
      aid: aidText(way.at(-1) ?? new Uint8Array(32)),
      name,
      hops: way.length,
      capability: summary,
    })),
  };
}
