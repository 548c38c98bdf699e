/** YAML as Compose reads it: with merge keys, `!reset` and `!override`, and the numbers and dates of YAML 1.1. */
import { isAlias, isMap, isScalar, isSeq, type Scalar as YamlScalar } from 'yaml';
import type { Position } from '#core/node/user-files/problem.ts';
import { parseYaml, scalarText, type YamlSource } from '#core/node/user-files/yaml-source.ts';
import { entriesOf, type Field, FieldError, isList, isMapping } from './field.ts';

/** The most values in one YAML file, counted after aliases are expanded. */
const FIELDS_MAX = 100_000;
const REPAIRS_MAX = 50;
/** Each repair parses the file again, so a large file gets fewer repairs. */
const REPARSED_CHARACTERS_MAX = 2 * 1024 * 1024;
const INTEGER = /^([-+]?)(0x[\da-f]+|0b[01]+|0o?[0-7]+|0|[1-9]\d*)$/i;
const FLOAT = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:e[-+]?\d+)?$/i;
const TIMESTAMP = /^(\d{4})-(\d\d?)-(\d\d?)(?:([Tt ])(\d\d?):(\d\d?):(\d\d?)(\.\d+)?(Z|[-+]\d\d:\d\d)?)?$/;

export function parseFields(text: string, file: string): Field {
  const { document, errors, positionOf } = parseLeniently(text);
  if (errors[0] !== undefined)
    throw new FieldError({ line: errors[0].line, column: errors[0].column, file }, errors[0].text);
  const anchors = new Map<string, { readonly field: Field; readonly size: number }>();
  let count = 0;

  const convert = (node: unknown, at: Position): Field => {
    if (isAlias(node)) {
      const anchor = anchors.get(node.source);
      if (anchor === undefined)
        throw new FieldError(
          at,
          `no anchor &${node.source} is complete above this line; define it first, or quote the value`,
        );
      count += anchor.size;
      if (count > FIELDS_MAX)
        throw new FieldError(at, `the aliases expand to more than ${String(FIELDS_MAX)} values; use fewer`);
      return { ...anchor.field, at };
    }
    if (!isScalar(node) && !isSeq(node) && !isMap(node)) return { value: null, at };
    const before = count++;
    const content = isScalar(node)
      ? scalar(node)
      : {
          value: isSeq(node)
            ? node.items
                .map((item) => convert(item, { ...positionOf(item), file }))
                .filter(({ tag }) => tag !== 'reset')
            : mapping(node.items),
        };
    const field: Field = {
      ...content,
      at,
      tag: node.tag === '!reset' ? 'reset' : node.tag === '!override' ? 'override' : undefined,
    };
    if (node.anchor !== undefined) anchors.set(node.anchor, { field, size: count - before });
    return field;
  };

  const mapping = (
    pairs: readonly { readonly key: unknown; readonly value: unknown }[],
  ): ReadonlyMap<string, Field> => {
    const entries = new Map<string, Field>();
    for (const { key, value } of pairs) {
      const at = { ...positionOf(key), file };
      const name = isScalar(key) ? scalarText(key) : convert(key, at).value;
      if (typeof name !== 'string')
        throw new FieldError(at, 'a key must be text; put a value that starts with { or [ in quotes');
      const field = convert(value, at);
      if (name !== '<<') entries.set(name, field);
      else
        for (const source of isList(field.value) ? field.value : [field]) {
          if (!isMapping(source.value))
            throw new FieldError(at, '<< needs a mapping or a list of mappings, such as *defaults');
          for (const [inherited, entry] of entriesOf(source))
            if (!entries.has(inherited)) entries.set(inherited, entry);
        }
    }
    return entries;
  };

  return convert(document.contents, { line: 1, column: 1, file });
}

/**
 * Parses YAML, inserting spaces to repair what only Compose accepts: a comment right after a quote, and any indentation
 * inside quotes and brackets. The spaces change no value.
 */
export function parseLeniently(typed: string): YamlSource {
  const original = parseYaml(typed);
  let source = original;
  for (let repairs = 0; source.errors.length > 0; repairs++) {
    const { text, document } = source;
    const { message = '', pos: [start = 0] = [] } = document.errors[0] ?? {};
    const nextLine = start + text.slice(start).search(/\S/);
    const isContinuation =
      /^Missing closing ["']quote|sufficiently indented/.test(message) && /\n *$/.test(text.slice(0, nextLine));
    const comments = document.errors.filter(isCommentWithoutSpace).map(({ pos }) => pos[0]);
    const offsets = comments[0] === start ? comments : isContinuation && nextLine >= start ? [nextLine] : [];
    const mayRepair = repairs < REPAIRS_MAX && repairs * text.length < REPARSED_CHARACTERS_MAX;
    if (offsets.length === 0 || !mayRepair) return original;
    const pieces = [0, ...offsets].map((offset, index) => text.slice(offset, offsets[index]));
    source = parseYaml(pieces.join(' '.repeat(isContinuation ? 32 : 1)));
  }
  return source;
}

const isCommentWithoutSpace = ({ message }: Error): boolean => message.startsWith('Comments must be separated');

export function scalar(node: YamlScalar): Pick<Field, 'value' | 'spelling'> {
  const typed = scalarText(node);
  if (node.type !== 'PLAIN' || node.tag === 'tag:yaml.org,2002:str') return { value: typed };
  if (/^(?:|~|null|Null|NULL)$/.test(typed)) return { value: null };
  if (/^(?:true|True|TRUE|false|False|FALSE)$/.test(typed)) return { value: typed.toLowerCase() === 'true' };
  const digits = /^[-+\d]/.test(typed) ? typed.replaceAll('_', '') : typed;
  const [, sign, magnitude] = INTEGER.exec(digits) ?? [];
  if (magnitude !== undefined) {
    const whole = BigInt(magnitude.replace(/^0(?=\d)/, '0o')) * (sign === '-' ? -1n : 1n);
    if (whole < 2n ** 64n && whole >= -(2n ** 63n))
      return { value: Number(whole), spelling: { typed, text: String(whole) } };
  }
  if (FLOAT.test(digits) && Number.isFinite(Number(digits)))
    return { value: Number(digits), spelling: { typed, text: floatText(Number(digits)) } };
  return timestamp(typed) ?? { value: typed };
}

/** Formats a float as Go's `%v` does. */
function floatText(value: number): string {
  const [mantissa = '', exponent = ''] = value.toExponential().split('e');
  if (Object.is(value, -0)) return '-0';
  return Number(exponent) < -4 || Number(exponent) >= 6
    ? `${mantissa}e${exponent.slice(0, 1)}${exponent.slice(1).padStart(2, '0')}`
    : String(value);
}

function timestamp(typed: string): Pick<Field, 'value' | 'spelling'> | undefined {
  const [, year, month = '', day = '', separator = ' ', hour = '', minute = '', second = '', fraction = '', zone] =
    TIMESTAMP.exec(typed) ?? [];
  if (year === undefined || (separator === ' ') !== (zone === undefined)) return undefined;
  const pad = (parts: readonly string[]): string[] => parts.map((part) => part.padStart(2, '0'));
  const date = pad([year, month, day]).join('-');
  const time = pad([hour, minute, second]).join(':') + fraction.replace(/\.?0*$/, '');
  if (new Date(`${date}T${time}Z`).getUTCDate() !== Number(day)) return undefined;
  const offset = zone === undefined || zone === 'Z' ? undefined : zone.replace(':', '');
  return {
    value: `${date}T${time}${zone ?? 'Z'}`,
    spelling: { typed, text: `${date} ${time} ${offset ?? '+0000'} ${offset ?? 'UTC'}` },
  };
}
