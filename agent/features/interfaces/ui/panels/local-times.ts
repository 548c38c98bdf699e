/** Shows the timestamps in the page's messages in the reader's time zone. Their sentences stay as they are. Pure. */
import { withLocalTimes } from '#core/node/command-line/timestamp.ts';

/** The fields of a response that hold messages. Fields of forms, questions, logs and code are not among them. */
const MESSAGE_FIELDS = new Set([
  ...['message', 'effect', 'next', 'progress', 'note', 'text', 'summary', 'empty'],
  ...['steps', 'details', 'losses', 'warnings', 'cells', 'entries'],
]);

export function inLocalTime(response: unknown, formatTime?: (at: number) => string): unknown {
  if (formatTime === undefined) return response;
  const local = (text: string): string =>
    withLocalTimes(text, formatTime).replaceAll(' at today ', ' today ').replaceAll(' on today ', ' today ');
  const format = (value: unknown, key: string): unknown => {
    if (Array.isArray(value)) return value.map((item) => format(item, key));
    if (typeof value === 'object' && value !== null) {
      const isVerbatim = ('kind' in value && value.kind === 'text') || ('code' in value && value.code === true);
      if (isVerbatim) return value;
      return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, format(each, name)]));
    }
    const isMessage = typeof value === 'string' && MESSAGE_FIELDS.has(key) && value.includes(' ');
    return isMessage ? local(value) : value;
  };
  return format(response, '');
}
