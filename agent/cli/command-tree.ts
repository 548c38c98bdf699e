/** Builds the command tree from the groups that features declare. */
import { type CommandGroup, HELP_TOPICS } from '#agent/platform/feature.ts';
import { assert } from '#core/errors/assert.ts';
import type { HelpTopic, VerbSpec } from '#core/node/command-line/verb.ts';
import { withEarlierSteps, withUpgradeAdvice } from './connection.ts';
import { withHelpSections } from './help-sections.ts';
import { ignoredYesOption } from './options.ts';

export const helpTopics: readonly HelpTopic[] = Object.entries(HELP_TOPICS).map(([heading, name]) => ({
  name,
  heading,
}));

export function commandTree(groups: readonly CommandGroup[]): readonly VerbSpec[] {
  const commands = helpTopics.flatMap(({ heading: topic }) =>
    groups.flatMap((group) =>
      'topic' in group && group.topic === topic ? group.commands.map((command) => ({ ...command, topic })) : [],
    ),
  );
  for (const group of groups) {
    if (!('parent' in group)) continue;
    const parent = commands.find(({ name }) => name === group.parent);
    assert(parent !== undefined, `the command ${group.parent} exists`);
    parent.verbs = [...(parent.verbs ?? []), ...group.commands];
  }
  return commands.map((command) => withSharedChecks(acceptingYes(withHelpSections(command))));
}

/**
 * Wraps a command and its subcommands so that their errors mention earlier steps that succeeded, and advise updating an
 * agent that is too old.
 */
function withSharedChecks(verb: VerbSpec): VerbSpec {
  const { run, verbs } = verb;
  const guarded: VerbSpec['run'] = async (invocation, context) => {
    try {
      return await run?.(invocation, context);
    } catch (error) {
      throw withEarlierSteps(withUpgradeAdvice(error), invocation);
    }
  };
  return {
    ...verb,
    ...(run !== undefined && { run: guarded }),
    ...(verbs !== undefined && { verbs: verbs.map(withSharedChecks) }),
  };
}

/**
 * Every command that changes something accepts `--yes`, so that scripts need not know which ones prompt. The exceptions are commands that
 * need a plan ID instead, and those that run another program, whose own `--yes` would be swallowed.
 */
function acceptingYes(verb: VerbSpec): VerbSpec {
  const { options = [], verbs } = verb;
  const has = (flag: string): boolean => options.some(({ flags }) => flags.includes(flag));
  const isAdded =
    has('--dry-run') &&
    !has('--yes') &&
    !has('--confirm') &&
    verb.arguments?.some(({ isForeign }) => isForeign === true) !== true;
  return {
    ...verb,
    ...(isAdded && {
      options: [...options, ignoredYesOption],
    }),
    ...(verbs !== undefined && { verbs: verbs.map(acceptingYes) }),
  };
}
