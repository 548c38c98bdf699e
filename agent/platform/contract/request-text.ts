/** How a feature explains its writes to an approver. The requester chose every byte, so nothing in them is trusted. */
import type * as z from 'zod';

/** Most dangerous first. `access` grants a right or reveals a secret, and `loss` deletes data or stops something. */
export const DANGERS = ['unexplained', 'access', 'loss', 'change'] as const;

export interface Effect {
  readonly danger: (typeof DANGERS)[number];
  /** Completes "NODE wants to …". */
  readonly text: string;
  /** One setting of a change that another effect names. */
  readonly isDetail?: boolean;
  /** A manager may cause it, if these apps are open to managers. Undefined if it needs an admin. */
  readonly managedApps?: readonly string[] | undefined;
}

/** Keys are relative to the feature. */
export interface WriteContext {
  /** The value in the approver's copy of the store. */
  current(this: void, key: string): unknown;
  /** The same for a key that begins with a feature's name. */
  ofAnyFeature(this: void, key: string): unknown;
  /** The value that the transaction would leave. */
  after(this: void, key: string): unknown;
  /** The rest of each key under this prefix that the transaction writes or deletes. */
  names(this: void, prefix: string): readonly string[];
  nameOf(this: void, node: string): string;
}

/** An empty list means that the write only does bookkeeping for another. Undefined flags it as unexplained. */
export type Explanation = readonly Effect[] | undefined;

/** Of the rules that match a write, the one with the longest prefix explains it. */
export interface WriteRule {
  readonly kind: 'put' | 'delete' | 'delete-prefix';
  readonly prefix: string;
  /** `name` is the rest of the key. */
  explain(name: string, value: unknown, context: WriteContext): Explanation;
}

export const access = (text: string): Effect => ({ danger: 'access', text });
export const loss = (text: string): Effect => ({ danger: 'loss', text });
export const change = (text: string): Effect => ({ danger: 'change', text });
export const detail = (text: string): Effect => ({ ...change(text), isDetail: true });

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
