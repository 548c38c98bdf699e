/** Edits a cloud-init file and keeps the rest of it. cloud-init reads YAML 1.1, so existing scalars are never reinterpreted and new text is quoted. */
import { type Document, isMap, isScalar, isSeq, parseDocument, type Scalar, visit, YAMLMap, YAMLSeq } from 'yaml';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { ENCODING_ADVICE, splitLines, UNDECODABLE } from '#core/node/text-encoding.ts';
import { formatProblems } from '#core/node/user-files/problem.ts';
import { LINEAR_TIME, parseYaml } from '#core/node/user-files/yaml-source.ts';

export type ConfigPath = readonly (string | number)[];

export class CloudConfig {
  /** The text that was parsed. It differs from the given text only if cloud-init would misread that. */
  readonly readableText: string;
  readonly #name: string;
  readonly #document: Document;
  /** How each scalar of the given text was typed. Scalars that an edit added are absent. */
  readonly #typed = new Map<unknown, { readonly source: string; readonly offset: number }>();
  readonly #parsedText: string;
  #isEdited = false;

  constructor(name: string, text: string) {
    this.#name = name;
    const lines = splitLines(text);
    const { errors, text: normalised } = parseYaml(text);
    if (errors.length > 0) throw unusable(formatProblems(name, errors));
    if (text.includes(UNDECODABLE))
      throw unusable(`${name}:${lines.findIndex((line) => line.includes(UNDECODABLE)) + 1}: ${ENCODING_ADVICE}`);
    // Normalising also changes block scalars, such as the user's scripts, so it is done only where it is needed.
    this.readableText = hasPastedSyntax(lines.join('\n')) ? normalised : text;
    this.#parsedText = splitLines(this.readableText).join('\n');
    this.#document = parseDocument(this.#parsedText, { ...LINEAR_TIME, schema: 'failsafe' });
    visit(this.#document, {
      Scalar: (_, node) => {
        const [offset = 0, end = 0] = node.range ?? [];
        this.#typed.set(node, { source: this.#parsedText.slice(offset, end), offset });
      },
    });
    if (isBlank(this.#document.contents)) this.#document.contents = new YAMLMap();
    if (!isMap(this.#document.contents)) throw unusable(`${name} does not consist of \`key: value\` lines`);
  }

  get isEdited(): boolean {
    return this.#isEdited;
  }

  /** Returns the value at a path: a scalar's text, a collection's YAML node, or undefined if it is missing or blank. */
  get(path: ConfigPath): unknown {
    return isBlank(this.#document.getIn(path, true)) ? undefined : this.#document.getIn(path);
  }

  /** Returns the keys of the mapping at a path, or none if there is no mapping. */
  keys(path: ConfigPath): readonly string[] {
    return this.#keyNodes(path).map((key) => String(key.value));
  }

  /** Returns the scalar at a path as it was typed, with quotes and escapes. Empty if it was not in the given text. */
  source(path: ConfigPath): string {
    return this.#typed.get(this.#document.getIn(path, true))?.source ?? '';
  }

  /** Like `source`, for the path's last key. */
  keySource(path: ConfigPath): string {
    return this.#typed.get(this.#keyNode(path))?.source ?? '';
  }

  /** Prefixes a message with the file's name and the line of the path's last key. */
  located(path: ConfigPath, message: string): string {
    const key = this.#typed.get(this.#keyNode(path));
    if (key === undefined) return `${this.#name}: ${message}`;
    return `${this.#name}:${this.#parsedText.slice(0, key.offset).split('\n').length}: ${message}`;
  }

  refusal(path: ConfigPath, message: string): Fault {
    return unusable(this.located(path, message));
  }

  /** Quotes the scalar at a path if cloud-init would not read it as text, as with `01234567` or `NO`. */
  keepAsText(path: ConfigPath): void {
    if (this.get(path) !== undefined) this.#quoteUnlessText(this.#document.getIn(path, true));
  }

  /** Like `keepAsText`, for the path's last key. */
  keepKeyAsText(path: ConfigPath): void {
    this.#quoteUnlessText(this.#keyNode(path));
  }

  /** Replaces the path's last key, which must be in quotes. */
  rename(path: ConfigPath, name: string): void {
    const key = this.#keyNode(path);
    if (key === undefined) return;
    key.value = name;
    this.#isEdited = true;
  }

  set(path: ConfigPath, value: unknown): void {
    this.#put(path, nodeOf(value));
  }

  remove(path: ConfigPath): void {
    if (!this.#document.hasIn(path)) return;
    this.#document.deleteIn(path);
    this.#isEdited = true;
  }

  /** Adds text to a list unless it is there. */
  add(path: ConfigPath, text: string): void {
    if (this.get(path) === undefined) this.#put(path, new YAMLSeq());
    const list = this.get(path);
    if (!isSeq(list)) throw unusable(`${this.#name}: ${path.join('.')} must be a list`);
    if (list.items.some((item) => isScalar(item) && item.value === text)) return;
    list.add(nodeOf(text));
    this.#isEdited = true;
  }

  toString(): string {
    // Imager writes Wi-Fi names as escaped bytes. cloud-init refuses these characters unless they stay escaped.
    return this.#document
      .toString({ lineWidth: 0 })
      .replace(/[\x7f-\x9f]/g, (character) => `\\x${character.charCodeAt(0).toString(16)}`);
  }

  #keyNodes(path: ConfigPath): readonly Scalar[] {
    const map = this.get(path);
    return isMap(map) ? map.items.map(({ key }) => key).filter((key) => isScalar(key)) : [];
  }

  #keyNode(path: ConfigPath): Scalar | undefined {
    return this.#keyNodes(path.slice(0, -1)).find((key) => key.value === path.at(-1));
  }

  #quoteUnlessText(node: unknown): void {
    if (!isScalar(node) || node.type !== 'PLAIN') return;
    const { contents } = parseDocument(String(node.value), { version: '1.1' });
    if (isScalar(contents) && typeof contents.value === 'string') return;
    node.type = 'QUOTE_DOUBLE';
    this.#isEdited = true;
  }

  #put(path: ConfigPath, node: unknown): void {
    this.#isEdited = true;
    const parentPath = path.slice(0, -1);
    if (this.get(parentPath) === undefined) this.#put(parentPath, new YAMLMap());
    const parent = this.get(parentPath);
    if (!isMap(parent)) throw unusable(`${this.#name}: ${parentPath.join('.')} must consist of \`key: value\` lines`);
    const key = String(path.at(-1));
    parent.set(/^[a-z][\w-]{5,}$/.test(key) ? parseDocument(key).contents : nodeOf(key), node);
  }
}

/** Whether no-break spaces or Markdown code fences, as pasted from a web page, are part of the text's YAML syntax. */
function hasPastedSyntax(text: string): boolean {
  const document = parseDocument(text, { ...LINEAR_TIME, schema: 'failsafe' });
  let isPasted = document.errors.length > 0;
  visit(document, {
    Scalar: (_, { type, source = '' }) => {
      if (type === 'PLAIN' && /(?:^|[:-])\u00a0/.test(source)) isPasted = true;
    },
  });
  return isPasted;
}

function nodeOf(value: unknown): unknown {
  return parseDocument(JSON.stringify(value), { schema: 'failsafe' }).contents;
}

function isBlank(node: unknown): boolean {
  return (
    node === null ||
    node === undefined ||
    (isScalar(node) && node.type === 'PLAIN' && /^(|~|null)$/.test(node.source ?? ''))
  );
}

function unusable(message: string): Fault {
  return new Fault(ERROR_CODE.systemImageUnusable, message, {
    next: 'Correct that file on the card, or write the card again with Raspberry Pi Imager.',
  });
}
