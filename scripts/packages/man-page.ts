/**
 * Generates a manual page from the command table that the parser, the help and the completion also use, so that they
 * cannot disagree. Pure. The output is roff with the `man` macros, which Debian shows without another package.
 */
import { globalOptions } from '#core/node/command-line/build.ts';
import type { ArgumentSpec, OptionSpec, ProgramSpec, VerbSpec } from '#core/node/command-line/verb.ts';

/** The parts of a manual page that do not come from the command table. */
export interface PageFrame {
  /** The date in the page's footer, as `YYYY-MM-DD`. */
  readonly date: string;
  /** The entries of the FILES section: each path with its description. */
  readonly files: readonly (readonly [path: string, text: string])[];
  /** The entries of the SEE ALSO section, such as `provision(8)`. */
  readonly seeAlso: readonly string[];
}

/** The manual section for system administration commands. */
export const MANUAL_SECTION = 8;

/** The page of a program. */
export function manPage(program: ProgramSpec, version: string, { date, files, seeAlso }: PageFrame): string {
  const shown = (program.verbs ?? []).filter(({ hidden }) => hidden !== true);
  const lines = [
    `.TH ${program.name.toUpperCase()} ${MANUAL_SECTION} ${quoted(date)} ${quoted(`${program.name} ${version}`)} ${quoted('System administration')}`,
    '.SH NAME',
    `${program.name} \\- ${text(program.summary.replace(/\.$/, ''))}`,
    '.SH SYNOPSIS',
    `.B ${program.name}`,
    '.RI [ options ]',
    ...(program.arguments ?? []).map(({ form }) => `.I ${text(form)}`),
    ...(shown.length > 0 ? ['.br', `.B ${program.name}`, '.I verb', '.RI [ options ]', '.RI [ arguments ]'] : []),
    '.SH DESCRIPTION',
    ...(program.description === undefined ? [sentence(program.summary)] : [text(program.description)]),
    '.SH OPTIONS',
    ...(program.options ?? []).flatMap(optionLines),
    ...globalOptions.flatMap(optionLines),
    '.SH VERBS',
    ...shown.flatMap((verb) => verbLines(verb, program.name)),
    ...exampleLines(program.examples ?? [], '.SH EXAMPLES'),
    '.SH FILES',
    ...files.flatMap(([path, what]) => ['.TP', `.I ${text(path)}`, text(what)]),
    '.SH EXIT STATUS',
    ...exitLines(program),
    '.SH SEE ALSO',
    ...seeAlso.map((name, index) => `.BR ${text(name).replace('(', ' (')}${index + 1 < seeAlso.length ? ',' : ''}`),
  ];
  return `${lines.join('\n')}\n`;
}

function verbLines(verb: VerbSpec, path: string): readonly string[] {
  const own = `${path} ${verb.name}`;
  const { description, options = [], exits = [], verbs = [] } = verb;
  return [
    `.SS ${quoted([own, ...(verb.arguments ?? []).map(({ form }) => form)].join(' '))}`,
    sentence(verb.summary),
    ...(description === undefined ? [] : ['.PP', text(description)]),
    ...(verb.arguments ?? []).flatMap(argumentLines),
    ...options.flatMap(optionLines),
    ...exampleLines(verb.examples ?? []),
    ...(exits.length === 0
      ? []
      : ['.PP', `Exit status: ${exits.map(([code, meaning]) => `${code} ${text(meaning)}`).join('; ')}.`]),
    ...verbs.filter(({ hidden }) => hidden !== true).flatMap((below) => verbLines(below, own)),
  ];
}

function argumentLines({ form, text: what, choices }: ArgumentSpec): readonly string[] {
  return ['.TP', `.I ${text(form)}`, text(`${what}${choices === undefined ? '' : ` (${choices.join(', ')})`}`)];
}

function optionLines(option: OptionSpec): readonly string[] {
  if (option.hidden === true) return [];
  const standard = option.defaultText ?? (typeof option.default === 'boolean' ? undefined : option.default);
  const notes = [
    ...(option.choices === undefined ? [] : [`one of ${option.choices.join(', ')}`]),
    ...(standard === undefined ? [] : [`default: ${String(standard)}`]),
    ...(option.env === undefined ? [] : [`also: ${option.env}`]),
  ];
  return [
    '.TP',
    `.B ${text(option.flags)}`,
    text(`${option.text}${notes.length === 0 ? '' : ` (${notes.join('; ')})`}`),
  ];
}

function exampleLines(examples: NonNullable<VerbSpec['examples']>, heading = '.PP'): readonly string[] {
  if (examples.length === 0) return [];
  return [
    heading,
    ...(heading === '.PP' ? ['Examples:'] : []),
    ...examples.flatMap(([command, effect]) => ['.TP', `.B ${text(command)}`, text(effect)]),
  ];
}

function exitLines({ exits = [] }: ProgramSpec): readonly string[] {
  const all = new Map<number, string>([[0, 'done'], ...exits, [64, 'invalid command line']]);
  return [...all].sort(([a], [b]) => a - b).flatMap(([code, meaning]) => ['.TP', `.B ${code}`, text(meaning)]);
}

/**
 * Escapes one line of text for roff, which reads a backslash as a command, a leading dot as a macro, a bare minus as a
 * hyphen, and bytes as Latin-1.
 */
function text(plain: string): string {
  const escaped = plain
    .replaceAll('\\', '\\e')
    .replaceAll('-', '\\-')
    .replaceAll('"', '\\(dq')
    .replaceAll(/\s+/g, ' ')
    .replaceAll(
      /[^ -~]/gu,
      (letter) => `\\[u${(letter.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}]`,
    );
  return /^[.']/.test(escaped) ? `\\&${escaped}` : escaped;
}

function sentence(plain: string): string {
  return text(`${plain.charAt(0).toUpperCase()}${plain.slice(1).replace(/\.$/, '')}.`);
}

function quoted(plain: string): string {
  return `"${text(plain)}"`;
}
