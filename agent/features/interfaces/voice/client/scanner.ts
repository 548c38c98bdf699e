/** Single-switch scanning: menu items are offered one after another, and a press selects the current one. */
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { type MenuItem, menuFor } from '../dialogue/menu.ts';
import { DEBOUNCE_MS, watchButton } from './button.ts';
import { Session, type Surroundings } from './session.ts';
import { Speaker } from './speaker.ts';

/** The number of passes through a menu without a press, after which scanning pauses until the next press. */
const ROUNDS_MAX = 3;
const POLL_MS = 2_000;

export class Scanner {
  readonly #invocation: Invocation;
  readonly #context: VerbContext;
  readonly #session: Session;
  readonly #speaker: Speaker;
  readonly #stop = new AbortController();
  readonly #signal: AbortSignal;
  #press = Promise.withResolvers<true>();
  #isAudible: boolean;
  #failure: unknown;

  constructor(invocation: Invocation, context: VerbContext, surroundings: Surroundings) {
    this.#invocation = invocation;
    this.#context = context;
    this.#signal = AbortSignal.any([context.signal, this.#stop.signal]);
    this.#isAudible = !invocation.flag('silent');
    this.#speaker = new Speaker(invocation.text('speaker') ?? 'default', {
      onError: (error) => {
        if (this.#isAudible)
          context.output.note(
            printable(`Continuing with captions only: ${error instanceof Error ? error.message : error}`),
          );
        this.#isAudible = false;
      },
    });
    this.#session = new Session(invocation, context, surroundings, {
      usesSwitch: true,
      working: () => context.output.line('(working)'),
      say: (reply) => (this.#isAudible ? this.#speaker.speak(this.#session.audioOf(reply)) : undefined),
    });
  }

  async run(): Promise<void> {
    const releaseButton = watchButton(this.#invocation.text('button'), {
      onPress: () => this.#press.resolve(true),
      onEnd: () => this.#stop.abort(),
      onError: (error) => {
        this.#failure = error;
        this.#stop.abort();
      },
    });
    try {
      while (!this.#signal.aborted) await this.#turn();
    } finally {
      releaseButton();
      this.#speaker.stop();
    }
    if (this.#failure !== undefined) throw this.#failure;
  }

  async #turn(): Promise<void> {
    const session = this.#session;
    // A press skips the rest of an answer.
    await this.#pressedDuring(this.#speaker.untilSilent());
    const hasQuestion = session.state.pending !== null;
    if (!hasQuestion) await this.#pause();
    const { settings, phrasebook, nodes } = session.surroundings;
    const exit: MenuItem = { label: session.messages.exit, open: () => [] };
    const back: MenuItem = { label: session.messages.back, open: () => [] };
    const top = menuFor(
      session.state,
      { settings, phrasebook, isGuest: this.#invocation.flag('guest'), usesSwitch: true },
      nodes,
    );
    // With a button there may be no keyboard to start the program again.
    const path = [hasQuestion || this.#invocation.text('button') !== undefined ? top : [...top, exit]];
    for (;;) {
      const item = await this.#scan(path.at(-1) ?? [], hasQuestion ? settings.timeLimitMs : 0);
      if (this.#signal.aborted) return;
      if (item === undefined) return session.dispatch({ type: 'timeout' });
      this.#context.output.line(printable(`chosen: ${item.label}`));
      if (item === exit) return this.#stop.abort();
      if (item === back) path.pop();
      else if ('open' in item) path.push([...item.open(), back]);
      else return session.dispatch(item.event);
    }
  }

  /** Leaves the last answer on the screen and announces alerts, until a press. */
  async #pause(): Promise<void> {
    if (this.#signal.aborted) return;
    this.#press = Promise.withResolvers();
    const pressed = this.#press.promise;
    this.#context.output.document('voice-state', { state: 'paused', item: null });
    this.#context.output.line(`(${this.#session.messages.pressToStart})`);
    while (!this.#signal.aborted && !(await Promise.race([pressed, this.#wait(POLL_MS)])))
      await this.#session.announceNews(() =>
        Promise.race([pressed, this.#speaker.untilSilent()]).then(() => undefined),
      );
    this.#speaker.stop();
    await this.#session.refresh();
  }

  async #scan(items: readonly MenuItem[], atLeastMs: number): Promise<MenuItem | undefined> {
    const { output } = this.#context;
    const { scanMs } = this.#session.surroundings.settings;
    const startedAt = systemClock.mono();
    for (let round = 0; round < ROUNDS_MAX || systemClock.mono() - startedAt < atLeastMs; round++)
      for (const [index, item] of items.entries()) {
        if (this.#signal.aborted) return undefined;
        output.document('voice-state', { state: 'offering', item: item.label });
        const caption = printable(`> ${item.label}`);
        if (output.interactive) output.raw(`${caption.slice(0, output.columns - 12)}  (${index + 1}/${items.length})`);
        else output.line(caption);
        if (this.#isAudible) this.#speaker.speak(this.#session.audioOf({ kind: 'answer', parts: [item.label] }));
        const isPressed = await this.#pressedDuring(
          Promise.all([this.#speaker.untilSilent(), this.#wait(scanMs + (round + index === 0 ? DEBOUNCE_MS : 0))]),
        );
        if (output.interactive) output.raw('\r\u001b[K');
        if (isPressed) return item;
      }
    return undefined;
  }

  async #pressedDuring(period: Promise<unknown>): Promise<boolean> {
    this.#press = Promise.withResolvers();
    const isPressed = await Promise.race([this.#press.promise, period.then(() => false)]);
    this.#speaker.stop();
    return isPressed;
  }

  #wait(ms: number): Promise<false> {
    return systemClock
      .sleep(ms, { signal: this.#signal })
      .then(() => false as const)
      .catch(() => false as const);
  }
}
