/** Reads and writes secret files. Writes are synced and verified, because the other copy may be deleted next. */
import { decodeText } from '#core/node/text-encoding.ts';
import { closeSync, fsyncSync, openSync, readFileSync, writeSync } from 'node:fs';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { IDENTITY_DOCUMENT_CHARACTERS_MAX } from '#mesh/hcth/identity-document.ts';

const SECRET_MODE = 0o600;

/** Reads a secret file's text, or standard input if `file` is `-`. `what` names the secret in errors. */
export function readSecretText(file: string, what: string): string {
  const place = file === '-' ? 'standard input' : file;
  let text: string;
  try {
    text = decodeText(readFileSync(file === '-' ? 0 : file));
  } catch (error) {
    throw new Fault(ERROR_CODE.inputFileUnreadable, `${what} cannot be read from ${place}: ${messageOf(error)}`, {
      cause: error,
    });
  }
  if (text.length > IDENTITY_DOCUMENT_CHARACTERS_MAX)
    throw new Fault(ERROR_CODE.inputFileUnreadable, `${place} is too large to be ${what}`);
  if (text.trim() === '') throw new Fault(ERROR_CODE.inputFileUnreadable, `${place} is empty`);
  return text;
}

/** Creates a file that only this user can read, syncs it and reads it back. Never overwrites. */
export function writeSecretFile(file: string, text: string): void {
  try {
    const descriptor = openSync(file, 'wx', SECRET_MODE);
    try {
      writeSync(descriptor, text);
      fsyncSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
    if (readFileSync(file, 'utf8') === text) return;
  } catch (error) {
    throw new Fault(ERROR_CODE.inputFileUnreadable, `${file} cannot be written: ${messageOf(error)}`, {
      cause: error,
      effect: 'The next key is still on this machine.',
      next: 'Name a new file in a folder that you may write to.',
    });
  }
  throw new Fault(ERROR_CODE.inputFileUnreadable, `${file} read back differs from what was written`, {
    effect: 'The next key is still on this machine.',
  });
}
