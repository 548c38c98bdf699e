/**
 * Describes what would change if one history of the mesh replaced another. Shown to the owner before the decision, and on the nodes whose history is replaced.
 */
import type { Millis } from '#core/time/time.ts';
import { type Registry, tokenStanding } from './registry.ts';

/** The most differences that are listed; the rest are only counted. */
const SAID_MAX = 8;

/**
 * Describes the differences between two registries in sentences, most important first. Empty if users would notice no
 * difference.
 */
export function registryDifference(from: Registry, to: Registry, wall: Millis): readonly string[] {
  const said: string[] = [];
  for (const [text, { name, bar }] of from.removed)
    if (bar !== null && to.removed.get(text)?.bar == null) said.push(`${name} is not barred`);
  for (const [text, { name, bar }] of to.removed)
    if (bar !== null && from.removed.get(text)?.bar == null) said.push(`${name} is barred`);
  for (const [text, { name }] of from.members)
    if (!to.members.has(text) && to.removed.get(text)?.bar == null) said.push(`${name} is not a member`);
  for (const [text, { name, role }] of to.members) {
    const before = from.members.get(text);
    if (before === undefined) said.push(`${name} is a member`);
    else if (before.name !== name) said.push(`${before.name} is called ${name}`);
    else if (before.role !== role) said.push(`${name} is ${role}, not ${before.role}`);
  }
  if (from.admission !== to.admission) said.push(`admission is "${to.admission}", not "${from.admission}"`);
  const void_ = openOnly(from, to, wall);
  const new_ = openOnly(to, from, wall);
  if (void_ > 0) said.push(`${void_} ${void_ === 1 ? 'invitation is' : 'invitations are'} void`);
  if (new_ > 0) said.push(`${new_} more ${new_ === 1 ? 'invitation is' : 'invitations are'} open`);
  return said.length <= SAID_MAX ? said : [...said.slice(0, SAID_MAX), `and ${said.length - SAID_MAX} more`];
}

/** Counts the invitations that are open in `of` and unknown to `other`. */
function openOnly(of: Registry, other: Registry, wall: Millis): number {
  return of.tokens.all.filter((token) => tokenStanding(token, wall) === 'open' && !other.tokens.has(token.text)).length;
}
