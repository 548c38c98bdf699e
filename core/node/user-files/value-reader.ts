/** Turns YAML nodes into plain values. The schema, not the look of a value, decides whether it is text, a number or a boolean. */
import { isAlias, isMap, isScalar, isSeq, type Scalar, type YAMLMap } from 'yaml';
import { ENCODING_ADVICE, UNDECODABLE } from '../text-encoding.ts';
import type { FileProblem, Position } from './problem.ts';
import type { Shape } from './shape.ts';
import { isEmpty, QUOTE_ADVICE, scalarText, type YamlSource } from './yaml-source.ts';

export type KeyPath = readonly PropertyKey[];

/** Replaces a value that could not be read, so that it never passes for one that was left out. */
const UNREADABLE = Symbol('unreadable');
const DEPTH_MAX = 64;

export class ValueReader {
  readonly problems: FileProblem[] = [];
  readonly warnings: FileProblem[] = [];
  readonly #source: YamlSource;
  readonly #nodes = new Map<string, { readonly key: unknown; readonly value: unknown }>();

  constructor(source: YamlSource) {
    this.#source = source;
  }

  /** Where a setting is, or else the key of its closest parent. */
  locate(path: KeyPath, part: 'key' | 'value' = 'value'): Position {
    const entry = this.#nodes.get(JSON.stringify(path));
    if (entry !== undefined) return this.#source.positionOf(entry[part] ?? entry.key);
    return path.length === 0 ? this.#source.positionOf(this.#source.document.contents) : this.locate(path.slice(0, -1), 'key');
  }

  /** `undefined` for an empty value. */
  read(node: unknown, shape: Shape, path: KeyPath): unknown {
    if (path.length > DEPTH_MAX) return this.#refuse(node, `the file is nested more than ${DEPTH_MAX} levels deep`);
    if (isAlias(node)) return this.#refuse(node, `aliases (*name) are not allowed; write the value out, or if * is part of it, ${QUOTE_ADVICE}`);
    if (isMap(node)) return this.#map(node, shape, path);
    if (isScalar(node)) return this.#scalar(node, shape, path);
    if (!isSeq(node)) return undefined;
    const values: unknown[] = [];
    for (const item of node.items) {
      const itemPath = [...path, values.length];
      this.#nodes.set(JSON.stringify(itemPath), { key: item, value: item });
      const value = this.read(item, shape.child(values.length), itemPath);
      if (value !== undefined) values.push(value);
    }
    return values;
  }

  #map(node: YAMLMap, shape: Shape, path: KeyPath): unknown {
    const entries = new Map<string, unknown>();
    for (const pair of node.items) {
      if (!isScalar(pair.key)) return this.#refuse(pair.key, `a key must be plain text; if the braces are part of a value, ${QUOTE_ADVICE}`);
      if (node.flow === true && pair.value === null)
        return this.#refuse(pair.key, `expected \`key: value\`; if a comma or brace is part of a value, ${QUOTE_ADVICE}`);
      const typed = scalarText(pair.key);
      if (typed.includes(UNDECODABLE)) return this.#refuse(pair.key, ENCODING_ADVICE);
      const known = shape.keyFor(typed);
      const key = known ?? typed;
      const child = shape.child(key);
      this.#nodes.set(JSON.stringify([...path, key]), pair);
      const value = entries.has(key) ? this.#refuse(pair.key, 'this key appears twice; remove one') : this.read(pair.value, child, [...path, key]);
      if (value !== undefined) entries.set(key, value);
      else if (known === undefined && child.allows('object')) entries.set(key, {});
      // A misspelt key whose value looks like a comment must still be reported.
      else if (known === undefined && isScalar(pair.value) && /^#\S/.test(this.#restOfLine(pair.value))) entries.set(key, null);
    }
    return Object.fromEntries(entries);
  }

  #scalar(node: Scalar, shape: Shape, path: KeyPath): unknown {
    const text = scalarText(node);
    const isPlain = node.type === 'PLAIN';
    if (text.includes(UNDECODABLE)) return this.#refuse(node, ENCODING_ADVICE);
    if (node.tag?.startsWith('!') === true || ((node.anchor ?? node.tag) !== undefined && text === '') || (node.anchor !== undefined && shape.isVerbatim))
      return this.#refuse(node, `a leading ! or & has a meaning in YAML; ${QUOTE_ADVICE}`);
    if (isPlain && /^[“„‘].*[”“’]$/.test(text)) return this.#refuse(node, 'these are typographic quotes; use straight ones');
    if (isPlain && shape.isVerbatim) return this.#verbatim(node, path.map(String).join('.'));
    // In a list of words, such as a command, `null` and `~` are words.
    if (isEmpty(node) && (text === '' || typeof path.at(-1) !== 'number')) return text !== '' && shape.allows('null') ? null : undefined;
    return convert(node, shape);
  }

  #verbatim(node: Scalar, name: string): unknown {
    const rest = this.#restOfLine(node);
    if (/^#(\S|$)/.test(rest)) return this.#refuse(node, `${name}: it is unclear whether # is part of the value or starts a comment; ${QUOTE_ADVICE}`);
    if (this.#source.text.slice(node.range?.[0], node.range?.[1]).includes('\n'))
      return this.#refuse(node, `${name}: the next line would become part of the value; correct its indentation, or ${QUOTE_ADVICE}`);
    if (rest.startsWith('#'))
      this.warnings.push({ ...this.#source.positionOf(node), text: `${name}: # starts a comment here; if it is part of the value, ${QUOTE_ADVICE}` });
    return scalarText(node) === '' ? undefined : scalarText(node);
  }

  #restOfLine(node: Scalar): string {
    return (this.#source.text.slice(node.range?.[1]).split('\n', 1)[0] ?? '').trim();
  }

  #refuse(node: unknown, text: string): symbol {
    this.problems.push({ ...this.#source.positionOf(node), text });
    return UNREADABLE;
  }
}

function convert(node: Scalar, shape: Shape): unknown {
  const text = scalarText(node);
  const wantsNumber = shape.allows('number', 'integer');
  if ((typeof node.value === 'number' && wantsNumber) || (typeof node.value === 'boolean' && shape.allows('boolean'))) return node.value;
  if (shape.choices.includes(text)) return text;
  if (shape.allows('string')) return shape.choices.find((choice) => choice.toLowerCase() === text.toLowerCase()) ?? text;
  if (shape.allows('boolean') && /^(true|yes|on|false|no|off)$/i.test(text)) return /^(true|yes|on)$/i.test(text);
  if (wantsNumber && /^[+-]?\d+(\.\d+)?$/.test(text)) return Number(text);
  // One word is a list of one. Several words could be one entry or several, so they are left for the schema to refuse.
  if (shape.allows('array') && /^[^\s,]+$/.test(text)) return [convert(node, shape.child(0))];
  return node.value;
}
