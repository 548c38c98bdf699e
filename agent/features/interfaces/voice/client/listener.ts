/** The live loop: wake phrase, push-to-talk, interruptions, muting, time limits and alerts. */
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { record } from '../audio/alsa.ts';
import { Endpointer, type Utterance } from '../audio/endpointer.ts';
import { CONFIDENCE_LIMITS } from '../dialogue/machine.ts';
import { cleaned } from '../dialogue/phrasebook.ts';
import { watchButton } from './button.ts';
import { Session, type Surroundings } from './session.ts';
import { Speaker } from './speaker.ts';

const TICK_MS = 100;
const POLL_MS = 2_000;
/**
 * The interval between reloads of the mesh's names and the settings. It is long because listing the names queries every
 * feature.
 */
const REFRESH_MS = 6_000;
/** The silence that ends an interruption. It is short because interruptions are single words. */
const INTERRUPTION_PAUSE_MS = 400;
/** The most overheard utterances that may be queued. Speech after a key press or the wake phrase is always queued. */
const BACKLOG_MAX = 2;
/**
 * The number of utterances in a row that may be not understood before the wake phrase is needed again. They may come
 * from a television.
 */
const MISSES_MAX = 3;

export class Listener {
  readonly #invocation: Invocation;
  readonly #context: VerbContext;
  readonly #session: Session;
  readonly #speaker: Speaker;
  readonly #ended = Promise.withResolvers<undefined>();
  readonly #endpointer = new Endpointer();
  #microphone: AbortController | undefined;
  #work: Promise<void> = Promise.resolve();
  #backlog = 0;
  /** Whether the next utterance is meant for the mesh, because it follows the wake phrase or a key press. */
  #isAwake = false;
  #misses = 0;
  #isInterrupting = false;
  #isPolling = false;
  #wasUnavailable = false;
  /** The monotonic time of the last prompt or reply, from which the user's time limits count. */
  #promptedAt = -Infinity;
  #polledAt = systemClock.mono();
  #refreshedAt = systemClock.mono();

  constructor(invocation: Invocation, context: VerbContext, surroundings: Surroundings) {
    this.#invocation = invocation;
    this.#context = context;
    this.#speaker = new Speaker(invocation.text('speaker') ?? 'default', {
      onSpeech: (state) => {
        if (state === 'speaking') this.#endpointer.finish();
        this.#show(state);
      },
      onError: this.#ended.reject,
    });
    this.#session = new Session(invocation, context, surroundings, {
      say: (reply) => {
        const { fault } = this.#session;
        if (reply.kind === 'error' && fault !== undefined)
          context.output.note(printable(`${fault.message}. ${fault.next}`));
        this.#misses = reply.kind === 'not-understood' ? this.#misses + 1 : 0;
        this.#isAwake = this.#misses > 0 && this.#misses < MISSES_MAX;
        this.#speaker.speak(this.#session.audioOf(reply));
      },
      working: () => {
        context.output.line('(working)');
        this.#speaker.beep('working');
      },
      mute: () => this.#closeMicrophone(),
    });
  }

  async run(): Promise<void> {
    const { signal } = this.#context;
    signal.addEventListener('abort', () => this.#ended.resolve(undefined));
    const releaseButton = watchButton(this.#invocation.text('button'), {
      onPress: () => this.#onPress(),
      onError: this.#ended.reject,
    });
    const timer = systemClock.every(TICK_MS, () => this.#onTick());
    try {
      if (!this.#invocation.flag('pushToTalk')) this.#openMicrophone();
      // The greeting also measures the echo.
      this.#session.announce({ kind: 'answer', parts: [this.#session.messages.ready] });
      if (!signal.aborted) await this.#ended.promise;
    } finally {
      clearInterval(timer);
      releaseButton();
      this.#microphone?.abort();
      this.#speaker.stop();
    }
  }

  #openMicrophone(): void {
    if (this.#microphone !== undefined) return;
    this.#microphone = new AbortController();
    record(
      this.#invocation.text('microphone') ?? 'default',
      (frame) => this.#onFrame(frame),
      this.#microphone.signal,
    ).catch(this.#ended.reject);
    this.#show('microphone-on');
  }

  #closeMicrophone(): void {
    this.#microphone?.abort();
    this.#microphone = undefined;
    this.#endpointer.finish();
    this.#isAwake = false;
    this.#show('microphone-off');
  }

  #onPress(): void {
    const utterance = this.#endpointer.finish();
    if (utterance !== undefined && this.#isAddressed && !this.#isInterrupting) return this.#onUtterance(utterance);
    this.#isInterrupting = false;
    this.#speaker.stop();
    this.#openMicrophone();
    this.#wake();
  }

  #wake(): void {
    this.#misses = 0;
    this.#isAwake = true;
    this.#promptedAt = systemClock.mono();
    this.#speaker.beep('listening');
    this.#show('listening');
  }

  get #isAddressed(): boolean {
    return this.#isAwake || this.#session.state.pending !== null;
  }

  #onFrame(frame: Int16Array): void {
    const pauseMs = this.#isInterrupting ? INTERRUPTION_PAUSE_MS : this.#session.surroundings.settings.pauseMs;
    const utterance = this.#endpointer.push(frame, pauseMs, this.#speaker.echo.threshold(frame));
    if (this.#endpointer.isInUtterance && this.#speaker.isSpeaking) {
      this.#isInterrupting = true;
      this.#speaker.stop();
    } else if (this.#isInterrupting && !this.#endpointer.isInUtterance) {
      this.#isInterrupting = false;
      this.#enqueue(() => this.#onInterruption(utterance));
    } else if (utterance !== undefined && (this.#isAwake || this.#backlog < BACKLOG_MAX)) this.#onUtterance(utterance);
    else if (utterance !== undefined) this.#context.output.note(this.#session.messages.busy);
  }

  #onUtterance(utterance: Utterance): void {
    const wasAddressed = this.#isAddressed;
    const question = this.#session.state.pending;
    this.#isAwake = false;
    this.#enqueue(async () => {
      const { pending } = this.#session.state;
      // Speech from before a challenge was spoken is no answer to it.
      if (pending?.kind === 'challenge' && question?.kind !== 'challenge') return;
      if (!wasAddressed && !this.#isAddressed) return this.#onOverheard(utterance);
      this.#isAwake = false;
      await this.#session.hear(utterance);
      if (this.#misses >= MISSES_MAX) await this.#session.dispatch({ type: 'timeout' });
      this.#promptedAt = systemClock.mono();
    });
  }

  /**
   * Handles speech that may be meant for someone else. It leaves no trace unless it begins with the wake phrase, or is
   * "more" or "repeat" soon after a reply.
   */
  async #onOverheard(utterance: Utterance): Promise<void> {
    if (utterance.kind === 'too-long') return;
    const { phrasebook, settings } = this.#session.surroundings;
    const { pages, last } = this.#session.state;
    const isRecent = systemClock.mono() - this.#promptedAt < settings.timeLimitMs;
    // Any short sound can pass for one of these words, so they count only if there is something to say.
    const followUps = (['more', 'repeat'] as const).filter(
      (command) => isRecent && (command === 'more' ? pages.length > 0 : last !== null),
    );
    const heard = await this.#session.recognize(
      utterance.samples,
      phrasebook.wakeGrammar(followUps),
      this.#wasUnavailable,
    );
    this.#wasUnavailable = heard === undefined;
    if (heard === undefined) return;
    const { wake } = CONFIDENCE_LIMITS[settings.strictness];
    const text = phrasebook.afterWakePhrase(heard.text);
    if (text === undefined) {
      const command = phrasebook.requestsIn(heard.text)[0]?.command;
      if (heard.confidence >= wake && followUps.some((one) => one === command)) await this.#session.accept(heard);
    } else if (heard.prefixConfidence >= wake)
      await (text === '' ? this.#wake() : this.#session.accept({ ...heard, text }));
  }

  /**
   * Handles speech that interrupted a reply, and resumes the reply unless it was a control word or a choice. Challenge
   * words cannot interrupt, so the loudspeaker's own sound never confirms a change.
   */
  async #onInterruption(utterance: Utterance | undefined): Promise<void> {
    const { phrasebook, settings } = this.#session.surroundings;
    const { pending, pages } = this.#session.state;
    const grammar = phrasebook.interruptionGrammar(pending?.kind === 'choice', pages.length > 0);
    const heard =
      utterance?.kind === 'speech' ? await this.#session.recognize(utterance.samples, grammar, true) : undefined;
    // An engine without a grammar can return anything.
    if (
      heard !== undefined &&
      heard.confidence >= CONFIDENCE_LIMITS[settings.strictness].unclear &&
      grammar.templates.includes(cleaned(heard.text))
    )
      return this.#session.accept(heard);
    this.#speaker.echo.falseAlarm();
    this.#speaker.resume();
  }

  #onTick(): void {
    const now = systemClock.mono();
    if (this.#speaker.isBusy) this.#promptedAt = now;
    if (this.#speaker.isBusy || this.#backlog > 0) return;
    if (this.#isAddressed) {
      if (this.#endpointer.isInUtterance || now - this.#promptedAt < this.#session.surroundings.settings.timeLimitMs)
        return;
      this.#isAwake = false;
      return this.#enqueue(() => this.#session.dispatch({ type: 'timeout' }));
    }
    if (this.#invocation.flag('pushToTalk') && this.#microphone !== undefined) this.#closeMicrophone();
    if (this.#isPolling || now - this.#polledAt < POLL_MS) return;
    this.#isPolling = true;
    const isStale = now - this.#refreshedAt >= REFRESH_MS;
    if (isStale) this.#refreshedAt = now;
    (isStale ? this.#session.refresh() : Promise.resolve())
      .then(() =>
        this.#session.announceNews(
          () => this.#speaker.untilSilent(),
          () => this.#isAwake || this.#backlog > 0,
        ),
      )
      .catch(this.#ended.reject)
      .finally(() => {
        this.#isPolling = false;
        this.#polledAt = systemClock.mono();
      });
  }

  #enqueue(task: () => Promise<void>): void {
    this.#backlog += 1;
    this.#work = this.#work
      .then(task)
      .catch(this.#ended.reject)
      .finally(() => {
        this.#backlog -= 1;
      });
  }

  #show(state: 'microphone-on' | 'microphone-off' | 'listening' | 'speaking' | 'silent'): void {
    this.#context.output.document('voice-state', { state, item: null });
    if (state !== 'speaking' && state !== 'silent') this.#context.output.line(`(${state.replace('-', ' ')})`);
  }
}
