/** Loads only the declarations of the command that was typed. Declaring all commands takes longer than a short one runs. */
import { contextOption, socketOption } from '#agent/cli/connection.ts';
import { programWith } from '#agent/cli/program-spec.ts';
import { askingForPermits } from '#agent/features/cluster/changes/public/asking.ts';
import type { LoadFeatures } from '#agent/platform/feature.ts';
import { globalOptions } from '#core/node/command-line/build.ts';
import type { ProgramSpec } from '#core/node/command-line/verb.ts';
import { COMMAND_MODULES } from './command-modules.ts';

const loadFeatures: LoadFeatures = async () => (await import('./features.ts')).features;

/** Returns the program for these arguments. The overview, completion and an unknown word need all commands. */
export async function loadProgram(argv: readonly string[]): Promise<ProgramSpec> {
  const name = commandName(argv);
  const modules = name === 'completion' ? undefined : COMMAND_MODULES.get(name);
  if (modules === undefined) return (await import('./program.ts')).robonetProgram;
  const declarations = await Promise.all(modules.map((load) => load()));
  const groups = declarations.flatMap(({ commands }) =>
    typeof commands === 'function' ? commands(loadFeatures) : commands,
  );
  return programWith(askingForPermits(groups.filter((group) => !('parent' in group) || group.parent === name)));
}

/** Returns the first argument that is neither a global option nor the value of one. */
function commandName([word = '', ...rest]: readonly string[]): string {
  const [flag = '', attachedValue] = word.split('=');
  const option = [...globalOptions, socketOption, contextOption].find(({ flags }) => flags.split(/,? /).includes(flag));
  if (option === undefined) return word;
  const isValueNext = option.flags.includes('<') && attachedValue === undefined;
  return commandName(isValueNext ? rest.slice(1) : rest);
}
