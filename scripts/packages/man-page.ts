/**
 * A manual page from the table of verbs that also feeds parser, help and completion, so that none of them can disagree. Pure:
 * text in roff with the `man` macros, which every Debian shows without a further package.
 */
import { globalOptions } from '#core/node/command-line/build.ts';
import type { ArgumentSpec, OptionSpec, ProgramSpec, VerbSpec } from '#core/node/command-line/verb.ts';

/** What a page says besides the verbs. */
export interface PageFrame {
  /** As Debian spells a day. */
  readonly date: string;
  /** `/etc/robonet/config.yaml` and what it is. */
  readonly files: readonly (readonly [path: string, text: string])[];
  /** `provision(8)`. */
  readonly seeAlso: readonly string[];
}

/** Administrators' commands. */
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

/** One line of running text: roff takes a backslash for a command, a dot in front for a macro, a bare minus for a hyphen, and bytes for Latin-1. */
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
