/** What the values in expressions mean: as text, lists, numbers and truth values. Pure. */

/**
 * The version of the rules for expressions. 2 is current; 1 applies to workflows that an earlier release saved, so that
 * they keep their meaning.
 */
export type Rules = 1 | 2;

/** A JSON number that JavaScript would round or spell differently. `JSON.stringify` writes it as it came. */
interface RawNumber {
  readonly rawJSON: string;
}

const json = JSON as unknown as {
  parse(
    text: string,
    reviver: (key: string, value: unknown, context: { readonly source?: string }) => unknown,
  ): unknown;
  rawJSON(text: string): RawNumber;
  isRawJSON(value: unknown): value is RawNumber;
};

const NUMBER = { 1: /^\s*-?\d+(\.\d+)?\s*$/, 2: /^\s*[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?\s*$/i };
const INTEGER = /^\s*[+-]?\d+\s*$/;
const TRUTH_WORD = /^(true|yes|on|false|no|off)$/i;

export function toText(value: unknown): string {
  if (value === null || value === undefined) return '';
  return typeof value === 'string' ? value : JSON.stringify(value);
}

/**
 * Throws if a value has bytes that were not valid UTF-8. Output is decoded as UTF-8, so such bytes would reach the next
 * step changed.
 */
export function requireText(value: unknown, rules: Rules): void {
  if (rules === 2 && toText(value).includes('\ufffd'))
    throw new Error(
      'the value has bytes that are not UTF-8; convert it with iconv or base64, or pass it with `upload` and `download`',
    );
}

/**
 * Returns whether a value counts as true in a condition. Commands print text, so words such as `false` and `0` are
 * false too.
 */
export function isTrue(value: unknown, rules: Rules): boolean {
  if (rules === 1) return !['', 'false', '0', '[]'].includes(toText(value));
  return !/^(|false|no|off|null|none|-?0+(\.0+)?|\[\s*\])$/i.test(toText(value).trim());
}

/**
 * Parses JSON, keeping the exact spelling of numbers that JavaScript would change. Returns undefined if the text is not
 * JSON.
 */
export function parseJson(text: string, rules: Rules): unknown {
  const isChanged = (value: number, source: string): boolean =>
    String(value) !== source && (rules === 2 || INTEGER.test(source));
  try {
    return json.parse(text, (_, value, { source = '' }) =>
      typeof value === 'number' && isChanged(value, source) ? json.rawJSON(source) : value,
    );
  } catch {
    return undefined;
  }
}

/**
 * Converts raw JSON numbers in a value to ordinary values, for an API or a worker. An integer too long for a JavaScript
 * number becomes text.
 */
export function toPlain(value: unknown): unknown {
  if (json.isRawJSON(value)) return INTEGER.test(value.rawJSON) ? value.rawJSON : Number(value.rawJSON);
  if (Array.isArray(value)) return value.map(toPlain);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, toPlain(item)]));
}

/** Converts a value to a list. Text is read as a JSON array, or else as one item on each non-blank line. */
export function toList(value: unknown, rules: Rules): readonly unknown[] {
  const data = typeof value === 'string' ? parseJson(value, rules) : value;
  if (Array.isArray(data)) return data;
  return toText(value)
    .split(/\r?\n/)
    .filter((line) => line.trim() !== '');
}

/**
 * Returns a whole number as text for shell arithmetic, without the leading zeros that a shell would read as octal.
 * Throws for any other value.
 */
export function toInteger(value: unknown): string {
  if (!INTEGER.test(toText(value)))
    throw new Error(`shell arithmetic needs a whole number, and the value is ${show(value)}`);
  return BigInt(toText(value)).toString();
}

/**
 * Implements `==` in expressions. Under rules 2, two texts are compared only as text, so that version 3.10 is not 3.1.
 */
export function isEqual(left: unknown, right: unknown, rules: Rules): boolean {
  const a = toText(left);
  const b = toText(right);
  const sides = [left, right];
  if (a === b) return true;
  if (rules === 2 && sides.some((side) => typeof side === 'boolean') && TRUTH_WORD.test(a) && TRUTH_WORD.test(b))
    return isTrue(a, 2) === isTrue(b, 2);
  const isNumeric = rules === 1 || sides.some((side) => typeof side === 'number' || json.isRawJSON(side));
  return isNumeric && NUMBER[rules].test(a) && NUMBER[rules].test(b) && difference(a, b) === 0;
}

/**
 * Compares two values for `<` and `>`. Returns a negative number if `left` comes first, and NaN if they have no order,
 * as with the output of a skipped step.
 */
export function order(left: unknown, right: unknown, rules: Rules): number {
  const a = toText(left);
  const b = toText(right);
  const numbers = [a, b].filter((text) => NUMBER[rules].test(text)).length;
  if (numbers === 2) return difference(a, b);
  if (a === b) return 0;
  if (rules === 2) {
    if (left === null || right === null) return Number.NaN;
    if ([a, b].every((text) => /^v?\d+(\.\d+)*$/.test(text)))
      return a.replace('v', '').localeCompare(b.replace('v', ''), 'en', { numeric: true });
    const units = [a, b].map((text) => /^-?[\d.]+ ?([%°a-z]+)$/i.exec(text)?.[1]);
    const amounts = [a, b].map(Number.parseFloat);
    if (units[0] !== undefined && units[0] === units[1]) return (amounts[0] ?? 0) - (amounts[1] ?? 0);
    if (numbers === 1 || units.some((unit) => unit !== undefined))
      throw new Error(`cannot compare ${show(left)} with ${show(right)}; use plain numbers`);
  }
  return numbers === 1 ? Number.NaN : a < b ? -1 : 1;
}

function difference(a: string, b: string): number {
  return INTEGER.test(a) && INTEGER.test(b) ? Number(BigInt(a) - BigInt(b)) : Number(a) - Number(b);
}

export function show(value: unknown): string {
  return JSON.stringify(toText(value).slice(0, 60));
}
