/** Ansible's host ranges: `pi[01:12]`, `rack-[a:d]`, `10.0.0.[10:30:2]`. */
import type { Position } from '#core/node/user-files/problem.ts';
import { DECLARED_MAX, type Inventory, type Variables } from './model.ts';

const RANGE = /\[(\d{0,9}|[a-z]):(\d{1,9}|[a-z])(?::(\d{1,9}))?\]/i;
const LETTERS = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';
const PATTERN_LENGTH_MAX = 400;

/**
 * Expands the ranges in a host pattern to host names. For an invalid pattern, reports a problem and returns no names.
 */
export function expandRanges(inventory: Inventory, pattern: string, at: Position): readonly string[] {
  const refuse = (text: string): readonly string[] => {
    inventory.report(at, text);
    return [];
  };
  if (pattern.length > PATTERN_LENGTH_MAX) return refuse('this is too long for a host name; write one host per line');
  const tooMany = `the file names more than ${DECLARED_MAX} hosts; check its ranges, or split it`;
  if (inventory.hosts.size >= DECLARED_MAX) return refuse(tooMany);
  let names = [pattern];
  for (const [range, from = '', to = '', stride = '1'] of pattern.matchAll(new RegExp(RANGE, 'gi'))) {
    const isNumeric = /\d/.test(to);
    const [first, last] = isNumeric ? [Number(from), Number(to)] : [LETTERS.indexOf(from), LETTERS.indexOf(to)];
    const step = Number(stride);
    if (!(first >= 0 && first <= last && step > 0))
      return refuse(`${range} is not a range; write [1:9] or [a:f], lowest first`);
    const length = Math.floor((last - first) / step) + 1;
    if (length * names.length > DECLARED_MAX) return refuse(tooMany);
    const width = from.startsWith('0') ? from.length : 0;
    const parts = Array.from({ length }, (_, index) =>
      isNumeric ? String(first + index * step).padStart(width, '0') : LETTERS.charAt(first + index * step),
    );
    names = names.flatMap((name) => parts.map((part) => name.replace(RANGE, part)));
  }
  return names;
}

/** Adds the hosts of a pattern to a group. As in Ansible, `name:2222` is the host `name` with that port. */
export function addPattern(
  inventory: Inventory,
  pattern: string,
  { group, variables, at }: { readonly group: string; readonly variables: Variables; readonly at: Position },
): void {
  for (const typed of expandRanges(inventory, pattern, at)) {
    const [, name = typed, port] = /^([^:]+):(\d+)$/.exec(typed) ?? /^\[(.+)\]:(\d+)$/.exec(typed) ?? [];
    const earlierPort = inventory.hosts.get(name)?.variables.get('ansible_port')?.text ?? '22';
    // Forwarded ports of one address are different machines.
    const label = inventory.hosts.has(name) && port !== earlierPort ? typed : name;
    inventory.addHost(
      label,
      group,
      port === undefined ? variables : new Map([['ansible_port', { text: port, at, keyAt: at }], ...variables]),
      at,
    );
  }
}
