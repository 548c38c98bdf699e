/** A Compose file as a tree in which every value keeps its position and origin. */
import { type FileProblem, type Position, PROBLEMS_SHOWN } from '#core/node/user-files/problem.ts';
import { type WarningKind, WARNINGS } from './warnings.ts';

export type Scalar = string | number | boolean | null;
export type Json = Scalar | readonly Json[] | { readonly [key: string]: Json };
type Value = Scalar | readonly Field[] | ReadonlyMap<string, Field>;

export interface Field {
  readonly value: Value;
  readonly at: Position;
  /** The text of a number, date or extra host: as the user typed it, and as Compose converts it. */
  readonly spelling?: { readonly typed: string; readonly text: string };
  readonly tag?: 'reset' | 'override' | undefined;
  /** True if the value comes from a variable or an environment file. */
  readonly isPrivate?: boolean | undefined;
  /** True if the Compose file has other text around the variables of this value. */
  readonly hasPublicText?: boolean | undefined;
  /** True for a path that was given relative to the Compose file. */
  readonly isRelative?: boolean | undefined;
  /**
   * For a field that names a variable: the variables of the project that declares it. A variable that is looked up
   * becomes part of the app's source, so only the field's user calls this.
   */
  readonly lookup?: (name: string) => string | undefined;
  /** True if the model omits this field when its value is empty, zero or false. */
  readonly isOptional?: boolean;
}

export class FieldError extends Error {
  readonly at: Position;

  constructor(at: Position, text: string) {
    super(text);
    this.at = at;
  }
}

export interface Warning extends FileProblem {
  readonly kind: WarningKind;
}

/** Collects the errors and warnings about a Compose project. Errors prevent a deployment. */
export class Findings {
  readonly errors: FileProblem[] = [];
  readonly warnings: Warning[] = [];
  /** The characters that variables have added to the project's values so far. */
  substitutedCharacters = 0;
  /** The kind, file, line and text of each finding, so that none is listed twice. */
  readonly #listed = new Set<string>();

  readonly #isStored: boolean;

  /** A stored source belongs to a definition that an earlier release may have accepted, so no warning refuses it. */
  constructor({ isStored = false } = {}) {
    this.#isStored = isStored;
  }

  /** False once there are far more errors than a message lists. A costly suggestion is then not worth finding. */
  get isWorthSuggesting(): boolean {
    return this.errors.length < 10 * PROBLEMS_SHOWN;
  }

  error(at: Position, text: string): void {
    if (this.#isNew('error', at, text)) this.errors.push({ ...at, text });
  }

  /** `kind` is a key of `WARNINGS`, so that no warning lacks a class. */
  warn(kind: WarningKind, at: Position, text: string): void {
    if (WARNINGS[kind] === 'refused' && !this.#isStored) this.error(at, text);
    else if (this.#isNew(kind, at, text)) this.warnings.push({ ...at, text, kind });
  }

  /**
   * Runs `step`. If it throws a `FieldError`, records the error and returns undefined, so that one run reports all
   * mistakes.
   */
  attempt<Result>(step: () => Result): Result | undefined {
    try {
      return step();
    } catch (error) {
      if (!(error instanceof FieldError)) throw error;
      this.error(error.at, error.message);
      return undefined;
    }
  }

  #isNew(kind: string, at: Position, text: string): boolean {
    const key = [kind, at.file, at.line, text].join('\n');
    const isNew = !this.#listed.has(key);
    this.#listed.add(key);
    return isNew;
  }
}

export const isList = (value: Value | undefined): value is readonly Field[] => Array.isArray(value);
export const isMapping = (value: Value | undefined): value is ReadonlyMap<string, Field> => value instanceof Map;
export const itemsOf = (field: Field | undefined): readonly Field[] => (isList(field?.value) ? field.value : []);
export const entriesOf = (field: Field | undefined): [string, Field][] =>
  isMapping(field?.value) ? [...field.value] : [];

export function child(field: Field | undefined, ...keys: readonly string[]): Field | undefined {
  return keys.reduce((parent, key) => (isMapping(parent?.value) ? parent.value.get(key) : undefined), field);
}

/** Returns a scalar field as text, and '' for any other field. */
export function textOf(field: Field | undefined): string {
  return field === undefined || typeof field.value === 'object' ? '' : (field.spelling?.text ?? String(field.value));
}

/** Returns a field that holds `value`, with the position and the origin flags of the given field. */
export function derived({ at, isPrivate, hasPublicText, isRelative }: Field, value: Json | undefined): Field {
  const base = { at, isPrivate, hasPublicText, isRelative };
  if (typeof value !== 'object' || value === null) return { ...base, value: value ?? null };
  const inner = (part: Json): Field => derived({ ...base, value: null }, part);
  if (Array.isArray(value)) return { ...base, value: value.map(inner) };
  return { ...base, value: new Map(Object.entries(value).map(([key, part]) => [key, inner(part)])) };
}

/** Returns a copy of a mapping with these entries set. An undefined value removes its key. */
export function withEntries(field: Field, entries: Iterable<readonly [string, Field | undefined]>): Field {
  const value = new Map(entriesOf(field));
  for (const [key, entry] of entries) {
    if (entry === undefined) value.delete(key);
    else value.set(key, entry);
  }
  return { ...field, value };
}

export function withDefaults(field: Field, defaults: Readonly<Record<string, Json>>): Field {
  const missing = Object.entries(defaults).filter(([key]) => child(field, key)?.value == null);
  return withEntries(
    field,
    missing.map(([key, value]) => [key, derived({ at: field.at, value: null }, value)]),
  );
}

export function mapEntries(field: Field, change: (entry: Field, key: string) => Field | undefined): Field {
  return withEntries(
    field,
    entriesOf(field).map(([key, entry]) => [key, change(entry, key)]),
  );
}

export function isOmitted({ value, isOptional }: Field): boolean {
  return isOptional === true && (isList(value) ? value.length === 0 : isMapping(value) ? value.size === 0 : !value);
}

export function toJson(field: Field): Json {
  const { value } = field;
  if (isList(value)) return value.map(toJson);
  return isMapping(value)
    ? Object.fromEntries([...value].flatMap(([key, entry]) => (isOmitted(entry) ? [] : [[key, toJson(entry)]])))
    : value;
}
