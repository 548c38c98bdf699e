/** One user's dialogue with the mesh. Runs the state machine's effects; files, microphone and switch all go through it. */
import { randomInt } from 'node:crypto';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { type Fault, isFault, ignoreFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { isPending } from '#mesh/approvals/state.ts';
import { account } from '#mesh/driver/operator/user-folder.ts';
import type { Utterance } from '../audio/endpointer.ts';
import { concatenate } from '../audio/pcm.ts';
import { tone } from '../audio/tones.ts';
import type { Grammar } from '../common/grammar.ts';
import type { UserSettings } from '../common/settings.ts';
import { type CommandName, COMMANDS, WORDS } from '../dialogue/command-table.ts';
import { chooseTranscript, kindOfPlan, type SentenceKind } from '../dialogue/free-speech.ts';
import {
  CONFIDENCE_LIMITS,
  type Effect,
  type Event,
  INITIAL_STATE,
  requestLabel,
  type State,
  step,
} from '../dialogue/machine.ts';
import { MESSAGES, type Messages } from '../dialogue/messages.ts';
import { Phrasebook } from '../dialogue/phrasebook.ts';
import { captionOf, inEnglish, passagesOf, type Reply, speakable } from '../dialogue/reply.ts';
import { type Action, applyAction, progressOf } from './actions.ts';
import { resolve } from './resolve.ts';
import { type Heard, recognizeSpeech, synthesizeSpeech } from './speech-client.ts';

/**
 * The timeout of writes to the key-value store. It is short, so that a mesh without a quorum still replies promptly.
 */
const WRITE_MS_MAX = 2_000;
const WORKING_AFTER_MS = 1_500;
const CHALLENGE_WORDS = 2;

export interface Surroundings {
  readonly settings: UserSettings;
  readonly nodes: readonly string[];
  readonly phrasebook: Phrasebook;
}

export interface FrontEnd {
  readonly usesSwitch?: boolean;
  say(reply: Reply): void;
  mute?(): void;
  /** Called when the mesh is slow to respond, so that the user can be told to wait. */
  working?(): void;
}

export function userOf(invocation: Invocation): string {
  return (
    invocation.text('user') ??
    (invocation.flag('guest') ? 'guest' : (invocation.env['SUDO_USER'] ?? account()?.username ?? 'owner'))
  );
}

export async function loadSurroundings(
  client: AgentClient,
  user: string,
  signal: AbortSignal,
  unsaved: Partial<UserSettings> = {},
): Promise<Surroundings> {
  const [saved, status, sentences] = await Promise.all([
    client.call('voice.settings', { user }, { signal }),
    client.call('status', {}, { signal }),
    client.call('language.grammar', {}, { signal }),
  ]);
  const settings = { ...saved, ...unsaved };
  const members = [...status.nodes, status.self].toSorted(
    (a, b) => (a.joinedAt ?? Number.MAX_VALUE) - (b.joinedAt ?? Number.MAX_VALUE),
  );
  const nodes = [...new Set(members.map(({ name }) => name))];
  return { settings, nodes, phrasebook: new Phrasebook(settings, nodes, sentences) };
}

export class Session {
  state: State<Action> = INITIAL_STATE;
  surroundings: Surroundings;
  /** The latest failure that was reported to the user. */
  fault: Fault | undefined;
  readonly #invocation: Invocation;
  readonly #context: VerbContext;
  readonly #client: AgentClient;
  readonly #frontEnd: FrontEnd;
  readonly #followed = new Set<string>();
  #unsaved: Partial<UserSettings> = {};
  #heard: Heard | undefined;
  #plan: string | undefined;
  #hasWarnedOfSilence = false;

  constructor(invocation: Invocation, context: VerbContext, surroundings: Surroundings, frontEnd: FrontEnd) {
    this.#invocation = invocation;
    this.#context = context;
    this.#client = clientFor(invocation);
    this.surroundings = surroundings;
    this.#frontEnd = frontEnd;
  }

  get messages(): Messages {
    return MESSAGES[this.surroundings.settings.language];
  }

  /** Reloads the node names and the user's settings. While the agent is unreachable, the previous values stay. */
  async refresh(): Promise<void> {
    const loading = loadSurroundings(this.#client, userOf(this.#invocation), this.#context.signal, this.#unsaved);
    this.surroundings = (await loading.catch(ignoreFault)) ?? this.surroundings;
  }

  /** Recognises and handles an utterance that is meant for the mesh. */
  async hear(utterance: Utterance): Promise<void> {
    const { phrasebook } = this.surroundings;
    const kind = this.state.pending?.kind;
    if (utterance.kind === 'too-long') {
      if (kind === 'challenge') return this.dispatch({ type: 'heard', text: '', confidence: 0 });
      return this.announce({ kind: 'not-understood', parts: [this.messages.tooLong] });
    }
    const grammar =
      kind === 'challenge'
        ? phrasebook.challengeGrammar()
        : kind === 'choice'
          ? phrasebook.choiceGrammar()
          : phrasebook.directGrammar();
    const heard = await this.recognize(utterance.samples, grammar);
    if (heard !== undefined)
      await this.accept({ ...heard, text: phrasebook.afterWakePhrase(heard.text) || heard.text });
  }

  /** Transcribes speech. Returns undefined after a failure, which is reported to the user unless `isQuiet`. */
  async recognize(samples: Int16Array, grammar: Grammar, isQuiet = false): Promise<Heard | undefined> {
    try {
      return await recognizeSpeech(
        this.#client,
        samples,
        grammar,
        this.surroundings.settings.language,
        this.#context.signal,
      );
    } catch (error) {
      if (!isFault(error) || this.#context.signal.aborted) throw error;
      if (!isQuiet) this.#report(error, { kind: 'error', parts: [this.messages.unavailable] });
      return undefined;
    }
  }

  async accept(decoded: Heard): Promise<void> {
    const { phrasebook, settings } = this.surroundings;
    const kindOf = async (sentence: string): Promise<SentenceKind> => {
      const plan = await this.#client
        .call('language.plan', { sentence }, { signal: this.#context.signal })
        .catch(ignoreFault);
      return kindOfPlan(plan);
    };
    const { doubted, ...chosen } = await chooseTranscript(decoded, {
      phrasebook,
      settings,
      kindOf,
      doubted: this.state.doubted,
    });
    const heard = { ...decoded, ...chosen };
    this.state = { ...this.state, doubted };
    const isUnclear =
      heard.confidence < CONFIDENCE_LIMITS[settings.strictness].unclear ||
      (phrasebook.isDecoy(heard.text) && !phrasebook.isPersonalPhrase(heard.text));
    this.#heard = isUnclear ? { ...heard, text: '' } : heard;
    this.#context.output.line(printable(`heard:  ${this.#heard.text || '(unclear)'}`));
    await this.dispatch({ type: 'heard', text: heard.text, confidence: heard.confidence });
    // A turn without an answer, such as "stop".
    if (this.#heard !== undefined) this.#document(null);
  }

  async dispatch(event: Event<Action>): Promise<void> {
    const { settings, phrasebook } = this.surroundings;
    const context = {
      settings,
      phrasebook,
      isGuest: this.#invocation.flag('guest'),
      usesSwitch: this.#frontEnd.usesSwitch === true,
    };
    const { state, effects } = step(this.state, event, context);
    this.state = state;
    try {
      for (const effect of effects) await this.#run(effect);
    } catch (error) {
      if (!isFault(error) || this.#context.signal.aborted) throw error;
      this.#report(error, { kind: 'error', parts: [this.messages.failed, inEnglish(error.message)] });
    }
  }

  /** Captions and speaks a reply. */
  announce(reply: Reply): void {
    this.#context.output.line(printable(`answer: ${captionOf(reply, this.surroundings.settings.language)}`));
    this.#document(reply);
    this.#frontEnd.say(reply);
  }

  /** Announces an alert, or the end of a request that the user made. `untilSpoken` resolves when the speaker is silent again. */
  async announceNews(untilSpoken: () => Promise<void>, isAddressed = (): boolean => false): Promise<void> {
    const { signal } = this.#context;
    const isBusy = (): boolean => this.state.pending !== null || isAddressed();
    for (const request of this.#followed) {
      const view = await this.#client.call('request', { request }, { signal }).catch(ignoreFault);
      if (view === undefined || isPending(view) || isBusy()) continue;
      this.#followed.delete(request);
      this.announce({ kind: 'notice', parts: [inEnglish(view.what), ...progressOf(view, this.messages)] });
    }
    const claimed = await this.#client.call('voice.claim-alert', {}, { signal }).catch(ignoreFault);
    // The claim expires if the user has begun a request meanwhile.
    if (claimed == null || isBusy()) return;
    const { severity, summary } = claimed.alert;
    await this.dispatch({
      type: 'reply',
      reply: { kind: severity, parts: [this.messages.severity[severity], inEnglish(summary)] },
    });
    await untilSpoken();
    await this.#client.call('voice.finish-alert', { claim: claimed.claim }, { signal }).catch(ignoreFault);
  }

  /** Returns the audio of a reply: its tone, if any, and its speech. Without a synthesiser, returns only a tone. */
  async audioOf(reply: Reply): Promise<Int16Array> {
    const { settings, nodes } = this.surroundings;
    const { output, signal } = this.#context;
    const { kind } = reply;
    const tones =
      kind === 'error' || kind === 'notice' || kind === 'warning' || kind === 'critical' ? [tone(kind)] : [];
    try {
      const speak = passagesOf(reply, settings.language).map((passage) =>
        synthesizeSpeech(
          this.#client,
          { text: speakable(passage, nodes), language: passage.language, rate: settings.rate },
          signal,
        ),
      );
      return concatenate([...tones, ...(await Promise.all(speak))]);
    } catch (error) {
      if (!isFault(error)) throw error;
      if (!this.#hasWarnedOfSilence && !signal.aborted)
        output.note(printable(`Answers are not spoken: ${error.message}. ${error.next}`));
      this.#hasWarnedOfSilence = true;
      return tones[0] ?? tone('listening');
    }
  }

  async #run(effect: Effect<Action>): Promise<void> {
    const { signal, output } = this.#context;
    const isDryRun = this.#invocation.flag('dryRun');
    switch (effect.type) {
      case 'say':
        return this.announce(effect.reply);
      case 'mute':
        return this.#frontEnd.mute?.();
      case 'adjust':
        return this.#adjust(effect.command);
      case 'resolve': {
        const timer = systemClock.after(WORKING_AFTER_MS, () => this.#frontEnd.working?.());
        const { plan, sentence, ...outcome } = await resolve(
          effect.request,
          this.#client,
          this.surroundings.settings.language,
          signal,
          this.state.lastSentence,
        ).finally(() => clearTimeout(timer));
        this.#plan = plan;
        this.state = { ...this.state, lastSentence: sentence };
        return this.dispatch(outcome.type === 'change' ? { ...outcome, challenge: this.#newChallenge() } : outcome);
      }
      case 'apply': {
        if (isDryRun) return this.announce({ kind: 'answer', parts: [this.messages.dryRun] });
        const { parts, request } = await applyAction(effect.action, this.#invocation, this.#context, this.messages);
        if (request !== undefined) this.#followed.add(request);
        return this.dispatch({ type: 'reply', reply: { kind: 'answer', parts } });
      }
      case 'audit': {
        if (isDryRun) return;
        const attempt = {
          user: userOf(this.#invocation),
          change: effect.change.slice(0, 500),
          outcome: effect.outcome,
        };
        if (
          (await this.#client.call('voice.record', attempt, { signal, timeoutMs: WRITE_MS_MAX }).catch(ignoreFault)) ===
          undefined
        )
          output.note(
            'This attempt may be missing from `robonet voice audit`: the mesh did not accept the record in time.',
          );
      }
    }
  }

  async #adjust(command: CommandName): Promise<void> {
    const changes = COMMANDS[command].adjust?.(this.surroundings.settings) ?? {};
    const input = {
      user: userOf(this.#invocation),
      changes: { ...this.#unsaved, ...changes },
      dryRun: this.#invocation.flag('dryRun'),
    };
    const save = (): Promise<unknown> =>
      this.#client.call('voice.configure', input, { signal: this.#context.signal, timeoutMs: WRITE_MS_MAX });
    const isSaved = !this.#invocation.flag('guest') && (await save().catch(ignoreFault)) !== undefined;
    this.#unsaved = isSaved && !input.dryRun ? {} : input.changes;
    await this.refresh();
    const { messages, state, surroundings } = this;
    const said = [
      (changes.rate === undefined ? messages.settings : messages.rate)(surroundings.settings),
      ...(isSaved ? [] : [messages.notSaved]),
    ];
    const again = changes.rate === undefined ? [] : (state.last?.parts ?? []);
    this.announce({ kind: state.pending === null ? 'answer' : 'question', parts: [...said, ...again] });
  }

  #newChallenge(): readonly string[] {
    const pool = WORDS[this.surroundings.settings.language].challenge.filter(
      (word) => !this.state.lastChallenge.includes(word),
    );
    return Array.from({ length: CHALLENGE_WORDS }).flatMap(() => pool.splice(randomInt(pool.length), 1));
  }

  #report(fault: Fault, reply: Reply): void {
    this.fault = fault;
    this.announce(reply);
  }

  #document(reply: Reply | null): void {
    const { pending } = this.state;
    const { language } = this.surroundings.settings;
    this.#context.output.document('voice-turn', {
      transcript: this.#heard?.text ?? null,
      confidence: this.#heard?.confidence ?? null,
      recognizedBy: this.#heard?.node ?? null,
      kind: reply?.kind ?? null,
      answer: reply === null ? null : captionOf(reply, language),
      plan: this.#plan ?? null,
      choices: pending?.kind === 'choice' ? pending.choices.map((choice) => requestLabel(choice, language)) : [],
      challenge: pending?.kind === 'challenge' ? pending.words : [],
    });
    this.#heard = undefined;
    this.#plan = undefined;
  }
}
