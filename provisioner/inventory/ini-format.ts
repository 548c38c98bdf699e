/** Ansible's INI inventories. A plain list of hosts is such a file without sections. */
import type { Position } from '#core/node/user-files/problem.ts';
import { isShortKey } from './connection.ts';
import type { Inventory, Variables } from './model.ts';
import { addPattern } from './ranges.ts';

const SECTION = /^\[\s*([^:\]\s]+)(?::(\w+))?\s*\]\s*(?:[#;].*)?$/;
/** A shell word, a comment, or an unmatched quote. */
const TOKEN = /[#;].*|(?:[^\s"'#\\]|\\.|"(?:[^"\\]|\\.)*"|'[^']*')+|\S/g;

export function readIni(inventory: Inventory, lines: readonly string[]): void {
  let group = 'ungrouped';
  let kind = 'hosts';
  const declared = new Set(['all', 'ungrouped']);
  const used = new Map<string, Position>();
  for (const [index, typed] of lines.entries()) {
    const line = typed.trim();
    if (/^([#;]|$)/.test(line)) continue;
    const at = { line: index + 1, column: typed.indexOf(line) + 1 };
    const section = SECTION.exec(line);
    if (section !== null) {
      group = section[1] ?? '';
      kind = section[2]?.toLowerCase() ?? 'hosts';
      inventory.group(group);
      if (kind === 'vars') used.set(group, at);
      else if (kind === 'hosts' || kind === 'children') declared.add(group);
      else inventory.report(at, `expected [${group}], [${group}:vars] or [${group}:children]`);
    } else if (kind === 'hosts') readHost(inventory, line, group, at);
    else if (kind === 'vars') readVariable(inventory, line, group, at);
    else if (kind === 'children') {
      const child = line.replace(/[#;].*/, '').trim();
      used.set(child, at);
      inventory.addChild(group, child, at);
    }
  }
  for (const [name, at] of used)
    if (!declared.has(name))
      inventory.report(at, `there is no group "${name}"; correct the name, or add a [${name}] section`);
}

function readHost(inventory: Inventory, line: string, group: string, at: Position): void {
  const [pattern, ...words] = [...line.matchAll(TOKEN)].filter(([word]) => !/^[#;]/.test(word));
  const variables: Variables = new Map();
  for (const { 0: word, index } of words) {
    const wordAt = { line: at.line, column: at.column + index };
    const [, key, text = ''] = /^([^=]+)=(.*)$/.exec(unquote(word)) ?? [];
    if (key === undefined)
      return inventory.report(
        wordAt,
        /^["']$/.test(word)
          ? 'this quote is not closed'
          : 'expected one host per line, then key=value with no spaces around =',
      );
    if (!isShortKey(key)) variables.set(key, { text: literal(text), at: wordAt, keyAt: wordAt });
  }
  const name = unquote(pattern?.[0] ?? '');
  if (name.includes('=')) inventory.report(at, `a variable belongs after a host, or in a [${group}:vars] section`);
  else addPattern(inventory, name, { group, variables, at });
}

function readVariable(inventory: Inventory, line: string, group: string, at: Position): void {
  const [, key, text = ''] = /^([^=\s]+)\s*=\s*(.*)$/.exec(line) ?? [];
  if (key === undefined) inventory.report(at, 'expected key=value in a :vars section');
  else
    inventory.group(group).variables.set(key, {
      text: /^["']/.test(text) ? literal(text) : text.replace(/\s[#;].*/, '').trim(),
      at,
      keyAt: at,
    });
}

function unquote(word: string): string {
  return word.replace(
    /\\([\s"'#\\])|"((?:[^"\\]|\\.)*)"|'([^']*)'/g,
    (_match: string, escaped?: string, double?: string, single?: string) =>
      escaped ?? double?.replace(/\\(["\\])/g, '$1') ?? single ?? '',
  );
}

/** Removes the quotes around a value, as Ansible does when it evaluates the value as a Python literal. */
function literal(text: string): string {
  return /^(["'])(.*?)\1\s*(?:[#;].*)?$/.exec(text)?.[2] ?? text;
}
