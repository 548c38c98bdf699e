/**
 * Prints the demonstration's own output, such as numbered steps and command lines, and runs its programs on the real
 * terminal if there is one.
 */
import { spawn } from 'node:child_process';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { USER } from './hosts.ts';

const isPlain = !process.stdout.isTTY || process.env['NO_COLOR'] !== undefined;

/** Begins a numbered step. */
export function step(number: number, title: string): void {
  process.stdout.write(`\n${strong(`${number}  ${title}`)}\n`);
}

/** Prints one indented line of explanation. */
export function note(text: string): void {
  process.stdout.write(`  ${text}\n`);
}

/** Shows a command as typed on a host's prompt and runs it there on this very terminal; resolves with its exit code. */
export async function perform(
  host: Host,
  argv: readonly string[],
  options: { readonly isSilent?: boolean } = {},
): Promise<number> {
  if (options.isSilent !== true) prompt(host, argv.map(shown).join(' '));
  const [program = '', ...rest] = await host.commandInside(['sh', '-c', 'cd && exec "$@"', 'sh', ...argv], {
    user: USER,
  });
  const env = {
    ...(await host.environment(USER)),
    TERM: process.env['TERM'] ?? 'dumb',
    ...(process.env['NO_COLOR'] === undefined ? {} : { NO_COLOR: '1' }),
    ...(process.env['COLUMNS'] === undefined ? {} : { COLUMNS: process.env['COLUMNS'] }),
  };
  return new Promise((resolve, reject) => {
    const child = spawn(program, rest, { stdio: 'inherit', env });
    child.once('error', reject);
    child.once('close', (code, signal) => resolve(code ?? (signal === 'SIGINT' ? 130 : 1)));
  });
}

/** Like `perform`, but a failure ends the demonstration with the command's exit code. */
export async function show(host: Host, ...argv: readonly string[]): Promise<void> {
  const code = await perform(host, argv);
  if (code !== EXIT.ok) process.exit(code);
}

/** Like `show`, with only the last lines of a long output. Any other exit code than `expected` ends the demonstration. */
export async function showEnd(
  host: Host,
  command: string,
  { lines, expected = EXIT.ok }: { readonly lines: number; readonly expected?: number },
): Promise<void> {
  const pipeline = `${command} 2>&1 | tail -n ${lines}`;
  prompt(host, pipeline);
  const code = await perform(host, ['bash', '-o', 'pipefail', '-c', pipeline], { isSilent: true });
  if (code !== expected) process.exit(code || EXIT.failed);
}

function prompt(host: Host, line: string): void {
  process.stdout.write(`${strong(`${USER}@${host.name}$`)} ${line}\n`);
}

/** Returns the text in bold if the output is a terminal with colour. */
export function strong(text: string): string {
  return isPlain ? text : `\u001b[1m${text}\u001b[22m`;
}

export function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`;
}

function shown(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word}'`;
}
