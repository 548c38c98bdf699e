/** The dialogue as a pure state machine. The only path to an `apply` effect is a read-back followed by its clearly heard challenge words. */
import type { Attempt } from '../common/attempt.ts';
import type { Language, UserSettings } from '../common/settings.ts';
import { ALL_NODES, type CommandName, COMMANDS, labelOf, type Request } from './command-table.ts';
import { MESSAGES, type Messages } from './messages.ts';
import { CHOICES_MAX } from './node-names.ts';
import { cleaned, type Phrasebook } from './phrasebook.ts';
import type { Part, Reply, ReplyKind } from './reply.ts';

/**
 * The confidence thresholds of each strictness. Speech below `unclear` is rejected, and below `doubtful` the user is
 * asked. An order below `order` is rejected without asking. The wake phrase must reach `wake`.
 */
export const CONFIDENCE_LIMITS: Readonly<
  Record<UserSettings['strictness'], Readonly<Record<'unclear' | 'doubtful' | 'order' | 'wake', number>>>
> = {
  lenient: { unclear: 0.25, doubtful: 0.45, order: 0.6, wake: 0.5 },
  normal: { unclear: 0.4, doubtful: 0.52, order: 0.62, wake: 0.56 },
  strict: { unclear: 0.55, doubtful: 0.7, order: 0.75, wake: 0.7 },
};
/** The additional confidence that a command needs if it takes effect without a read-back. */
const IMMEDIATE_MARGIN = 0.1;
/** The most times that the user is asked to repeat a stammered confirmation. */
const RETRIES_MAX = 2;

export interface Change<Action> {
  readonly readBack: readonly Part[];
  /** The change in words, as the voice audit records it. */
  readonly description: string;
  readonly action: Action;
}

export type Pending<Action> =
  | { readonly kind: 'choice'; readonly choices: readonly Request[] }
  | { readonly kind: 'node'; readonly command: CommandName }
  /** A change waits for its confirmation. `words` are the challenge words that the user has yet to say. */
  | {
      readonly kind: 'challenge';
      readonly change: Change<Action>;
      readonly words: readonly string[];
      readonly retries?: number;
    };

export interface State<Action> {
  readonly pending: Pending<Action> | null;
  readonly last: Reply | null;
  /** The remaining pages of the last answer. "More" speaks the first of them. */
  readonly pages: readonly (readonly Part[])[];
  /** The words of the last challenge. The next challenge shares no word with it. */
  readonly lastChallenge: readonly string[];
  /** The last parsed sentence, to which a correction applies. */
  readonly lastSentence?: string | undefined;
  /** The order of the last utterance, if it was rejected as doubtful. */
  readonly doubted?: string | undefined;
}

export const INITIAL_STATE: State<never> = { pending: null, last: null, pages: [], lastChallenge: [] };

/** The mesh's response to a request: a reply, a list of choices, or a change to confirm. */
export type Outcome<Action> =
  | { readonly type: 'reply'; readonly reply: Reply; readonly pages?: readonly (readonly Part[])[] }
  | { readonly type: 'choices'; readonly choices: readonly Request[] }
  | { readonly type: 'change'; readonly change: Change<Action>; readonly challenge: readonly string[] };

export type Event<Action> =
  | Outcome<Action>
  | { readonly type: 'heard'; readonly text: string; readonly confidence: number }
  | { readonly type: 'selected'; readonly request: Request }
  | { readonly type: 'timeout' };

export type Effect<Action> =
  | { readonly type: 'say'; readonly reply: Reply }
  | { readonly type: 'resolve'; readonly request: Request }
  | { readonly type: 'apply'; readonly action: Action }
  | { readonly type: 'adjust'; readonly command: CommandName }
  | { readonly type: 'audit'; readonly change: string; readonly outcome: Attempt['outcome'] }
  | { readonly type: 'mute' };

export interface Context {
  readonly settings: UserSettings;
  readonly phrasebook: Phrasebook;
  readonly isGuest: boolean;
  readonly usesSwitch: boolean;
}

export interface Step<Action> {
  readonly state: State<Action>;
  readonly effects: readonly Effect<Action>[];
}

export function step<Action>(state: State<Action>, event: Event<Action>, context: Context): Step<Action> {
  const messages = messagesOf(context);
  switch (event.type) {
    case 'heard':
      return state.pending?.kind === 'challenge'
        ? checkChallenge(state, state.pending, event, context)
        : hear(state, event, context);
    case 'selected':
      return perform(state, event.request, context);
    case 'timeout':
      return state.pending === null ? { state, effects: [] } : abandon(state, 'timed-out', messages.timedOut);
    case 'reply': {
      const { reply, pages = [] } = event;
      return say({ ...state, pending: null, pages }, reply.kind, [
        ...reply.parts,
        ...(pages.length > 0 ? [messages.sayMore] : []),
      ]);
    }
    case 'choices':
      return offer(state, event.choices, context);
    case 'change': {
      const { change, challenge } = event;
      const pending = { kind: 'challenge', change, words: challenge } as const;
      if (context.isGuest) return abandon({ ...state, pending }, 'guest-refused', messages.guestRefused);
      return say({ ...state, pending, lastChallenge: challenge }, 'question', [
        ...change.readBack,
        (context.usesSwitch ? messages.challengeBySwitch : messages.challenge)(challenge),
      ]);
    }
  }
}

export function requestLabel(request: Request, language: Language): string {
  if (request.command === 'sentence') return request.text;
  const { command, node, item } = request;
  return [labelOf(command, language), node === ALL_NODES ? MESSAGES[language].allNodes : node, item?.label]
    .filter((part) => part !== undefined)
    .join(' ');
}

function hear<Action>(
  state: State<Action>,
  { text, confidence }: { text: string; confidence: number },
  context: Context,
): Step<Action> {
  const { pending } = state;
  const { phrasebook, settings } = context;
  const { unclear, doubtful, order } = CONFIDENCE_LIMITS[settings.strictness];
  // An open question stays open, and stays what "repeat" says.
  const notUnderstood: Step<Action> = {
    state,
    effects: [{ type: 'say', reply: { kind: 'not-understood', parts: [messagesOf(context).notUnderstood] } }],
  };
  if (confidence < unclear) return notUnderstood;
  const reaction = phrasebook.reactionIn(text);
  if (reaction === 'no') return abandon(state, 'cancelled', messagesOf(context).cancelled);
  if (reaction !== undefined) {
    const choices = pending?.kind === 'choice' ? pending.choices : [];
    const choice = reaction === 'yes' ? (choices.length === 1 ? choices[0] : undefined) : choices[reaction - 1];
    return choice === undefined || confidence < doubtful ? notUnderstood : perform(state, choice, context);
  }
  const nodes =
    pending?.kind === 'node' ? phrasebook.nodesIn(text).map((node) => ({ command: pending.command, node })) : [];
  const requests: readonly Request[] = nodes.length > 0 ? nodes : phrasebook.requestsIn(text);
  const [request] = requests;
  if (request === undefined || (confidence < order && phrasebook.isOrder(request))) return notUnderstood;
  const { command } = request;
  const isImmediate = command === 'slower' || command === 'faster' || command === 'mute';
  const needsConsent = !isImmediate && command !== 'sentence' && COMMANDS[command].adjust !== undefined;
  // A bare name is what remains of an order whose verb was not heard.
  const lacksVerb = nodes.length === 0 && command === 'health' && phrasebook.nodesIn(text).length > 0;
  const isCertain =
    requests.length === 1 &&
    !lacksVerb &&
    !needsConsent &&
    confidence >= doubtful + (isImmediate ? IMMEDIATE_MARGIN : 0);
  return isCertain || command === 'stop' || command === 'repeat'
    ? perform(state, request, context)
    : offer(state, requests, context);
}

function checkChallenge<Action>(
  state: State<Action>,
  pending: Extract<Pending<Action>, { kind: 'challenge' }>,
  { text, confidence }: { text: string; confidence: number },
  context: Context,
): Step<Action> {
  const { change, words } = pending;
  const { phrasebook, settings } = context;
  const messages = messagesOf(context);
  const { doubtful } = CONFIDENCE_LIMITS[settings.strictness];
  const [request] = phrasebook.requestsIn(text);
  if (phrasebook.reactionIn(text) === 'no' || request?.command === 'stop')
    return abandon(state, 'cancelled', messages.cancelled);
  if (confidence >= doubtful && request?.command === 'repeat') return perform(state, request, context);
  if (confidence >= doubtful + IMMEDIATE_MARGIN && request?.command === 'slower')
    return perform(state, request, context);
  const said = cleaned(text).split(' ');
  if (confidence < doubtful || said.some((word, index) => word !== words[index])) {
    // A recording of the previous challenge has none of these words, so it still cancels.
    const isStammer = said.some(
      (word) => word.length >= 2 && state.lastChallenge.some((expected) => expected.startsWith(word)),
    );
    const { retries = 0 } = pending;
    if (!isStammer || retries >= RETRIES_MAX || context.usesSwitch)
      return abandon(state, 'challenge-failed', messages.challengeFailed);
    const reply = {
      kind: 'question',
      parts: [messages.challengeAgain, messages.challenge(state.lastChallenge)],
    } as const;
    return {
      state: { ...state, pending: { ...pending, words: state.lastChallenge, retries: retries + 1 } },
      effects: [{ type: 'say', reply }],
    };
  }
  // The words may come one at a time, with any pause up to the time limit.
  if (said.length < words.length)
    return { state: { ...state, pending: { ...pending, words: words.slice(said.length) } }, effects: [] };
  return {
    state: { ...state, pending: null },
    effects: [
      { type: 'audit', change: change.description, outcome: 'confirmed' },
      { type: 'apply', action: change.action },
    ],
  };
}

function perform<Action>(state: State<Action>, request: Request, context: Context): Step<Action> {
  const messages = messagesOf(context);
  const idle = { ...state, pending: null };
  const { command } = request;
  if (command === 'repeat') {
    const reply = state.last ?? { kind: 'answer', parts: [messages.nothingToRepeat] };
    return { state, effects: [{ type: 'say', reply }] };
  }
  if (command === 'stop')
    return state.pending === null ? { state, effects: [] } : abandon(state, 'cancelled', messages.cancelled);
  if (command === 'help') return say(idle, 'answer', [messages.help]);
  if (command === 'mute')
    return {
      state: idle,
      effects: [{ type: 'mute' }, { type: 'say', reply: { kind: 'answer', parts: [messages.muted] } }],
    };
  if (command === 'more') {
    const [parts = [messages.nothingMore], ...pages] = state.pages;
    return step(idle, { type: 'reply', reply: { kind: 'answer', parts }, pages }, context);
  }
  if (command !== 'sentence' && COMMANDS[command].adjust !== undefined)
    return { state: state.pending?.kind === 'challenge' ? state : idle, effects: [{ type: 'adjust', command }] };
  if (command !== 'sentence' && COMMANDS[command].group === 'change' && request.node === undefined)
    return say({ ...state, pending: { kind: 'node', command } }, 'question', [
      messages.whichNode(labelOf(command, context.settings.language)),
    ]);
  return { state: idle, effects: [{ type: 'resolve', request }] };
}

function offer<Action>(state: State<Action>, requests: readonly Request[], context: Context): Step<Action> {
  const choices = requests.slice(0, CHOICES_MAX);
  const labels = choices.map((choice) => requestLabel(choice, context.settings.language).replace(/[.?]$/, ''));
  const messages = messagesOf(context);
  return say({ ...state, pending: { kind: 'choice', choices } }, 'question', [
    labels.length === 1 ? messages.didYouMean(labels.join()) : messages.choose(labels),
  ]);
}

function abandon<Action>(state: State<Action>, outcome: Attempt['outcome'], text: string): Step<Action> {
  const said = say<Action>({ ...state, pending: null }, 'refusal', [text]);
  if (state.pending?.kind !== 'challenge') return said;
  return { ...said, effects: [...said.effects, { type: 'audit', change: state.pending.change.description, outcome }] };
}

function say<Action>(state: State<Action>, kind: ReplyKind, parts: readonly Part[]): Step<Action> {
  const reply = { kind, parts };
  return { state: { ...state, last: reply }, effects: [{ type: 'say', reply }] };
}

function messagesOf({ settings }: Context): Messages {
  return MESSAGES[settings.language];
}
