/** Builds the command tree from the groups that features declare. */
import { type CommandGroup, HELP_TOPICS } from '#agent/platform/feature.ts';
import { assert } from '#core/errors/assert.ts';
import type { VerbSpec } from '#core/node/command-line/verb.ts';

export function commandTree(groups: readonly CommandGroup[]): readonly VerbSpec[] {
  const commands = HELP_TOPICS.flatMap((topic) =>
    groups.flatMap((group) => ('topic' in group && group.topic === topic ? group.commands.map((command) => ({ ...command, topic })) : [])),
  );
  for (const group of groups) {
    if (!('parent' in group)) continue;
    const parent = commands.find(({ name }) => name === group.parent);
    assert(parent !== undefined, `the command ${group.parent} exists`);
    parent.verbs = [...(parent.verbs ?? []), ...group.commands];
  }
  return commands;
}
