/**
 * Transfers messages between two meshes' logs, exactly once. The receiver acknowledges a message when it is in its log, and the sender then removes it from its
 * own.
 */
import { hex } from '#core/bytes/bytes.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import { decodeFederationMessage, type FederationMessage, placeOf } from '#mesh/federation/message.ts';
import { FEDERATION_LIMITS } from '#mesh/federation/limits.ts';
import type { BorderCore } from './core.ts';
import { BORDER_LIMITS as LIMITS } from './limits.ts';
import type { SiteConnection } from './site-connection.ts';
import { decodeMark, encodeMail, encodeMark, readMail } from './messages.ts';
import type { Neighbour } from './neighbour.ts';

export class MessageTransfer {
  readonly #core: BorderCore;

  constructor(core: BorderCore) {
    this.#core = core;
  }

  onMail(line: SiteConnection, neighbour: Neighbour, id: number, body: Uint8Array): void {
    const mail = readMail(body);
    const { own } = this.#core;
    if (mail === undefined || own === null) return this.#core.misbehaved(line, 'its letters do not decode');
    const { site } = neighbour;
    neighbour.theirs = mail.got;
    let unasked = 0;
    for (const bytes of mail.letters) {
      const letter = decodeFederationMessage(bytes);
      if (letter === undefined || placeOf(letter, site.aid, own) === undefined)
        return this.#core.misbehaved(line, 'a letter of it does not lead here from there');
      if (!this.#isAwaited(letter)) unasked += 1;
    }
    const last = mail.first.number + mail.letters.length - 1;
    const isKnown = mail.first.epoch === site.got.epoch && last <= site.got.number;
    if (mail.letters.length === 0 || isKnown) line.answer(id, encodeMark(site.got));
    else if (this.#isFull(neighbour) || !neighbour.room.take(unasked, this.#core.now.mono)) line.refuse(id, 'busy');
    else {
      neighbour.owed = { call: id, epoch: mail.first.epoch, number: last };
      const { epoch, number } = mail.got;
      this.#core.out.enter.push({
        kind: 'site-mail',
        from: site.aid,
        first: mail.first,
        letters: mail.letters,
        read: { epoch, number },
      });
    }
    this.work(neighbour);
  }

  /** Whether the message answers a pending request of this mesh. */
  #isAwaited({ id, content }: FederationMessage): boolean {
    return content.kind !== 'ask' && this.#core.home?.sites.asked.get(hex(id))?.answer === null;
  }

  /** Whether to refuse more from a site, because it does not collect its responses or has too many requests pending. */
  #isFull({ site }: Neighbour): boolean {
    let inboundRequests = 0;
    for (const { from } of this.#core.home?.sites.inboundRequests.values() ?? [])
      if (from === site.text) inboundRequests += 1;
    return inboundRequests + site.waiting.length >= FEDERATION_LIMITS.messagesWaitingMax;
  }

  /** Handles the peer's read position in response to sent messages. */
  onRead(line: SiteConnection, neighbour: Neighbour, body: Uint8Array): void {
    const theirs = decodeMark(body);
    if (theirs === undefined) return this.#core.misbehaved(line, 'its answer to letters does not decode');
    neighbour.mailUntil = NEVER;
    neighbour.theirs = theirs;
    this.work(neighbour);
  }

  /** Handles a `busy` response from the other mesh: the messages stay queued, and are resent after a short delay. */
  onBusy(neighbour: Neighbour): void {
    neighbour.mailUntil = this.#core.soon(LIMITS.redialMsMin);
  }

  /** Acknowledges the messages that are committed, and sends those that are queued. */
  work(neighbour: Neighbour): void {
    const { line, site, owed } = neighbour;
    if (line === null) return;
    if (owed !== null && site.got.epoch === owed.epoch && site.got.number >= owed.number) {
      line.answer(owed.call, encodeMark(site.got));
      neighbour.owed = null;
    }
    if (neighbour.hasReadMore) neighbour.readAt = Math.min(neighbour.readAt, this.#core.now.mono + LIMITS.readMsMax);
    if (neighbour.mailUntil === NEVER) this.#write(neighbour, line);
  }

  #write(neighbour: Neighbour, line: SiteConnection): void {
    const decision = neighbour.mail(this.#core.crypto);
    if (decision.kind === 'send') {
      neighbour.mailUntil = this.#core.now.mono + LIMITS.mailMsMax;
      line.call('site.mail', encodeMail(decision.mail));
    } else if (decision.kind === 'restart') this.#writeRead(neighbour);
    else if (decision.kind === 'differs' && !neighbour.differs) {
      neighbour.differs = true;
      const words = `the message history with ${neighbour.site.name} has diverged; nothing is sent until both meshes remove and add each other again`;
      this.#core.event('SITE_DIFFERS', 'warning', words, neighbour);
    }
  }

  /** Commits the peer's read position, when no incoming messages have carried it. */
  #writeRead(neighbour: Neighbour): void {
    const { site, theirs } = neighbour;
    neighbour.readAt = NEVER;
    if (theirs === null) return;
    const { epoch, number } = theirs;
    const next = { epoch: site.got.epoch, number: site.got.number + 1 };
    this.#core.out.enter.push({ kind: 'site-mail', from: site.aid, first: next, letters: [], read: { epoch, number } });
  }

  /**
   * Runs the timers of one site: records its read position in the log, and resends unacknowledged messages, when each
   * is due.
   */
  tick(neighbour: Neighbour, mono: Millis): void {
    if (neighbour.line === null) return;
    if (mono >= neighbour.readAt) this.#writeRead(neighbour);
    if (mono < neighbour.mailUntil) return;
    neighbour.mailUntil = NEVER;
    this.work(neighbour);
  }
}
