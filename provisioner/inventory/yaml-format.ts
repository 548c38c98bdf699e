/** YAML inventories: a list or a `hosts:` block, whose keys are checked strictly, and Ansible's groups. */
import { isAlias, isMap, isScalar, isSeq, type Pair, visit } from 'yaml';
import type { Position } from '#core/node/user-files/problem.ts';
import { foldKey } from '#core/node/user-files/shape.ts';
import { isEmpty, parseYaml, QUOTE_ADVICE, scalarText, type YamlSource } from '#core/node/user-files/yaml-source.ts';
import { nearest } from '#core/terminal/suggest.ts';
import { OWN_KEYS } from './connection.ts';
import type { Inventory, Variable, Variables } from './model.ts';
import { addPattern, expandRanges } from './ranges.ts';

const GROUP_KEYS = ['hosts', 'children', 'vars'];

export class YamlInventoryReader {
  readonly #inventory: Inventory;
  readonly #source: YamlSource;
  readonly #file: { readonly file?: string };
  readonly #aliased = new Map<unknown, unknown>();

  /** `file` names a variable file; the inventory itself needs no name. */
  constructor(inventory: Inventory, text: string, file?: string) {
    this.#inventory = inventory;
    this.#source = parseYaml(text);
    this.#file = file === undefined ? {} : { file };
    for (const error of this.#source.errors) inventory.report({ ...error, ...this.#file }, error.text);
    if (this.#source.errors.length === 0) this.#resolveAliases();
  }

  readHosts(): void {
    if (this.#inventory.problems.length > 0) return;
    const root = this.#source.document.contents;
    if (isSeq(root)) return this.#hosts(root, 'all');
    for (const pair of this.#pairs(root, '"hosts:" with a list or a map of machines')) {
      const key = keyOf(pair);
      if (foldKey(key) === 'hosts') this.#hosts(pair.value, null);
      else if (key === 'plugin' && isScalar(pair.value))
        return this.#report(
          pair.key,
          'inventory plugins are not run; use the output of `ansible-inventory --list --yaml`',
        );
      else if (isGroup(pair.value)) this.#group(key, pair.value);
      else this.#report(pair.key, unknownKey(key, ['hosts', 'all']));
    }
  }

  /** Reads the text as a variable file of `group_vars` or `host_vars`. */
  readVariables(): Variables {
    return this.#source.errors.length > 0 ? new Map() : this.#variables(this.#source.document.contents);
  }

  /**
   * Records the node that each YAML alias refers to. Aliases are allowed for variables, but are never expanded in host
   * lists or groups, so a small file cannot expand to a huge one.
   */
  #resolveAliases(): void {
    const anchors = new Map<string, unknown>();
    visit(this.#source.document, {
      Node: (_key, node) => {
        if (!isAlias(node)) anchors.set(node.anchor ?? '', node);
        else if (anchors.has(node.source)) this.#aliased.set(node, anchors.get(node.source));
        else this.#report(node, `this alias has no anchor; if * is part of the value, ${QUOTE_ADVICE}`);
      },
    });
  }

  #group(name: string, node: unknown): void {
    const group = this.#inventory.group(name);
    for (const pair of this.#pairs(node, 'a group with hosts:, children: or vars:')) {
      const key = foldKey(keyOf(pair));
      if (key === 'hosts') this.#hosts(pair.value, name);
      else if (key === 'vars')
        for (const [variable, value] of this.#variables(pair.value)) group.variables.set(variable, value);
      else if (key !== 'children') this.#report(pair.key, unknownKey(keyOf(pair), GROUP_KEYS));
      else
        for (const child of this.#named(pair.value, 'group names, each followed by a colon')) {
          this.#inventory.addChild(name, keyOf(child), this.#at(child.key));
          this.#group(keyOf(child), child.value);
        }
    }
  }

  /**
   * Adds the hosts of a list or map to `group`, which is null for a top-level `hosts:` block outside Ansible's groups.
   */
  #hosts(node: unknown, group: string | null): void {
    if (isSeq(node)) return node.items.forEach((item) => this.#listed(item, group ?? 'all'));
    for (const pair of this.#named(node, 'a list or a map of machines')) {
      const at = this.#at(pair.key);
      const variables =
        isScalar(pair.value) && !isEmpty(pair.value)
          ? new Map([['ansible_host', this.#variable(pair)]])
          : this.#variables(pair.value);
      if (keyOf(pair) === '') this.#report(pair.key, 'the name of a machine must be plain text');
      else if (group === null) this.#addOwn(keyOf(pair), 'all', this.#checked(variables, OWN_KEYS), at);
      else addPattern(this.#inventory, keyOf(pair), { group, variables, at });
    }
  }

  #listed(item: unknown, group: string): void {
    if (isEmpty(item)) return;
    if (isAlias(item))
      return this.#report(item, `aliases (*${item.source}) cannot stand for hosts; write the value out`);
    if (isScalar(item)) return this.#addOwn(scalarText(item), group, new Map(), this.#at(item));
    const variables = this.#checked(this.#variables(item), ['name', ...OWN_KEYS]);
    const name = (variables.get('name') ?? variables.get('host') ?? variables.get('ansible_host'))?.text;
    variables.delete('name');
    if (typeof name === 'string') this.#addOwn(name, group, variables, this.#at(item));
    else this.#report(item, 'this machine has neither "host" nor "name"');
  }

  #addOwn(pattern: string, group: string, variables: Variables, at: Position): void {
    for (const name of expandRanges(this.#inventory, pattern, at))
      if (group === 'all' && this.#inventory.hosts.has(name))
        return this.#inventory.report(at, `"${name}" is named twice; remove one`);
      else this.#inventory.addHost(name, group, variables, at);
  }

  #checked(variables: Variables, known: readonly string[]): Variables {
    const checked: Variables = new Map();
    for (const [typed, variable] of variables) {
      const key = /^ansible_/i.test(typed)
        ? typed.toLowerCase()
        : known.find((name) => foldKey(name) === foldKey(typed));
      if (/^(sudo_)?password$/i.test(typed))
        this.#inventory.report(
          variable.keyAt,
          `"${typed}" puts a secret into the file; use ${typed}_file, or --ask-password`,
        );
      else if (key === undefined) this.#inventory.report(variable.keyAt, unknownKey(typed, known));
      else if (checked.has(key)) this.#inventory.report(variable.keyAt, 'this key appears twice; remove one');
      else checked.set(key, variable);
    }
    return checked;
  }

  #variables(node: unknown, merged: Set<unknown> = new Set()): Variables {
    const map = this.#aliased.get(node) ?? node;
    if (merged.has(map)) return new Map();
    merged.add(map);
    const pairs = this.#pairs(map, '`key: value` lines');
    const bases = pairs
      .filter((pair) => keyOf(pair) === '<<')
      .flatMap(({ value }) => (isSeq(value) ? value.items : [value]));
    const variables: Variables = new Map(bases.flatMap((base) => [...this.#variables(base, merged)]).reverse());
    for (const pair of pairs)
      if (keyOf(pair) !== '<<' && !isEmpty(pair.value)) variables.set(keyOf(pair), this.#variable(pair));
    return variables;
  }

  #variable({ key, value }: Entry): Variable {
    const node = this.#aliased.get(value) ?? value;
    const isText = isScalar(node) && (node.tag === '!unsafe' || node.tag?.startsWith('!') !== true);
    return { text: isText ? scalarText(node) : null, keyAt: this.#at(key), at: this.#at(value) };
  }

  /** Returns the entries of a map of names. A single name counts as a map with one entry. */
  #named(node: unknown, expected: string): readonly Entry[] {
    return isScalar(node) && !isEmpty(node) && !/\s/.test(scalarText(node))
      ? [{ key: node, value: null }]
      : this.#pairs(node, expected);
  }

  #pairs(node: unknown, expected: string): readonly Entry[] {
    if (isMap(node)) return node.items;
    if (!isEmpty(node)) this.#report(node, `expected ${expected}`);
    return [];
  }

  #at(node: unknown): Position {
    return { ...this.#source.positionOf(node), ...this.#file };
  }

  #report(node: unknown, text: string): void {
    this.#inventory.report(this.#at(node), text);
  }
}

type Entry = Pick<Pair, 'key' | 'value'>;

function isGroup(node: unknown): boolean {
  return (
    isEmpty(node) ||
    (isMap(node) &&
      (node.items.length === 0 || node.items.some((pair) => nearest(keyOf(pair), GROUP_KEYS) !== undefined)))
  );
}

function keyOf({ key }: Entry): string {
  return isScalar(key) ? scalarText(key) : '';
}

function unknownKey(key: string, known: readonly string[]): string {
  const near = nearest(key, known);
  return `"${key}" is not known here${near === undefined ? `; known are ${known.join(', ')}` : ` (did you mean "${near}"?)`}`;
}
