/** The help of a program with many commands: a one-screen overview, and one page for each topic. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { HelpTopic, ProgramSpec, VerbSpec } from '#core/node/command-line/verb.ts';
import { nearest } from '#core/terminal/suggest.ts';

/** The topic that lists every command, the global options and the exit codes. */
export const ALL_TOPICS = 'all';

/** Formats pairs as lines with two aligned columns. */
export function helpRows(rows: readonly (readonly [string, string])[]): readonly string[] {
  const width = Math.max(0, ...rows.map(([left]) => left.length));
  return rows.map(([left, right]) => `  ${left.padEnd(width)}  ${right}`);
}

/** What `--help` prints. Its size does not depend on the number of commands. */
export function overview(spec: ProgramSpec, topics: readonly HelpTopic[]): string {
  const names = [ALL_TOPICS, ...topics.map(({ name }) => name)];
  return page([
    spec.summary,
    `Usage: ${spec.name} COMMAND [options]; add --help for its options and examples`,
    ...everydayRows(spec),
    '',
    `More: ${spec.name} help ${names.join('|')}`,
  ]);
}

/** Returns three aligned columns: the job, the command without the program's name, and its effect. */
function everydayRows({ name, everyday = {} }: ProgramSpec): readonly string[] {
  const jobWidth = Math.max(0, ...Object.keys(everyday).map((job) => job.length));
  const rows = Object.entries(everyday).flatMap(([job, commands]) =>
    commands.map(([line, effect], index) => {
      const heading = index === 0 ? job : '';
      return [`${heading.padEnd(jobWidth)}  ${line.slice(name.length + 1)}`, effect] as const;
    }),
  );
  return helpRows(rows);
}

/** Returns the words of each everyday command line, without the program's name. */
export function everydayWords({ everyday = {} }: ProgramSpec): readonly (readonly string[])[] {
  return Object.values(everyday).flatMap((commands) => commands.map(([line]) => line.split(' ').slice(1)));
}

/** What `help TOPIC` prints. Throws a usage error if there is no such topic. */
export function topicPage(spec: ProgramSpec, topics: readonly HelpTopic[], name: string): string {
  const topic = topics.find((each) => each.name === name);
  if (topic === undefined) {
    const names = [...topics.map((each) => each.name), ALL_TOPICS];
    const meant = nearest(name, [...names, ...visible(spec.verbs).map((verb) => verb.name)]);
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      `'${name}' is not a command or a help topic${meant === undefined ? '' : ` (did you mean ${meant}?)`}`,
      {
        next: `Run \`${spec.name} help TOPIC\` with one of: ${names.join(', ')}.`,
      },
    );
  }
  const rows = commandsOf(spec, topic).flatMap((verb) => {
    const subcommands = visible(verb.verbs).map((each) => each.name);
    return [
      [verb.name, verb.summary] as const,
      ...(subcommands.length === 0 ? [] : [['', `  subcommands: ${subcommands.join(', ')}`] as const]),
    ];
  });
  return page([
    `${topic.heading}:`,
    ...helpRows(rows),
    '',
    `Run \`${spec.name} COMMAND --help\` for options and examples.`,
  ]);
}

/** Returns the topic's visible commands, with the everyday ones first. */
function commandsOf(spec: ProgramSpec, { heading }: HelpTopic): readonly VerbSpec[] {
  const everyday = new Set(everydayWords(spec).map(([name]) => name));
  const commands = visible(spec.verbs).filter(({ topic }) => topic === heading);
  return [...commands.filter(({ name }) => everyday.has(name)), ...commands.filter(({ name }) => !everyday.has(name))];
}

function visible(verbs: readonly VerbSpec[] = []): readonly VerbSpec[] {
  return verbs.filter(({ hidden }) => hidden !== true);
}

function page(lines: readonly string[]): string {
  return `${lines.join('\n')}\n`;
}
