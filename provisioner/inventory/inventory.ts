/** Reads an inventory in any of its formats, told apart by content, and selects hosts from it. Pure. */
import { posix } from 'node:path';
import type { FileProblem } from '#core/node/user-files/problem.ts';
import { normaliseYaml } from '#core/node/user-files/yaml-source.ts';
import { connectionOf, type InventoryHost } from './connection.ts';
import { readIni } from './ini-format.ts';
import { type DeclaredHost, hostCountMax, Inventory, type Variables } from './model.ts';
import { YamlInventoryReader } from './yaml-format.ts';

export type InventoryResult =
  | { readonly kind: 'hosts'; readonly hosts: readonly InventoryHost[] }
  | { readonly kind: 'problems'; readonly problems: readonly FileProblem[] };

export interface VariableFile {
  readonly path: string;
  readonly text: string;
}

export interface InventoryOptions {
  /**
   * The pattern of `--limit`: hosts and groups, separated by commas. `*` is a wildcard, `!` excludes and `&`
   * intersects.
   */
  readonly limit?: string | undefined;
  /** The files for `group_vars/NAME` or `host_vars/NAME`, in the order in which they apply. */
  readonly variableFiles?: (name: string) => readonly VariableFile[];
}

/** The most problems reported at once. */
export const problemCountMax = 20;
/** The largest inventory file that is read. */
export const inventoryBytesMax = 1_048_576;

const START = { line: 1, column: 1 };

export function parseInventory(text: string, options: InventoryOptions = {}): InventoryResult {
  const inventory = new Inventory();
  const lines = normaliseYaml(text).split('\n');
  if (text.length > inventoryBytesMax)
    inventory.report(START, `the file has ${text.length} characters; the limit is ${inventoryBytesMax}`);
  else if (text.startsWith('#!/'))
    inventory.report(START, 'inventory scripts are not run; use the output of `ansible-inventory --list --yaml`');
  else if (isYaml(lines)) new YamlInventoryReader(inventory, text).readHosts();
  else readIni(inventory, lines);
  const hosts = inventory.problems.length > 0 ? [] : resolveHosts(inventory, options);
  // A mistake in a group is found once for each of its hosts.
  const problems = [...new Map(inventory.problems.map((problem) => [JSON.stringify(problem), problem])).values()];
  return problems.length > 0
    ? { kind: 'problems', problems: problems.slice(0, problemCountMax) }
    : { kind: 'hosts', hosts };
}

function isYaml(lines: readonly string[]): boolean {
  const [first = '', second] = lines
    .map((line) => line.replace(/(^|\s)[#;].*/, '').trim())
    .filter((line) => line !== '');
  // `[pi]` alone is a YAML list; followed by hosts it is a section.
  if (first.startsWith('['))
    return !/^\[[^\],]+\]\S/.test(first) && (second === undefined || !/^\[[^\],]+\]$/.test(first));
  return /^([-{%]|[^=]*:(\s|$))/.test(first);
}

function resolveHosts(inventory: Inventory, { limit, variableFiles }: InventoryOptions): readonly InventoryHost[] {
  const selected = limit === undefined ? [...inventory.hosts.values()] : select(inventory, limit);
  if (selected.length === 0 && inventory.problems.length === 0)
    inventory.report(START, limit === undefined ? 'no machine is named' : '--limit leaves no machine');
  if (selected.length > hostCountMax)
    inventory.report(
      START,
      `${selected.length} machines are named, more than ${hostCountMax}; select some with --limit`,
    );
  if (inventory.problems.length > 0) return [];
  const loaded = new Map<string, readonly Variables[]>();
  const fromFiles = (name: string): readonly Variables[] => {
    const layers =
      loaded.get(name) ??
      variableFiles?.(name).map(({ path, text }) => new YamlInventoryReader(inventory, text, path).readVariables()) ??
      [];
    loaded.set(name, layers);
    return layers;
  };
  const byAddress = new Map<string, InventoryHost>();
  for (const declared of selected) {
    const groups = inventory.groupsOf(declared);
    const layers = [
      ...groups.map((name) => inventory.group(name).variables),
      ...groups.flatMap((name) => fromFiles(`group_vars/${name}`)),
      declared.variables,
      ...fromFiles(`host_vars/${declared.name}`),
    ];
    const connection = connectionOf(inventory, declared, new Map(layers.flatMap((layer) => [...layer])));
    if (connection === null) continue;
    const { host, at } = connection;
    const address = `${host.host.toLowerCase()}:${host.port ?? 22} ${host.sshOptions?.join() ?? ''}`;
    const other = byAddress.get(address);
    if (other === undefined) byAddress.set(address, host);
    else
      inventory.report(
        at,
        `"${host.label}" is the same machine as "${other.label}"; remove one, or exclude it with --limit`,
      );
  }
  return [...byAddress.values()];
}

function select(inventory: Inventory, limit: string): readonly DeclaredHost[] {
  const all = [...inventory.hosts.values()];
  const terms = limit.split(/,|:(?=[!&])/).map((typed) => {
    const [, operator = '', pattern = ''] = /^([!&]?)(.*)$/.exec(typed.trim()) ?? [];
    const matches = (name: string): boolean =>
      name === pattern || (pattern.includes('*') && posix.matchesGlob(name, pattern));
    const hosts = new Set(
      all.filter((host) => [host.name, host.name.replace(/^.*@/, ''), ...inventory.groupsOf(host)].some(matches)),
    );
    if (hosts.size === 0 && !inventory.groups.has(pattern))
      inventory.report(
        START,
        `--limit: "${pattern}" matches no host or group; the groups are ${[...inventory.groups.keys()].join(', ')}`,
      );
    return { operator, hosts };
  });
  const included = terms.filter(({ operator }) => operator === '');
  return all
    .filter((host) => included.length === 0 || included.some(({ hosts }) => hosts.has(host)))
    .filter((host) => terms.every(({ operator, hosts }) => operator === '' || hosts.has(host) === (operator === '&')));
}
