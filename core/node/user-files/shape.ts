/** What a schema expects at one place in a file, taken from its JSON Schema. */
import * as z from 'zod';

type JsonSchema = z.core.JSONSchema.JSONSchema;

/** Normalises a key for comparison by removing letter case and separators, so that `Time-Zone` matches `time_zone`. */
export function foldKey(key: string): string {
  return key.toLowerCase().replace(/[\s_-]/g, '');
}

export class Shape {
  /** The schemas that apply at this place, with unions flattened into their alternatives. */
  readonly #options: readonly JsonSchema[];
  /**
   * How an untyped value such as 3.10 or 007 is read at this place and below: `keep` reads it as text, and `check`
   * refuses it.
   */
  readonly spelling: unknown;

  constructor(schemas: readonly (JsonSchema | boolean | undefined)[], inherited?: unknown) {
    this.#options = schemas.flatMap(alternatives);
    this.spelling = this.#options.find((option) => 'spelling' in option)?.['spelling'] ?? inherited;
  }

  static of(schema: z.ZodType): Shape {
    return new Shape([z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' })]);
  }

  get description(): string | undefined {
    return this.#options.find(({ description }) => description !== undefined)?.description;
  }

  get isVerbatim(): boolean {
    return this.#options.some((option) => option['verbatim'] === true);
  }

  /** The value of a key that is written without one; undefined if the schema defines none. */
  get empty(): unknown {
    return this.#options.find((option) => 'empty' in option)?.['empty'];
  }

  get keys(): readonly string[] {
    return [...new Set(this.#options.flatMap(({ properties = {} }) => Object.keys(properties)))];
  }

  /** The strings that the schema allows as `enum` or `const` values. */
  get choices(): readonly string[] {
    return this.#options
      .flatMap((option) => option.enum ?? [option.const])
      .filter((choice) => typeof choice === 'string');
  }

  allows(...types: readonly string[]): boolean {
    return this.#options.some(({ type }) => [type].flat().some((name) => name !== undefined && types.includes(name)));
  }

  child(key: PropertyKey): Shape {
    if (typeof key === 'number')
      return new Shape(
        this.#options.flatMap(({ prefixItems, items }) => [prefixItems?.[key] ?? items].flat()),
        this.spelling,
      );
    return new Shape(
      this.#options.map(({ properties = {}, additionalProperties }) =>
        Object.hasOwn(properties, key) ? properties[String(key)] : additionalProperties,
      ),
      this.spelling,
    );
  }

  /** Returns the schema's key for a key as the user typed it, or undefined if it is unknown. */
  keyFor(typed: string): string | undefined {
    const { keys } = this;
    return keys.includes(typed) ? typed : keys.find((key) => this.#spellings(key).includes(foldKey(typed)));
  }

  /**
   * Returns the names and aliases, normalised by `foldKey`, of all free-text keys in this object and its nested
   * objects.
   */
  verbatimKeys(): readonly string[] {
    return this.keys.flatMap((key) =>
      this.child(key).isVerbatim ? this.#spellings(key) : this.child(key).verbatimKeys(),
    );
  }

  #spellings(key: string): readonly string[] {
    const aliases = this.child(key).#options.flatMap((option) => option['aliases']);
    return [key, ...aliases.filter((alias) => typeof alias === 'string')].map(foldKey);
  }
}

function alternatives(schema: JsonSchema | boolean | undefined): readonly JsonSchema[] {
  if (typeof schema !== 'object') return [];
  return [schema, ...[...(schema.anyOf ?? []), ...(schema.oneOf ?? []), ...(schema.allOf ?? [])].flatMap(alternatives)];
}
