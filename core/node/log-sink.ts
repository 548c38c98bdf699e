/**
 * Writes log records to stderr, one per line: JSON with a `<N>` priority prefix under the journal, text on a terminal, otherwise JSON. Writes are synchronous,
 * so that the last lines before a crash are kept.
 */
import { writeSync } from 'node:fs';
import { printable } from '#core/terminal/table.ts';
import { isLogged, type Log, type LogLevel, syslogPriority } from '#core/log/log.ts';

export interface LogSinkOptions {
  readonly threshold: LogLevel;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly isTerminal: boolean;
  readonly now?: () => number;
  /** Writes one line, including its newline. Defaults to writing to stderr. */
  readonly write?: (line: string) => void;
}

/** Creates a logger that writes to stderr. If stderr is full or closed, lines are dropped and the process continues. */
export function createLog(options: LogSinkOptions): Log {
  const { threshold, env, isTerminal, now = Date.now, write = writeStderr } = options;
  const journal = (env['JOURNAL_STREAM'] ?? '') !== '';
  return (level, text, data = {}) => {
    if (!isLogged(level, threshold)) return;
    const at = new Date(now()).toISOString();
    if (isTerminal && !journal) {
      const particulars = Object.entries(data).map(([key, value]) => ` ${key}=${String(value)}`);
      write(`${at.slice(11, 23)} ${level.padEnd(7)} ${printable(`${text}${particulars.join('')}`)}\n`);
      return;
    }
    const line = JSON.stringify({ at, level, text, ...data });
    write(journal ? `<${String(syslogPriority(level))}>${line}\n` : `${line}\n`);
  };
}

function writeStderr(line: string): void {
  try {
    writeSync(2, line);
  } catch (error) {
    if (!(error instanceof Error)) throw error; // EAGAIN, EPIPE or ENOSPC, which cannot be reported anywhere
  }
}
