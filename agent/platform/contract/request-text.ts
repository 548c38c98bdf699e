/** How a feature explains its writes to an approver. The requester chose every byte, so nothing in them is trusted. */
import type * as z from 'zod';

/**
 * The danger classes of a requested write, most dangerous first. `access` grants a right or reveals a secret, and
 * `loss` deletes data or stops something.
 */
export const DANGERS = ['unexplained', 'access', 'loss', 'change'] as const;

export interface Effect {
  readonly danger: (typeof DANGERS)[number];
  /** Describes the effect to an approver. It completes "NODE wants to …". */
  readonly text: string;
  /**
   * What the whole request is for, in a few plain words and without the arguments of a command. It completes the same
   * sentence, and the effects are listed below it. A request with one short effect needs none.
   */
  readonly purpose?: string;
  /** Replaces `text` for viewers and users, if that has the arguments of a command. */
  readonly publicText?: string;
  /** True if `text` has values of an app. A node without an operator's key then gets `publicText`, even as an approver. */
  readonly hasAppValues?: boolean;
  /** True if this effect is only one setting of a change that another effect describes. */
  readonly isDetail?: boolean;
  /**
   * The apps affected. A manager may cause the effect if all of them are open to managers. Undefined if the effect
   * needs an admin.
   */
  readonly managedApps?: readonly string[] | undefined;
}

/** The data that a rule can read to explain a requested write. Keys are relative to the feature. */
export interface WriteContext {
  /** Returns a key's value in the approver's copy of the store. */
  current(this: void, key: string): unknown;
  /** Like `current`, for a full key that begins with any feature's name. */
  ofAnyFeature(this: void, key: string): unknown;
  /** Returns the value that the key would have after the transaction. */
  after(this: void, key: string): unknown;
  /** The rest of each key under this prefix that the transaction writes or deletes. */
  names(this: void, prefix: string): readonly string[];
  nameOf(this: void, node: string): string;
}

/**
 * The effects of one requested write. An empty list means that the write only does bookkeeping for another write.
 * Undefined flags it as unexplained.
 */
export type Explanation = readonly Effect[] | undefined;

/**
 * A rule that explains writes under a key prefix to an approver. If several rules match a write, the longest prefix
 * wins.
 */
export interface WriteRule {
  readonly kind: 'put' | 'delete' | 'delete-prefix';
  readonly prefix: string;
  /** The time to live that the write must have. Without it, the write must have none. */
  readonly ttlMs?: number;
  /** Returns the effects of a write. `name` is the part of the key after the prefix. */
  explain(name: string, value: unknown, context: WriteContext): Explanation;
}

export const access = (text: string): Effect => ({ danger: 'access', text });
export const loss = (text: string): Effect => ({ danger: 'loss', text });
export const change = (text: string): Effect => ({ danger: 'change', text });
export const detail = (text: string): Effect => ({ ...change(text), isDetail: true });

/** Gives the effects of one write a `purpose`. */
export const inOrderTo = (purpose: string, effects: readonly Effect[]): readonly Effect[] =>
  effects.map((effect) => ({ ...effect, purpose }));

export function onPut<Value>(
  prefix: string,
  schema: z.ZodType<Value>,
  explain: (name: string, value: Value, context: WriteContext) => Explanation,
): WriteRule {
  return { kind: 'put', prefix, explain: (name, value, context) => explain(name, schema.parse(value), context) };
}

export function onDelete(
  prefix: string,
  explain: (name: string, context: WriteContext) => Explanation,
  kind: 'delete' | 'delete-prefix' = 'delete',
): WriteRule {
  return { kind, prefix, explain: (name, _value, context) => explain(name, context) };
}
