/** Runs the command line that a sentence stands for, in this process. */
import { commandTree } from '#agent/cli/command-tree.ts';
import { contextOption, socketOption } from '#agent/cli/connection.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { optionWords } from '#agent/platform/contract/vocabulary.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import { buildCommand, type Chosen, ParseStop } from '#core/node/command-line/build.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';

/** Parses the words of a `robonet` command line. Throws a usage error if the command does not accept them. */
export async function parseCommandLine(features: readonly Feature[], words: readonly string[]): Promise<Chosen> {
  const groups = features
    .flatMap((feature) => feature.commands?.(() => Promise.resolve(features)) ?? [])
    .filter((group) => 'topic' in group || group.parent === words[0]);
  const verbs = commandTree(groups).filter(({ name }) => name === words[0]);
  const chosen: Chosen[] = [];
  const program = buildCommand(
    { name: 'robonet', version: '', summary: '', options: [socketOption, contextOption], verbs },
    (choice) => chosen.push(choice),
    () => undefined,
  );
  try {
    await program.parseAsync(words, { from: 'user' });
  } catch (error) {
    if (error instanceof ParseStop)
      throw new Fault(ERROR_CODE.invalidCommandLine, `robonet ${words.join(' ')}: ${error.message}`, { cause: error });
    throw error;
  }
  const [choice] = chosen;
  if (choice === undefined) throw new Fault(ERROR_CODE.invalidCommandLine, `robonet ${words.join(' ')} is no command`);
  return choice;
}

/**
 * Runs a `robonet` command line against the same mesh as `robonet do`. The command still asks for its own
 * confirmations, unless a script has confirmed the plan.
 */
export async function runCommandLine(
  features: readonly Feature[],
  words: readonly string[],
  outer: Invocation,
  context: VerbContext,
): Promise<number> {
  const { verb } = await parseCommandLine(features, words);
  const isScripted = outer.flag('yes') || outer.text('confirm') !== undefined;
  const { invocation } = await parseCommandLine(features, [
    ...words,
    ...(isScripted && verb.options?.some(({ flags }) => flags.includes('--yes')) === true ? ['--yes'] : []),
    ...(outer.flag('json') ? ['--json'] : []),
    ...optionWords('--socket', outer.text('socket')),
    ...optionWords('--context', outer.text('context')),
  ]);
  return (await verb.run?.(invocation.withEnv(outer.env), context)) ?? EXIT.ok;
}
