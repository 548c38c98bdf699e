/** What a feature adds to the sentences of `robonet do`, voice and the web console (docs/internals/adding-a-feature.md). */
import type { Api, ApiCaller, InputOf, OutputOf, UnaryMethod } from './contract.ts';

export type Cell = string | number | null;

export interface Answer {
  /** One plain sentence, which may be read aloud. */
  readonly text: string;
  /** Details, shown as a table with the keys as headings. */
  readonly rows?: readonly Readonly<Record<string, Cell>>[];
}

/**
 * - `node`: a member's name.
 * - `number`, `duration` (in milliseconds): digits or words.
 * - `word`, `text`: one word or several, as typed. Speech recognisers cannot hear these.
 * - A list of allowed values, or a function that loads it. The function runs only if a sentence needs it.
 */
export type Slot = 'node' | 'number' | 'duration' | 'word' | 'text' | readonly string[] | ((api: ApiCaller) => Promise<readonly string[]>);

/** A slot is undefined if the matching phrase does not contain it. */
export type SlotValues<Slots> = { readonly [Name in keyof Slots]?: Slots[Name] extends 'number' | 'duration' ? number : string };

/** Phrases that call one API method. Role and risk are the method's: anything but `read` is previewed and confirmed. */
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
export function intent<Method extends UnaryMethod, const Slots extends Readonly<Record<string, Slot>> = Record<never, Slot>>(
  declaration: Intent<Method, Slots>,
): AnyIntent {
  return declaration as unknown as AnyIntent;
}

/**
 * Runs in the agent or in the command, so it reaches its feature only through the API. Queries that are added at run time need no intent:
 * sentences use all that `queries.installed` lists.
 */
export interface Vocabulary {
  readonly intents: readonly AnyIntent[];
}
