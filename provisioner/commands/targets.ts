/** The hosts of a command line: its arguments, an inventory, or both. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { loadInventory } from '#provisioner/inventory/load-inventory.ts';
import { parseHostTarget } from '#provisioner/ssh/host-name.ts';
import type { NamedHost } from './reach.ts';

/** Parses one host argument, such as `user@host:port`. Throws if it is invalid. */
export function hostOf(text: string): NamedHost {
  const parsed = parseHostTarget(text);
  if (parsed.kind === 'problem') throw new Fault(ERROR_CODE.invalidHostName, parsed.why);
  return { label: text, ...parsed.target, passwordFile: null, sudoPasswordFile: null };
}

/** Returns the hosts of the arguments and the inventory. A host that is named twice is returned once. */
export function hostsOf(invocation: Invocation): readonly NamedHost[] {
  const file = invocation.text('inventory');
  const limit = invocation.text('limit');
  if (file === undefined && limit !== undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, '--limit needs --inventory');
  const all = [...invocation.arguments.map(hostOf), ...(file === undefined ? [] : loadInventory(file, limit))];
  return all.filter((host, index) => all.findIndex((other) => other.label === host.label) === index);
}
