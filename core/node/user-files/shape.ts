/** What a schema expects at one place in a file, taken from its JSON Schema. */
import * as z from 'zod';

type JsonSchema = z.core.JSONSchema.JSONSchema;

/** Keys match whatever their letter case and separators: `Time-Zone` is `time_zone`. */
export function foldKey(key: string): string {
  return key.toLowerCase().replace(/[\s_-]/g, '');
}

export class Shape {
  /** Unions are flattened into their alternatives. */
  readonly #options: readonly JsonSchema[];
  /** What becomes of a value such as 3.10 or 007 here and below, where the schema names no type. */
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

  /** What a key without a value stands for. */
  get empty(): unknown {
    return this.#options.find((option) => 'empty' in option)?.['empty'];
  }

  get keys(): readonly string[] {
    return [...new Set(this.#options.flatMap(({ properties = {} }) => Object.keys(properties)))];
  }

  /** The words of an enumeration. */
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

  /** The schema's spelling of a typed key. */
  keyFor(typed: string): string | undefined {
    const { keys } = this;
    return keys.includes(typed) ? typed : keys.find((key) => this.#spellings(key).includes(foldKey(typed)));
  }

  /** Folded spellings of the verbatim keys in this object and the objects nested in it. */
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
