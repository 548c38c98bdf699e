/** Answers the `logs` query from the first available log source, reading only its newest part. */
import { closeSync, constants, fstatSync, openSync, readdirSync, readSync } from 'node:fs';
import { uptime } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { type Millis, SECOND } from '#core/time/time.ts';
import { QUESTION_LIMITS as LIMITS } from '#agent/features/work/queries/public/limits.ts';
import type { Answerer } from './answer.ts';
import { fileMessage, journalMessage, kernelMessage } from './log-formats.ts';
import { type LogMessage, rowsOf } from './log-message.ts';
import { outputOf } from './program.ts';
import { trySystemCall } from '#core/node/try-system-call.ts';

const JOURNALS = ['/var/log/journal', '/run/log/journal'];
/** The first existing file of each pair is read: general messages, and authentication messages. */
const FILES = [
  ['/var/log/syslog', '/var/log/messages'],
  ['/var/log/auth.log', '/var/log/secure'],
];

export const logs: Answerer = async () => {
  const now = systemClock.wall();
  const found = (await journalMessages()) ?? fileMessages(now) ?? kernelMessages(now);
  if (found === null)
    throw new Fault(
      ERROR_CODE.queryUnanswerable,
      'this machine has no log that the agent can read: no journal, no /var/log/syslog or messages, no /dev/kmsg',
    );
  return rowsOf(found, now);
};

/** Messages from journald; null if there is no journal. This and the other sources are exported for tests. */
export async function journalMessages(folders: readonly string[] = JOURNALS): Promise<readonly LogMessage[] | null> {
  const folder = folders.find((each) =>
    namesIn(each).some((machine) => namesIn(join(each, machine)).some((name) => name.endsWith('.journal'))),
  );
  if (folder === undefined) return null;
  const span = `--since=-${String(LIMITS.logMsMax / SECOND)}s`;
  const fields = '--output-fields=MESSAGE,PRIORITY,SYSLOG_IDENTIFIER,_COMM';
  const words = [
    '--quiet',
    '--no-pager',
    '--priority=warning',
    span,
    '--reverse',
    `--lines=${String(LIMITS.logMessagesMax)}`,
    '--output=json',
    fields,
  ];
  const text = await outputOf('journalctl', words, LIMITS.logReadMsMax);
  return text === null ? null : text.split('\n').flatMap((line) => (line === '' ? [] : (journalMessage(line) ?? [])));
}

/** Messages from syslog's files; null if none is readable. */
export function fileMessages(now: Millis, files: readonly (readonly string[])[] = FILES): readonly LogMessage[] | null {
  const texts = files.flatMap((names) => names.map(endOf).find((text) => text !== null) ?? []);
  if (texts.length === 0) return null;
  return texts.flatMap((text) =>
    text
      .split('\n')
      .flatMap((line) => fileMessage(line, now) ?? [])
      .slice(-LIMITS.logMessagesMax),
  );
}

/** Messages from the kernel's ring buffer; null if it is unreadable. Each read returns one record, and `EAGAIN` marks the end. */
export function kernelMessages(now: Millis, path = '/dev/kmsg'): readonly LogMessage[] | null {
  const descriptor = opened(path);
  if (descriptor === null) return null;
  const messages: LogMessage[] = [];
  const record = Buffer.alloc(16 * 1024);
  try {
    for (let read = 0; read < LIMITS.logBytesMax;) {
      const length = nextRecord(descriptor, record);
      if (length === 0) break;
      read += Math.max(0, length);
      const message =
        length < 0 ? undefined : kernelMessage(record.toString('utf8', 0, length), now - uptime() * SECOND);
      if (message !== undefined) messages.push(message);
    }
    return messages;
  } finally {
    closeSync(descriptor);
  }
}

/**
 * Reads the next kernel log record into `record` and returns its length in bytes: 0 at the end, or -1 if records were
 * overwritten meanwhile.
 */
function nextRecord(descriptor: number, record: Buffer): number {
  try {
    return readSync(descriptor, record, 0, record.length, null);
  } catch (error) {
    if (error instanceof Error) return 'code' in error && error.code === 'EPIPE' ? -1 : 0;
    throw error;
  }
}

/** The newest part of a file, from the beginning of a line; null where it cannot be read. */
function endOf(path: string): string | null {
  const descriptor = opened(path);
  if (descriptor === null) return null;
  try {
    const { size } = fstatSync(descriptor);
    const bytes = Buffer.alloc(Math.min(size, LIMITS.logBytesMax));
    const text = bytes.toString('utf8', 0, readSync(descriptor, bytes, 0, bytes.length, size - bytes.length));
    return size > bytes.length ? text.slice(text.indexOf('\n') + 1) : text;
  } catch (error) {
    if (error instanceof Error) return null; // a folder, or a disk that fails
    throw error;
  } finally {
    closeSync(descriptor);
  }
}

/**
 * Opens a file for reading, or returns null if that fails. The open is non-blocking, because the file could be a pipe.
 */
const opened = (path: string): number | null =>
  trySystemCall(() => openSync(path, constants.O_RDONLY | constants.O_NONBLOCK)) ?? null;

const namesIn = (folder: string): readonly string[] => trySystemCall(() => readdirSync(folder)) ?? [];
