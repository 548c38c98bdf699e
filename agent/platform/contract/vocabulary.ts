/** What a feature adds to the sentences of `robonet do`, voice and the web console (docs/internals/adding-a-feature.md). */
import type { Api, ApiCaller, ApiMethod, InputOf, OutputOf, StreamingMethod, UnaryMethod } from './contract.ts';

export type Cell = string | number | null;

export interface Answer {
  /** The codes of the problems that the text reports in its own words, so that they are not added to it. */
  readonly covers?: readonly string[];
  /** One plain sentence, which may be read aloud. */
  readonly text: string;
  /** Details, shown as a table with the keys as headings. */
  readonly rows?: readonly Readonly<Record<string, Cell>>[];
  /**
   * Named subsets of a listed answer, for questions with a condition such as "not running" (without function words).
   * Other conditions are declined.
   */
  readonly subsets?: readonly Subset[];
}
export type Subset = readonly [condition: RegExp, label: string, names: readonly string[]];

/**
 * The type of a placeholder in a phrase:
 * - `node`: a node's name.
 * - `number`, `duration` (in milliseconds): digits or words.
 * - `word`, `text`: one word or several, as typed. Speech recognisers do not support these.
 * - A list of allowed values, or a function that loads the list. The function runs only if a sentence needs it.
 */
export type Slot =
  | 'node'
  | 'number'
  | 'duration'
  | 'word'
  | 'text'
  | readonly string[]
  | ((api: ApiCaller) => Promise<readonly string[]>);

/** The parsed values of a phrase's slots. A value is undefined if the matching phrase does not contain the slot. */
export type SlotValues<Slots> = {
  readonly [Name in keyof Slots]?: Slots[Name] extends 'number' | 'duration' ? number : string;
};

/** Whole phrases that call one API method; a `frame` understands more wordings. Role and risk are the method's: anything but `read` is previewed and confirmed. */
export interface Intent<Method extends UnaryMethod = UnaryMethod, Slots = Readonly<Record<string, Slot>>> {
  readonly method: Method;
  /**
   * Lower-case templates with `(either|or)`, `[optional]` and `{slot}`. Leave out courtesy, articles and plurals, and for a read-only method also
   * "show", "list" and "what are". The first phrase is the one that help and speech recognisers use.
   */
  readonly phrases: readonly string[];
  readonly slots?: Slots;
  input(slots: SlotValues<Slots>): InputOf<Api[Method]>;
  answer(output: OutputOf<Api[Method]>, slots: SlotValues<Slots>): Answer;
}

/** An intent of any method. Create it with `intent`. */
export interface AnyIntent {
  readonly method: string;
  readonly phrases: readonly string[];
  readonly slots?: Readonly<Record<string, Slot>>;
  input(slots: Readonly<Record<string, string | number>>): unknown;
  answer(output: unknown, slots: Readonly<Record<string, string | number>>): Answer;
}

/** Checks an intent against its method's contract. */
export function intent<
  Method extends UnaryMethod,
  const Slots extends Readonly<Record<string, Slot>> = Record<never, Slot>,
>(declaration: Intent<Method, Slots>): AnyIntent {
  return declaration as unknown as AnyIntent;
}

/** A kind of thing whose names are words of a sentence, such as the services of this mesh. All word lists are separated by commas. */
export interface NameType {
  /** The nouns that may accompany a name. The first is used in questions: "which service?" */
  readonly nouns: string;
  /**
   * Loads the names, only when a sentence may contain one. If it calls a feature that the mesh does not use, the list
   * is empty and the feature stays unloaded.
   */
  list(api: ApiCaller): Promise<readonly string[]>;
  aliases?(name: string): readonly string[];
  /** A pattern that every name matches. Words that do not match never cause the list to be loaded. */
  readonly form?: RegExp;
  /** Names may differ only in letter case or punctuation, so one that is typed with punctuation must match exactly. */
  readonly isExact?: true;
  /** A word that matches this pattern counts as a name even if it is not listed. */
  readonly unlisted?: RegExp;
  /** A name wins over a built-in word: a workflow may be called "backup". */
  readonly takesPrecedence?: true;
  /** Set if these names must never be mistaken for the name of a systemd service. */
  readonly isProgram?: true;
  /**
   * Nouns that machine queries also use. If the mesh has names of this type, these nouns do not refer to a machine
   * query.
   */
  readonly sharedNouns?: string;
}

/** A span of the past. `to` is undefined if it lasts until now, and `text` completes a sentence: "in the last 2 hours". */
export interface TimeRange {
  readonly from: number;
  readonly to: number | undefined;
  readonly text: string;
}

/** What a question about the past covers: all nodes, unless it names some. */
export interface Period {
  readonly range: TimeRange;
  readonly nodes?: readonly string[] | undefined;
}

export interface FrameSlot {
  /**
   * `word` is one word or a quotation, `text` the rest of the sentence, and `moment` a past time ("two hours ago").
   * `choices` maps values to their words, and gives all that were said.
   */
  readonly type:
    | 'node'
    | 'nodes'
    | 'number'
    | 'duration'
    | 'moment'
    | 'range'
    | 'word'
    | 'text'
    | NameType
    | { readonly choices: Readonly<Record<string, string>> };
  readonly isRequired?: true;
  /** A pattern that the start of a `text` value must match. */
  readonly startsWith?: RegExp;
  /** Set if a sentence may give only one value. Otherwise several names or nodes cause one call each. */
  readonly isSingle?: true;
  /** The words that introduce a `word`, a `text` or a `node`. After one of them, a name need not be listed. */
  readonly after?: string;
  /** The values of a `word` that a speech recogniser can hear. */
  readonly spoken?: string;
  /** A pattern that the text before this value must not match. */
  readonly notAfter?: RegExp;
  /** The default for a duration or range that the sentence omits, in words. */
  readonly fallback?: string;
}

type ValueOf<Type> = Type extends 'number' | 'duration' | 'moment'
  ? number
  : Type extends 'range'
    ? TimeRange
    : Type extends 'nodes' | { readonly choices: unknown }
      ? readonly string[]
      : string;

type FrameValues<Slots extends Readonly<Record<string, FrameSlot>>> = {
  readonly [Name in keyof Slots]:
    | ValueOf<Slots[Name]['type']>
    | (Slots[Name] extends { isRequired: true } | { fallback: string } ? never : undefined);
};

export interface AnswerContext {
  /** An API client for further reads, with the role of the user who asked. */
  readonly api: ApiCaller;
  readonly self: string;
  readonly members: readonly string[];
  readonly now: number;
  /** Returns the combined results of `Vocabulary.failures` of all features that are in use. */
  failures(period: Period): Promise<readonly string[]>;
}

/**
 * A placeholder for an input's `by` field. It is replaced by the user's name when the call is made, so the plan is the
 * same for every user.
 */
export const ASKER = 'a sentence';

export interface FrameContext extends AnswerContext {
  /** Set if the sentence is in a past tense: the period that it is taken to mean, unless a slot gives one. */
  readonly past: TimeRange | undefined;
}

/** A declared change with its input, as `changes.plan` takes them. */
export interface AskedChange {
  readonly name: string;
  readonly input: Readonly<Record<string, unknown>>;
}

/** The place on the web page that offers the same action as a command. */
export interface PageTarget {
  readonly panel: string;
  readonly item?: string | undefined;
}

interface FrameWords {
  /** The commands that this frame stands for, without `robonet`. A refusal names the first. */
  readonly commands: readonly string[];
  /**
   * Templates with `(either|or)`, `[optional]` and `{slot}` for speech recognisers. The first is also read back to the
   * user, and listed in the switch menu.
   */
  readonly examples: readonly [string, ...string[]];
  /**
   * Comma-separated word lists. A sentence must contain one word of each list, in any order and inflection. `=models`
   * matches only that exact form.
   */
  readonly nouns?: readonly string[];
  /**
   * Optional words that a sentence may contain, because the answer or the change covers them anyway. Any other content
   * word rules the frame out. A word that filters or ranks belongs in a slot with `choices`.
   */
  readonly also?: string;
  /** The answer gives the state of each thing, so the question may be negated: "which apps are not running?" With `nodes`, those things are the nodes. */
  readonly coversNegation?: true | 'nodes';
  /**
   * Makes this frame win over a machine query with the same words: always (`true`), or if the mesh has names of the
   * given type.
   */
  readonly precedes?: true | NameType;
  /** The answer covers the past. Without this or a time range, an answer to a question in a past tense says that the past is unknown. */
  readonly coversPast?: true;
  /** Left out of the speech grammar and the switch menu. */
  readonly isUnspoken?: true;
}

/**
 * Describes the sentences that invoke an API method. A method that is not read-only needs confirmation, and has
 * `verbs`, one of which must begin the sentence ("roll web back" has the verb "roll back").
 */
export type Frame<Method extends ApiMethod, Slots extends Readonly<Record<string, FrameSlot>>> = FrameWords & {
  readonly method: Method;
  readonly slots?: Slots;
  /**
   * Returns the declared change that the sentence requests. Every client shows its plan before the confirmation, and
   * the page runs it as its button does.
   */
  change?(slots: FrameValues<Slots>): AskedChange;
  /** Returns a warning about what the change would lose, which is shown with the plan before the confirmation. */
  warning?(slots: FrameValues<Slots>, api: ApiCaller): Promise<string | undefined>;
  /** The plan of `change` names the losses, so the confirmation accepts them. Otherwise the agent refuses a loss. */
  readonly acceptsLosses?: true;
  /** Builds the method's input from the slots. Required if the method has a required field. */
  input?(slots: FrameValues<Slots>, now: number): InputOf<Api[Method]>;
  answer(
    output: Method extends StreamingMethod ? readonly OutputOf<Api[Method]>[] : OutputOf<Api[Method]>,
    slots: FrameValues<Slots>,
    context: FrameContext,
  ): Answer | Promise<Answer>;
  /** Turns the method's error with this code into an ordinary answer. */
  readonly ifFault?: {
    readonly code: string;
    answer(slots: FrameValues<Slots>, context: AnswerContext): Answer | Promise<Answer>;
  };
} & NoInfer<
    (Api[Method] extends { risk: 'read' } ? { readonly verbs?: never } : { readonly verbs: string }) &
      (Record<never, never> extends InputOf<Api[Method]> ? unknown : { readonly input: unknown }) &
      (Method extends StreamingMethod ? { readonly isStream: true } : { readonly isStream?: never })
  >;

/** A frame of any method. Create it with `frame`. */
export interface AnyFrame extends FrameWords {
  readonly method: string;
  readonly verbs?: string;
  readonly isStream?: true;
  readonly slots?: Readonly<Record<string, FrameSlot>>;
  command?(slots: Readonly<Record<string, unknown>>): readonly string[];
  warning?(slots: Readonly<Record<string, unknown>>, api: ApiCaller): Promise<string | undefined>;
  change?(slots: Readonly<Record<string, unknown>>): AskedChange;
  page?(slots: Readonly<Record<string, unknown>>): PageTarget;
  readonly acceptsLosses?: true;
  /** The API call that a client without a terminal makes instead of running the command. */
  readonly call?: Pick<AnyFrame, 'method' | 'input' | 'warning'>;
  restate?(slots: Readonly<Record<string, unknown>>): Restatement;
  readonly isSpoken?: true;
  input(slots: Readonly<Record<string, unknown>>, now: number): unknown;
  answer(output: unknown, slots: Readonly<Record<string, unknown>>, context: FrameContext): Answer | Promise<Answer>;
  readonly ifFault?: {
    readonly code: string;
    answer(slots: Readonly<Record<string, unknown>>, context: AnswerContext): Answer | Promise<Answer>;
  };
}

/** Checks a frame against its method's contract. */
export function frame<
  Method extends ApiMethod,
  const Slots extends Readonly<Record<string, FrameSlot>> = Record<never, FrameSlot>,
>(declaration: Frame<Method, Slots>): AnyFrame {
  return { input: () => ({}), ...(declaration as object) } as unknown as AnyFrame;
}

/**
 * Describes the sentences for a command that needs a terminal or local files, or that makes several calls. `method` is
 * the command's main method or operation.
 */
interface CommandFrame<Slots extends Readonly<Record<string, FrameSlot>>> extends FrameWords {
  readonly method: string;
  readonly verbs: string;
  readonly slots?: Slots;
  warning?(slots: FrameValues<Slots>, api: ApiCaller): Promise<string | undefined>;
  /** Returns the declared change that the sentence requests, whose plan is shown before the confirmation. */
  change?(slots: FrameValues<Slots>): AskedChange;
  /** Returns where the web page offers the same action, for a command without a `change`. */
  page?(slots: FrameValues<Slots>): PageTarget;
  /** The command line, without `robonet`. */
  command(slots: FrameValues<Slots>): readonly string[];
}

/**
 * Declares a frame that runs a command. `robonet do` shows the command line, asks for confirmation and runs it. Other
 * clients tell the user to use a terminal.
 */
export function commandFrame<const Slots extends Readonly<Record<string, FrameSlot>> = Record<never, FrameSlot>>(
  declaration: CommandFrame<Slots>,
): AnyFrame {
  const input = (slots: FrameValues<Slots>): unknown => ({
    command: ['robonet', ...declaration.command(slots)].join(' '),
  });
  return { ...declaration, input, answer: () => ({ text: '' }) } as unknown as AnyFrame;
}

/** `robonet do` runs the command, which previews and follows the change. Voice and the web page call the method, and only they show `warning`. */
export function commandOrCallFrame<
  Method extends UnaryMethod,
  const Slots extends Readonly<Record<string, FrameSlot>> = Record<never, FrameSlot>,
>(declaration: Frame<Method, Slots> & Pick<CommandFrame<Slots>, 'command'>): AnyFrame {
  const call = frame<Method, Slots>(declaration);
  const command = commandFrame({ ...call, warning: undefined } as unknown as CommandFrame<Slots>);
  return { ...command, call, answer: call.answer.bind(call) };
}

/** Rewrites a request as explicit sentences. A single sentence replaces the request; several are offered as choices. */
export interface Restatement {
  /** Returns the rewritten sentences. The list is empty if this calls a feature that the mesh does not use. */
  sentences(api: ApiCaller): Promise<readonly string[]>;
  /** The refusal if there is no sentence. */
  readonly ifNone: string;
}

interface RestatedFrame<Slots extends Readonly<Record<string, FrameSlot>>> extends Omit<
  CommandFrame<Slots>,
  'command'
> {
  restate(slots: FrameValues<Slots>): Restatement;
  /** Set if the rewritten sentences need no terminal, so the frame is in the speech grammar and the switch menu. */
  readonly isSpoken?: true;
}

/**
 * Declares a frame whose meaning depends on the current state. "Add a replica to web" is shown, confirmed and run as
 * "scale web to 3 replicas".
 */
export function restatedFrame<const Slots extends Readonly<Record<string, FrameSlot>> = Record<never, FrameSlot>>(
  declaration: RestatedFrame<Slots>,
): AnyFrame {
  return {
    ...declaration,
    input: (slots: unknown) => ({ restated: slots }),
    answer: () => ({ text: '' }),
  } as unknown as AnyFrame;
}

/** Returns a flag and its value as command-line arguments, or no arguments if the value is undefined. */
export function optionWords(flag: string, value: string | undefined): readonly string[] {
  return value === undefined ? [] : [flag, value];
}

export const STOP_VERBS = `stop, shut down, shutdown, shut off, turn off, switch off, take down, take offline, bring down, spin down, kill, halt,
  terminate, stop running, close, close down, power off, power down, disable, deactivate`;

/** Ways to ask how something is doing. */
export const STATE_WORDS = `status, state, health, healthy, unhealthy, ok, okay, fine, good, well, all right, alright, up, down, alive, dead, running, working, broken, wrong, problem,
  issue, trouble, fail, failure, crash, stuck, happy, online, offline, active, inactive, going, doing, check, overview, summary, info, information, detail, describe, progress, news,
  responding, responsive, unresponsive, reachable, unreachable, available, operational, functioning, functional, normal, stable, unstable, degraded, ready, hung, hanging, frozen, died,
  broke, shape, condition, situation, rundown, matter, holding up, acting up, playing up, in order, bad, green, inspect, attention, worry, coping, faring, respond, dying, unwell,
        sick, faulty, busted, kaput, healthcheck, health check, fault`;

/** `STATE_WORDS`, and the other words that a question about something's state may contain. */
export const ABOUT_STATE = `${STATE_WORDS}, why, keep, properly, correctly, smoothly, normally, fully, as expected, should, supposed, behaving, happening, stopped, started, update on, connected, enabled, odd, strange, unusual, weird, lately, recently,
        right, cause, reason, explain, go wrong, went wrong, constantly, all time, always, any longer, in trouble, slow, flaky, usually, typically, these days, as intended`;

/** Ways to ask for the latest of something, and for its time. */
export const LATEST_WORDS = `last, latest, recent, most recent, most recently, newest, when, how long ago, how long since, how old, time, date, ever, at what time, what time, what day,
        which day, last time, previous`;

/** Ways to name the version before the present one. */
export const EARLIER_WORDS = `previous, last, latest update, latest change, latest deploy, most recent update, most recent change, old, older, earlier, prior, former, good, known good, working, healthy, stable, version, revision, release, one, its,
  update, upgrade, change, deploy, deployment, rollout, before, from before, it was, how, what, way, it used to be, it worked, that worked, like, as, was, were, bad, broken,
        failed, faulty, new, recent, most recent, image, that, this, from, back, state, build, which worked`;

/** Ways to ask for what a program printed. */
export const LOG_WORDS =
  'log, output, stdout, stderr, print, printed, say, said, saying, tail, message, logging, console, journal, spit out, logfile, log file, cat log, printout, diary';

/** The other words that a question about logs may contain, besides `LOG_WORDS`. */
export const ABOUT_LOGS = `last, latest, recent, most recent, few, newest, out, written, wrote, write, line, entry, file, new, end, was, were, recently, lately, raw, full,
        complete, final, bit, reported, produced, record`;

/** The slot for "errors in the log". `troubleIn` answers it. */
export const LOG_TROUBLE = {
  type: { choices: { trouble: 'error, warning, exception, problem, failure, crash, complaining' } },
} as const;

export type Progress = 'running' | 'done' | { readonly failure: string };

export interface ProgressContext {
  readonly api: ApiCaller;
  readonly signal: AbortSignal;
  /** When the call was made. */
  readonly startedAt: number;
}

export type AnyProgress = (output: unknown, input: unknown, context: ProgressContext) => Promise<Progress>;

/**
 * The natural-language requests that a feature understands. The code runs in the agent or in the command, so it reaches
 * its feature only through the API. Queries that are added at run time need no intent: sentences use all that
 * `queries.installed` lists.
 */
export interface Vocabulary {
  /** The feature's heading in the switch menu. */
  readonly topic?: string;
  readonly frames?: readonly AnyFrame[];
  readonly intents?: readonly AnyIntent[];
  /**
   * Functions that report the progress of methods whose change continues after they return. The next step of a sentence
   * waits until the change is done.
   */
  readonly progress?: {
    readonly [Method in UnaryMethod]?: (
      output: OutputOf<Api[Method]>,
      input: InputOf<Api[Method]>,
      context: ProgressContext,
    ) => Promise<Progress>;
  };
  /** Sentences for "did anything fail?", about failures that may have left no event in the timeline. */
  failures?(period: Period, api: ApiCaller): Promise<readonly string[]>;
}
