/** The command reference of a program, from the same declarations as its `--help`. */
import type { VerbSpec } from '#core/node/command-line/verb.ts';
import { GENERATED, markdownTable } from './markdown.ts';

export function commandsPage(program: VerbSpec): string {
  return `${[`# The ${program.name} command`, '', GENERATED, ...section(program, program.name)].join('\n')}\n`;
}

function section(
  { summary, description, arguments: operands = [], options = [], examples = [], exits = [], verbs = [] }: VerbSpec,
  path: string,
): readonly string[] {
  const inputs = [
    ...operands.map(({ form, text }) => [`\`${form}\``, text]),
    ...options.filter(({ hidden }) => hidden !== true).map(({ flags, text }) => [`\`${flags}\``, text]),
  ];
  return [
    '',
    `## ${path}`,
    '',
    `${summary.charAt(0).toUpperCase()}${summary.slice(1).replace(/\.$/, '')}. ${description ?? ''}`.trim(),
    ...markdownTable(['Argument or option', 'Meaning'], inputs),
    ...(examples.length === 0
      ? []
      : ['', '```sh', ...examples.flatMap(([command, effect]) => [`# ${effect}`, command]), '```']),
    ...markdownTable(
      ['Exit code', 'Meaning'],
      exits.map(([code, meaning]) => [String(code), meaning]),
    ),
    ...verbs.filter(({ hidden }) => hidden !== true).flatMap((verb) => section(verb, `${path} ${verb.name}`)),
  ];
}
