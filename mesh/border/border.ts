/**
 * The federation state machine on the gateway: its connections ("lines") to other meshes. `step(input, now)` returns effects. Messages are stored in the log
 * (mesh/federation), so the state here may be lost with the gateway and rebuilt by the next.
 *
 * Invariants: an unknown peer learns nothing about this mesh; a message is acknowledged only once it is in the log; there is one connection per site.
 */
import { type Instant, type Millis, NEVER } from '#core/time/time.ts';
import type { Aid, AidText } from '#mesh/hcth/identity-text.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { type Address, parseAddress } from '#mesh/membership/address-policy.ts';
import { ConnectionGate } from '#mesh/session/connection-gate.ts';
import type { Ending, SessionHandle } from '#mesh/session/host.ts';
import { LEVEL_RATES } from '#mesh/session/limits.ts';
import { Session } from '#mesh/session/session.ts';
import { scoreNumber } from '#mesh/trust/score.ts';
import type { SessionMessage } from '#mesh/wire/message.ts';
import { BorderHost, FIRST_RATE, type ConnectionHandlers } from './border-host.ts';
import { BorderCore, type BorderOptions } from './core.ts';
import { BORDER_LIMITS as LIMITS } from './limits.ts';
import { SiteConnection } from './site-connection.ts';
import { Authenticator } from './authenticator.ts';
import { Neighbour } from './neighbour.ts';
import { MessageTransfer } from './message-transfer.ts';
import type { Applicant, BorderEffects, BorderInput, Home, SiteReading } from './step.ts';
import { TaskCalls } from './task-calls.ts';
import { Announcer } from './announcer.ts';

/** Two connections that open within this time count as a simultaneous dial. */
const SIMULTANEOUS_MS: Millis = 5_000;

export class Border implements ConnectionHandlers {
  readonly #core: BorderCore;
  readonly #host: BorderHost;
  readonly #gate: ConnectionGate;
  readonly #authenticator: Authenticator;
  readonly #transfer: MessageTransfer;
  readonly #announcer: Announcer;
  readonly #taskCalls: TaskCalls;
  readonly #dials = new Map<number, AidText>();
  #nextDial = -1;

  constructor(options: BorderOptions, now: Instant) {
    this.#core = new BorderCore(options, now);
    this.#host = new BorderHost(options.crypto, options.entropy, this);
    this.#gate = new ConnectionGate(options.handshakesPerSecond, now.mono);
    this.#authenticator = new Authenticator(this.#core, this.#host.self.aid, (line, neighbour) =>
      this.#up(line, neighbour),
    );
    this.#transfer = new MessageTransfer(this.#core);
    this.#taskCalls = new TaskCalls(this.#core);
    this.#announcer = new Announcer(this.#core);
  }

  /** Handles one input and returns its effects, which the caller must perform in the order of their fields. */
  step(input: BorderInput, now: Instant): BorderEffects {
    this.#core.begin(now);
    this.#host.now = now.wall;
    this.#take(input);
    for (const { session } of [...this.#core.lines.values()]) this.#collect(session);
    return this.#core.out;
  }

  #take(input: BorderInput): void {
    const { lines, now } = this.#core;
    switch (input.kind) {
      case 'accepted':
        return this.#onAccepted(input.connection, input.remote);
      case 'connected':
        return this.#open(input.connection, input.remote, this.#dials.get(input.connection) ?? null);
      case 'dial-failed':
        return this.#onDialFailed(input.connection, input.why);
      case 'received':
        return lines.get(input.connection)?.session.receive(input.bytes, now.mono);
      case 'backlog':
        return lines.get(input.connection)?.session.backlog(input.bytes);
      case 'closed':
        return lines.get(input.connection)?.session.disconnected(input.why);
      case 'home':
        return this.#onHome(input.home);
      case 'stood':
        return this.#authenticator.onStood(input.connection, input.words);
      case 'call':
        return this.#taskCalls.send(input.site, input.ticket, input.body);
      case 'respond':
        return this.#taskCalls.respond(input.connection, input.id, input.body);
      case 'tick':
        return this.#onTick();
    }
  }

  /** Returns the connection state and trust of every federated mesh. */
  readings(): readonly SiteReading[] {
    return [...this.#core.neighbours.values()].map(({ site, line, why, since, trust, news }) => ({
      aid: site.text,
      up: line !== null,
      why: line === null ? why : null,
      sinceMs: this.#core.now.mono - since,
      rttMs: line?.rttMs ?? null,
      score: scoreNumber(trust.score),
      level: trust.level,
      news,
    }));
  }

  /** Returns the meshes that have asked to federate but have not been added, newest first. */
  applicants(): readonly Applicant[] {
    return [...this.#authenticator.applicants.values()].toReversed();
  }

  /**
   * Returns the shortest known route to another mesh, as a list of sites that starts with this site. Undefined if no
   * route is known.
   */
  wayTo(target: Aid): readonly Aid[] | undefined {
    return this.#announcer.wayTo(target);
  }

  #onAccepted(id: number, remote: Address): void {
    const { home, lines, now, out } = this.#core;
    const source = remote.host;
    const isFull = home === null || lines.size >= LIMITS.linesMax;
    if (isFull || this.#gate.arrive({ source, machine: source, known: false }, now.mono) !== undefined)
      out.close.push({ connection: id });
    else this.#open(id, remote, null);
  }

  #open(id: number, remote: Address, wanted: AidText | null): void {
    const { lines, now, entropy } = this.#core;
    const options = {
      id,
      initiator: this.#dials.delete(id),
      remote,
      mode: 2,
      tokenId: null,
      psk: null,
      rates: LEVEL_RATES,
    } as const;
    lines.set(id, new SiteConnection(new Session(this.#host, options, now.mono), wanted, entropy(32), now.mono));
  }

  #onDialFailed(id: number, why: string): void {
    const neighbour = this.#core.neighbours.get(this.#dials.get(id) ?? '');
    this.#dials.delete(id);
    neighbour?.failed(`no answer (${why})`, (ms) => this.#core.soon(ms));
  }

  #dial(neighbour: Neighbour): void {
    const { doors, text } = neighbour.site;
    const address = parseAddress(doors[neighbour.failures % Math.max(1, doors.length)] ?? '', 0);
    if (address === undefined) {
      neighbour.dialAt = NEVER;
      neighbour.why = 'its address is unknown, so it must connect to this mesh';
      return;
    }
    const connection = this.#nextDial;
    this.#nextDial -= 1;
    neighbour.dialling = connection;
    this.#dials.set(connection, text);
    this.#core.out.dial.push({ connection, address });
  }

  #dialDue(): void {
    if (this.#core.seats === null) return;
    for (const neighbour of this.#core.neighbours.values())
      if (neighbour.line === null && neighbour.dialling === null && this.#core.now.mono >= neighbour.dialAt)
        this.#dial(neighbour);
  }

  #collect(session: Session): void {
    session.flush(this.#core.now.mono);
    const { bytes, close } = session.takeOutput();
    for (const part of bytes) this.#core.out.send.push({ connection: session.id, bytes: part });
    if (close) this.#core.out.close.push({ connection: session.id });
    if (session.state === 'closed') this.#core.lines.delete(session.id);
  }

  maySpend(): boolean {
    return this.#gate.spend(false, this.#core.now.mono);
  }

  onOpen({ id, initiator, source }: SessionHandle): void {
    const line = this.#core.lines.get(id);
    // Apply the rate from this side's ACCEPT now, because the peer may send before its proof is read.
    line?.session.setLevel(FIRST_RATE, LIMITS.payloadBytesMax, this.#core.now.mono);
    if (!initiator) this.#gate.opened({ source, machine: source });
    else if (line !== undefined) this.#authenticator.begin(line);
  }

  onViolation({ id }: SessionHandle, why: string): void {
    const line = this.#core.lines.get(id);
    if (line !== undefined) this.#core.charge(line, why);
  }

  onEnded({ id, initiator, source }: SessionHandle, { why, code }: Ending): void {
    const line = this.#core.lines.get(id);
    if (line === undefined) return;
    this.#taskCalls.onEnded(line);
    if (!initiator && line.session.accepted === null) this.#gate.abandoned({ source, machine: source });
    else if (!initiator) this.#gate.closed();
    const neighbour = this.#core.siteOf(line);
    if (neighbour === undefined) return;
    const wasDialled = neighbour.dialling === id;
    if (wasDialled) neighbour.dialling = null;
    if (neighbour.line === line) this.#down(neighbour, code === 'RENEW' ? null : why);
    else if (wasDialled && neighbour.line === null)
      neighbour.failed(code === 'SHUTDOWN' ? neighbour.why : why, (ms) => this.#core.soon(ms));
  }

  #up(line: SiteConnection, neighbour: Neighbour): void {
    const former = neighbour.line;
    if (former !== null && this.#keeps(former, line, neighbour))
      return this.#core.turnAway(line.session, 'DUP_CONN', 'the other connection is kept');
    line.site = neighbour.site.text;
    neighbour.opened(line, this.#core.now.mono);
    if (former === null) this.#core.event('SITE_UP', 'notice', `${neighbour.site.name} is connected`, neighbour);
    else this.#core.turnAway(former.session, 'DUP_CONN', 'replaced by a newer connection');
    this.#core.rate(neighbour);
    this.#transfer.work(neighbour);
    this.#announcer.announce(neighbour);
  }

  /**
   * Whether to keep the existing connection to a site instead of a new one. Normally the new connection wins, because
   * its site has just been authenticated. After a simultaneous dial, the connection dialled by the site with the lower
   * id wins.
   */
  #keeps(former: SiteConnection, line: SiteConnection, { site }: Neighbour): boolean {
    const { own, now } = this.#core;
    const atOnce = former.session.initiator !== line.session.initiator && now.mono - former.openedAt < SIMULTANEOUS_MS;
    return atOnce && own !== null && former.session.initiator === aidText(own) < site.text;
  }

  /**
   * Records that the connection to a site has closed, and schedules the next dial. A null `why` means a planned
   * renewal, which redials at once.
   */
  #down(neighbour: Neighbour, why: string | null): void {
    neighbour.closed(
      why,
      this.#core.now.mono,
      why === null ? this.#core.now.mono : this.#core.soon(LIMITS.redialMsMin),
    );
    if (why !== null)
      this.#core.event('SITE_DOWN', 'notice', `the connection to ${neighbour.site.name} is down: ${why}`, neighbour);
    this.#announcer.announceAll();
  }

  onMessage({ id }: SessionHandle, message: SessionMessage): void {
    const line = this.#core.lines.get(id);
    if (line === undefined) return;
    const neighbour = line.site === null ? undefined : this.#core.neighbours.get(line.site);
    line.heardAt = this.#core.now.mono;
    neighbour?.meter.onFrames(1);
    switch (message.kind) {
      case 'req':
        return this.#onCall(line, neighbour, message.id, message.method, message.body);
      case 'res':
        return this.#onAnswer(line, neighbour, message.id, message.body);
      case 'err': {
        const method = line.answered(message.id);
        if (neighbour === undefined) this.#authenticator.onRefused(line, message.code);
        else if (method === 'site.mail') this.#transfer.onBusy(neighbour);
        else if (method === 'site.task') this.#taskCalls.onRefused(line, message.id, message.code);
        return;
      }
      case 'ping':
        return void line.session.send({ kind: 'pong', id: message.id, challenge: message.challenge });
      case 'pong':
        line.rttMs = this.#core.now.mono - line.pingedAt;
        return neighbour?.meter.onCheckpoint(true);
      case 'bye':
        return;
      default:
        return this.#core.misbehaved(line, `a border has no use for ${message.kind}`);
    }
  }

  #onCall(line: SiteConnection, neighbour: Neighbour | undefined, id: number, method: string, body: Uint8Array): void {
    if (method === 'site.meet') return this.#authenticator.onMeet(line, id, body);
    if (method === 'site.prove') return this.#authenticator.onProve(line, id, body);
    if (neighbour === undefined) return this.#core.misbehaved(line, `${method} before it has shown who it is`);
    if (method === 'site.mail') return this.#transfer.onMail(line, neighbour, id, body);
    if (method === 'site.news') return this.#announcer.onNews(line, neighbour, id, body);
    if (method === 'site.task') return this.#taskCalls.onCall(line, neighbour, id, body);
    line.refuse(id, 'not-here');
  }

  #onAnswer(line: SiteConnection, neighbour: Neighbour | undefined, id: number, body: Uint8Array): void {
    const method = line.answered(id);
    if (method === 'site.meet') this.#authenticator.onChallenge(line, body);
    else if (method === 'site.prove') this.#authenticator.onProof(line, body);
    else if (method === undefined || neighbour === undefined) this.#core.misbehaved(line, 'an answer to nothing');
    else if (method === 'site.mail') this.#transfer.onRead(line, neighbour, body);
    else if (method === 'site.task') this.#taskCalls.onResult(line, id, new Uint8Array(body));
  }

  #onHome(home: Home | null): void {
    const { neighbours, lines, now } = this.#core;
    this.#core.home = home;
    if (home === null) {
      for (const { session } of lines.values()) session.close('SHUTDOWN');
      neighbours.clear();
      this.#dials.clear();
      return this.#authenticator.applicants.clear();
    }
    for (const [text, site] of home.sites.known) {
      this.#authenticator.applicants.delete(text);
      const neighbour = neighbours.get(text);
      if (neighbour === undefined) neighbours.set(text, new Neighbour(site, home.profile, now.mono));
      else neighbour.follow(site, now.mono);
    }
    for (const [text, { line }] of [...neighbours]) {
      if (home.sites.known.has(text)) continue;
      neighbours.delete(text);
      line?.session.close('LEAVE');
    }
    for (const neighbour of neighbours.values()) this.#transfer.work(neighbour);
    this.#announcer.announceAll();
    this.#dialDue();
  }

  /** When the next `tick` is due. */
  get wakeAt(): Millis {
    let earliest = NEVER;
    for (const line of this.#core.lines.values()) earliest = Math.min(earliest, line.wakeAt);
    if (this.#core.seats === null) return earliest;
    for (const neighbour of this.#core.neighbours.values()) earliest = Math.min(earliest, neighbour.wakeAt);
    return earliest;
  }

  #onTick(): void {
    const { mono } = this.#core.now;
    for (const line of [...this.#core.lines.values()]) this.#tickLine(line, mono);
    for (const neighbour of this.#core.neighbours.values()) {
      const hasChanged = neighbour.advance(mono);
      if (hasChanged) this.#core.rate(neighbour);
      if (hasChanged || mono >= neighbour.trustAt) this.#core.writeTrust(neighbour);
      this.#transfer.tick(neighbour, mono);
      if (mono >= neighbour.newsAt) this.#announcer.announce(neighbour);
    }
    this.#dialDue();
  }

  #tickLine(line: SiteConnection, mono: Millis): void {
    const { session } = line;
    session.tick(mono);
    const due = line.due(mono);
    if (due === 'late') this.#core.turnAway(session, 'HS_TIMEOUT', 'it did not authenticate in time');
    else if (due === 'old') session.close('RENEW');
    else if (due === 'silent') {
      session.disconnected('the connection timed out');
      this.#core.out.close.push({ connection: session.id });
    } else if (due === 'ping') session.send({ kind: 'ping', id: 1, challenge: this.#core.entropy(16) });
  }
}
