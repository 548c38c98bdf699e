/** Reads a secret's value from a file, a pipe or a prompt without echo. */
import { createInterface } from 'node:readline/promises';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { readTextFile, textFileOf } from '#core/node/read-text-file.ts';
import { ENCODING_ADVICE, UNDECODABLE } from '#core/node/text-encoding.ts';
import { SECRET_BYTES_MAX } from './limits.ts';

/**
 * Reads a secret from a file, a pipe or a prompt. A single line loses its line ending; several lines are kept as they
 * are.
 */
export async function readValue(file: string | undefined, signal: AbortSignal, label = 'Value'): Promise<string> {
  const text =
    file !== undefined ? fromFile(file) : process.stdin.isTTY ? await prompt(label, signal) : await fromPipe();
  const value = /^([^\r\n]*)[\r\n]*$/.exec(text)?.[1] ?? text;
  if (value === '') throw refusal('the value is empty');
  if (value.includes(UNDECODABLE)) throw refusal(`the value cannot be read: ${ENCODING_ADVICE}`);
  return value;
}

function fromFile(file: string): string {
  const read = readTextFile(file, SECRET_BYTES_MAX);
  if (read.kind === 'problem') throw refusal(`${file}: ${read.why}`);
  return read.text;
}

async function fromPipe(): Promise<string> {
  let bytes = Buffer.alloc(0);
  for await (const chunk of process.stdin) {
    bytes = Buffer.concat([bytes, chunk as Buffer]);
    if (bytes.length > SECRET_BYTES_MAX) throw refusal('the value is too long');
  }
  const read = textFileOf(bytes);
  if (read.kind === 'problem') throw refusal(`the value cannot be read: ${read.why}`);
  return read.text;
}

async function prompt(label: string, signal: AbortSignal): Promise<string> {
  const terminal = createInterface({ input: process.stdin, terminal: true, historySize: 0 });
  process.stderr.write(`${label} (not shown): `);
  try {
    return await terminal.question('', { signal });
  } catch (error) {
    throw new Fault(ERROR_CODE.interrupted, 'interrupted', { cause: error });
  } finally {
    terminal.close();
    process.stderr.write('\n');
  }
}

function refusal(text: string): Fault {
  return new Fault(ERROR_CODE.invalidCommandLine, text, {
    next: advise`${inTerminal(`Give up to ${SECRET_BYTES_MAX / 1024} KiB of text on standard input or with --file.`)} Encode binary data with base64.`,
  });
}
