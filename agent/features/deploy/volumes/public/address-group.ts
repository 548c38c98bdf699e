/** What a move says about the apps that share a floating address. Pure. */
import { listOf } from '#agent/platform/contract/answers.ts';
import type { Fault } from '#core/errors/fault.ts';
import { refused } from './errors.ts';
import type { AddressGroup } from './interfaces.ts';

export function groupMoveWarnings(name: string, group: AddressGroup | undefined): string[] {
  const others = group?.apps.filter((each) => each !== name) ?? [];
  if (group === undefined || others.length === 0) return [];
  return [
    `This also moves and restarts ${listOf(others, Infinity)}, because ${name} shares ${group.address} with ${others.length > 1 ? 'them' : 'it'}.`,
  ];
}

export const unfitForGroup = (node: string, { address, apps }: AddressGroup): Fault =>
  refused(
    `${listOf(apps, Infinity)} share ${address}, and not all of them can move to ${node}`,
    'Choose another node, or give the app an address of its own.',
  );
