/** Edits a cloud-init file and keeps the rest of it. cloud-init reads YAML 1.1, so existing scalars are never reinterpreted and new text is quoted. */
import { type Document, isMap, isScalar, isSeq, parseDocument, visit, YAMLMap, YAMLSeq } from 'yaml';
import { Fault } from '#core/errors/fault.ts';
import { ENCODING_ADVICE, splitLines, UNDECODABLE } from '#core/node/text-encoding.ts';
import { formatProblems } from '#core/node/user-files/problem.ts';
import { parseYaml } from '#core/node/user-files/yaml-source.ts';

export type ConfigPath = readonly (string | number)[];

export class CloudConfig {
  /** The text that was parsed. It differs from the given text only if cloud-init would misread that. */
  readonly readableText: string;
  readonly #name: string;
  readonly #document: Document;

  constructor(name: string, text: string) {
    this.#name = name;
    const lines = splitLines(text);
    const { errors, text: normalised } = parseYaml(text);
    if (errors.length > 0) throw unusable(formatProblems(name, errors));
    if (text.includes(UNDECODABLE))
      throw unusable(`${name}:${lines.findIndex((line) => line.includes(UNDECODABLE)) + 1}: ${ENCODING_ADVICE}`);
    // Normalising also changes block scalars, such as the user's scripts, so it is done only where it is needed.
    this.readableText = hasPastedSyntax(lines.join('\n')) ? normalised : text;
    this.#document = parseDocument(splitLines(this.readableText).join('\n'), { schema: 'failsafe' });
    if (isBlank(this.#document.contents)) this.#document.contents = new YAMLMap();
    if (!isMap(this.#document.contents)) throw unusable(`${name} does not consist of \`key: value\` lines`);
  }

  /** Returns the value at a path: a scalar's text, a collection's YAML node, or undefined if it is missing or blank. */
  get(path: ConfigPath): unknown {
    return isBlank(this.#document.getIn(path, true)) ? undefined : this.#document.getIn(path);
  }

  set(path: ConfigPath, value: unknown): void {
    this.#put(path, nodeOf(value));
  }

  remove(path: ConfigPath): void {
    if (this.#document.hasIn(path)) this.#document.deleteIn(path);
  }

  /** Adds text to a list unless it is there. */
  add(path: ConfigPath, text: string): void {
    if (this.get(path) === undefined) this.#put(path, new YAMLSeq());
    const list = this.get(path);
    if (!isSeq(list)) throw unusable(`${this.#name}: ${path.join('.')} must be a list`);
    if (!list.items.some((item) => isScalar(item) && item.value === text)) list.add(nodeOf(text));
  }

  toString(): string {
    // Imager writes Wi-Fi names as escaped bytes. cloud-init refuses these characters unless they stay escaped.
    return this.#document
      .toString({ lineWidth: 0 })
      .replace(/[\x7f-\x9f]/g, (character) => `\\x${character.charCodeAt(0).toString(16)}`);
  }

  #put(path: ConfigPath, node: unknown): void {
    const parentPath = path.slice(0, -1);
    if (this.get(parentPath) === undefined) this.#put(parentPath, new YAMLMap());
    const parent = this.get(parentPath);
    if (!isMap(parent)) throw unusable(`${this.#name}: ${parentPath.join('.')} must consist of \`key: value\` lines`);
    const key = String(path.at(-1));
    parent.set(/^[a-z][\w-]{5,}$/.test(key) ? key : nodeOf(key), node);
  }
}

/** Whether no-break spaces or Markdown code fences, as pasted from a web page, are part of the text's YAML syntax. */
function hasPastedSyntax(text: string): boolean {
  const document = parseDocument(text, { schema: 'failsafe' });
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
  return new Fault('RN-PROV-073', message, {
    next: 'Correct that file on the card, or write the card again with Raspberry Pi Imager.',
  });
}
