/** Commands that people read are commands that the programs understand: in documents, in the help itself, and in what errors advise. */
import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { robonetProgram } from '#agent/program.ts';
import { buildCommand, ParseStop } from '#core/node/command-line/build.ts';
import type { ProgramSpec, VerbSpec } from '#core/node/command-line/verb.ts';
import { program as provisionProgram } from '#provisioner/commands/program.ts';
import { isTest, readTree } from '#scripts/tidy/source-tree.ts';

const programs: Readonly<Record<string, ProgramSpec>> = { robonet: robonetProgram, provision: provisionProgram };

/** Words as a shell would split them; a comment, a pipe or another command ends the line. */
function wordsOf(line: string): readonly string[] {
  const words = line.match(/"[^"]*"|'[^']*'|#.*$|&&|[|;<>]|[^\s"'|;<>]+/g) ?? [];
  const end = words.findIndex((word) => /^(#|&&$|[|;<>]$)/.test(word));
  return (end < 0 ? words : words.slice(0, end)).map((word) => word.replaceAll(/^["'[]|["'\]]$/g, ''));
}

/** A verb or an option may be mentioned without what it needs. */
const MENTIONED: readonly string[] = ['commander.help', 'commander.missingArgument', 'commander.optionMissingArgument'];

/** `MODE`, `HOST:PORT`, `…`, and the number of a version. */
const PLACEHOLDER = /'(?:[A-Z:]+|…|[\d.]+)'/;

/** What is wrong with one command line; null where it is understood. */
function complaint(line: string): string | null {
  const [name = '', ...argv] = wordsOf(line.replace(/^sudo /, ''));
  const program = programs[name];
  if (program === undefined) return null;
  // Building every command for every line would take most of a minute.
  const verbs = program.verbs?.filter((verb) => verb.name === argv[0]) ?? [];
  const spec = verbs.length === 0 ? program : { ...program, verbs };
  try {
    buildCommand(spec, () => undefined, () => undefined).parse(argv, { from: 'user' }); // oxfmt-ignore
    return null;
  } catch (error) {
    if (!(error instanceof ParseStop)) throw error;
    return error.stop.exitCode === 0 || MENTIONED.includes(error.stop.code) || PLACEHOLDER.test(error.message)
      ? null
      : `${line}: ${error.message}`;
  }
}

function examplesOf({ examples = [], verbs = [] }: VerbSpec): readonly string[] {
  return [...examples.map(([command]) => command), ...verbs.flatMap(examplesOf)];
}

/** Commands in running text stand between backticks, which a template escapes, as a table does a pipe; what a template fills in is one word. */
function quotedIn(text: string): readonly string[] {
  const plain = text.replaceAll(/\\([`|])/g, '$1').replaceAll(/\$\{(?!remedy\()[^}]*\}/g, 'VALUE');
  const remedies = Array.from(plain.matchAll(/\bremedy\(\s*'\w+',\s*['`]([^'`]+)/g), ([, words]) => `robonet ${words}`);
  const quoted = [...plain.matchAll(/`((?:sudo )?(?:robonet|provision) [^`\n]+)`/g)].flatMap(([, line]) => line ?? []);
  return [...quoted, ...remedies];
}

/** In a block, a command is a line, behind a prompt or not. */
function blocksIn(text: string): readonly string[] {
  const blocks = [...text.matchAll(/```\w*\n([\s\S]*?)```/g)].flatMap(([, block]) => (block ?? '').split('\n'));
  return blocks.flatMap((line) => /^(?:[\w-]+\$ +)?((?:sudo )?(?:robonet|provision) .*)/.exec(line)?.[1] ?? []);
}

test('no option of a command shadows a global one', () => {
  const flagsOf = ({ options = [] }: VerbSpec): readonly string[] =>
    options.flatMap(({ flags }) => flags.match(/--[\w-]+/g) ?? []);
  const global = flagsOf(robonetProgram);
  const shadowing = (verb: VerbSpec): readonly string[] => [
    ...flagsOf(verb).flatMap((flag) => (global.includes(flag) ? `${verb.name} ${flag}` : [])),
    ...(verb.verbs ?? []).flatMap(shadowing),
  ];
  expect(robonetProgram.verbs?.flatMap(shadowing)).toEqual([]);
});

test('every command in a document, an example or an advice is understood', () => {
  const tree = [...readTree(resolve(import.meta.dirname, '..'))].filter(
    ([path]) => !isTest(path) && !path.startsWith('docs/internals/decisions/'),
  );
  const lines = new Set([
    ...tree.flatMap(([path, text]) => [...quotedIn(text), ...(path.endsWith('.md') ? blocksIn(text) : [])]),
    ...Object.values(programs).flatMap((program) => [
      ...examplesOf(program),
      ...Object.values(program.everyday ?? {}).flatMap((commands) => commands.map(([command]) => command)),
    ]),
  ]);
  expect(lines.size).toBeGreaterThan(200);
  expect([...lines].flatMap((line) => complaint(line) ?? [])).toEqual([]);
});
