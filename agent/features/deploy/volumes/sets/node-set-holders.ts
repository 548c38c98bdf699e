/** Which node holds which volumes of a global service. A node holds at most one set of it, and none has a standby. */
import { advise, inTerminal } from '#core/errors/advice.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { memberOf, nameOf, type Parts } from './parts.ts';
import { refused } from '../public/errors.ts';
import { isNodeSet, nodeSetName, serviceOfSet } from '../public/node-sets.ts';

/**
 * Returns the name of this node's volume set of a global service. A set keeps its name when its node is renamed. A node
 * that replaces a removed node waits for that node's set.
 */
export function ownSetOf(parts: Parts, service: string): string {
  const { aid, name, fingerprint } = parts.platform.members.self();
  const usual = nodeSetName(service, name);
  // The usual case must not cost more in a large fleet.
  if (
    parts.sets.local.list(usual, { limit: 1 }).entries.some(({ key, value }) => key === usual && value.holder === aid)
  )
    return usual;
  const { entries } = parts.sets.local.list(`${service}@`);
  const isTaken = entries.some(({ key, value }) => key === usual && memberOf(parts, value.holder) !== undefined);
  return entries.find(({ value }) => value.holder === aid)?.key ?? (isTaken ? `${usual}-${fingerprint}` : usual);
}

/** Throws if `node` would have two sets for one service, which would share its fence. */
export function requireOnlySet(parts: Parts, set: string, node: string): void {
  const service = serviceOfSet(set);
  const others = parts.sets.local
    .list(service)
    .entries.filter(({ key }) => key !== set && serviceOfSet(key) === service);
  const rival = others.find(({ key, value }) => isNodeSet(key) !== isNodeSet(set) || value.holder === node);
  if (rival !== undefined)
    throw refused(
      `${service} already has the volumes ${rival.key} on ${nameOf(parts, rival.value.holder)}`,
      advise`Name those instead of ${set}. ${inTerminal('`robonet backup get` copies files out of a backup.')}`,
    );
}

/**
 * Returns the online node that has the last name of the set's holder, or else the node name that is part of the set's
 * name.
 */
export function namesakeOf(parts: Parts, set: string): NodeView | undefined {
  const online = parts.platform.members.online();
  const holder = parts.sets.local.get(set)?.value.holder;
  return (
    online.find(({ name }) => holder !== undefined && name === nameOf(parts, holder)) ??
    online.find(({ name }) => nodeSetName(serviceOfSet(set), name) === set)
  );
}

/** The set that the replacement of a removed holder has begun, and uses in place of `set`. */
export function substituteOf(parts: Parts, set: string): string | undefined {
  const node = namesakeOf(parts, set)?.aid;
  const { entries } = parts.sets.local.list(`${serviceOfSet(set)}@`);
  return entries.find(({ key, value }) => key !== set && value.holder === node)?.key;
}

/** The node on which an import creates a set, or replaces a lost one. */
export function newHolderOf(parts: Parts, set: string, chosen: string | undefined): string {
  const { members } = parts.platform;
  const namesake = namesakeOf(parts, set);
  const node = chosen ?? (isNodeSet(set) ? namesake : members.self())?.aid;
  if (node === undefined)
    throw refused(`the node of ${set} is not an online member`, inTerminal('Add it, or choose another with --on.'));
  // A replacement may have begun a set of its own before it got the name of the lost node.
  if (node !== namesake?.aid || parts.sets.local.get(set) === undefined) requireOnlySet(parts, set, node);
  return node;
}
