/** Parses journald, syslog and kernel log lines. Pure. Unrecognised lines are skipped. */
import { DAY, type Millis, SECOND } from '#core/time/time.ts';
import type { LogMessage } from './log-message.ts';

/** The characters of a log line that are parsed; the rest is cut off. */
const LINE_CHARACTERS_MAX = 1_000;

/** Parses a line of `journalctl --output=json`. Returns undefined if it is no journal entry. */
export function journalMessage(line: string): LogMessage | undefined {
  const entry = fieldsOf(line);
  if (typeof entry['__REALTIME_TIMESTAMP'] !== 'string') return undefined;
  const at = Number(entry['__REALTIME_TIMESTAMP']) / 1_000;
  const priority = Number(entry['PRIORITY'] ?? Number.NaN);
  const program = journalText(entry['SYSLOG_IDENTIFIER'] ?? entry['_COMM']) ?? '';
  return {
    priority: Number.isNaN(priority) ? null : priority,
    at,
    program,
    text: wordsIn(journalText(entry['MESSAGE'])),
  };
}

/** Extracts the message field from programs that log JSON, such as this agent. */
function wordsIn(text: string | undefined): string {
  if (text?.startsWith('{') !== true) return text ?? '(message too long)';
  const { text: said, msg = said, message = msg } = fieldsOf(text);
  return typeof message === 'string' ? message : text;
}

/**
 * Parses a line of JSON into its fields. Returns no fields for invalid JSON, such as the last line of truncated output.
 */
function fieldsOf(line: string): Readonly<Record<string, unknown>> {
  try {
    const entry: unknown = JSON.parse(line);
    return typeof entry === 'object' && entry !== null ? { ...entry } : {};
  } catch (error) {
    if (error instanceof SyntaxError) return {};
    throw error;
  }
}

/**
 * Returns the text of a journal field. journald gives unprintable text as a list of bytes, a repeated field as a list
 * of texts, and an overlong field as null.
 */
function journalText(value: unknown): string | undefined {
  if (typeof value === 'string') return value;
  if (!Array.isArray(value)) return undefined;
  return value.every((item) => typeof item === 'number') ? Buffer.from(value).toString('utf8') : journalText(value[0]);
}

/**
 * Matches a syslog line such as `Dec 24 19:27:44 host sshd[7]: text`. Also accepts an ISO date, and a priority such as
 * `auth.err` before the program, as BusyBox writes it.
 */
const FILE_LINE =
  /^([A-Z][a-z]{2} [ \d]\d [\d:]{8}|\d{4}-\d\d-\d\dT[\d:.,]+(?:Z|[+-]\d\d:?\d\d)?) \S{1,255} (?:[a-z\d]{2,12}\.([a-z]{3,7}) )?([^\s:[\]]{1,64})(?:\[\d+\])?: (.*)$/;
const PRIORITIES = new Map(
  [
    ['emerg', 'panic'],
    ['alert'],
    ['crit'],
    ['err', 'error'],
    ['warn', 'warning'],
    ['notice'],
    ['info'],
    ['debug'],
  ].flatMap((names, priority) => names.map((name) => [name, priority])),
);

/** Parses a line of `/var/log/syslog` or a similar file. Returns undefined if the format is not recognised. */
export function fileMessage(line: string, now: Millis): LogMessage | undefined {
  const [whole, time = '', priority = '', program = '', text = ''] =
    FILE_LINE.exec(line.slice(0, LINE_CHARACTERS_MAX)) ?? [];
  if (whole === undefined) return undefined;
  const at = time.includes('T') ? Date.parse(time.replace(',', '.')) : timeWithoutYear(time, now);
  return Number.isNaN(at)
    ? undefined
    : { priority: PRIORITIES.get(priority) ?? null, at, program, text: text.replace(/^\[ *\d+\.\d+\] /, '') };
}

function timeWithoutYear(time: string, now: Millis): Millis {
  const year = new Date(now).getFullYear();
  const at = Date.parse(`${time} ${String(year)}`);
  // A date in the future belongs to last year, as with a December line that is read in January.
  return at > now + DAY ? Date.parse(`${time} ${String(year - 1)}`) : at;
}

/** Parses a record of `/dev/kmsg`: `priority,number,microseconds since boot,…;text`, with details on further lines. */
export function kernelMessage(record: string, bootedAt: Millis): LogMessage | undefined {
  const [, prefix = '', since = '', escaped = ''] = /^(\d+),\d+,(\d+),[^;\n]*;([^\n]*)/.exec(record) ?? [];
  if (prefix === '') return undefined;
  // Bytes outside ASCII are escaped like `\x0a`.
  const line = escaped.replace(/(?:\\x[\da-f]{2})+/g, (bytes) =>
    Buffer.from(bytes.replaceAll('\\x', ''), 'hex').toString('utf8'),
  );
  const [, program = 'kernel', text = line] =
    Number(prefix) < 8 ? [] : (/^([^\s:[\]]{1,64})(?:\[\d+\])?: (.*)$/.exec(line) ?? []);
  return { priority: Number(prefix) % 8, at: bootedAt + (Number(since) / 1_000_000) * SECOND, program, text };
}
