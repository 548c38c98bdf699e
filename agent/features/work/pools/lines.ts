/** Lines of text, and JSON lines, over byte streams. */
import { Fault } from '#core/errors/fault.ts';
import { errors } from './errors.ts';

const LINE_CHARACTERS_MAX = 4 * 1024 * 1024;

/**
 * Yields the complete lines of each chunk, blank ones included. Accepts CRLF, a byte order mark, and a last line
 * without a line break.
 */
export async function* readLines(
  chunks: AsyncIterable<Uint8Array>,
  separator: '\n' | '\0' = '\n',
): AsyncGenerator<string[]> {
  const decoder = new TextDecoder();
  const trim = (line: string): string => (separator === '\n' && line.endsWith('\r') ? line.slice(0, -1) : line);
  let partial = '';
  for await (const chunk of chunks) {
    const lines = decoder.decode(chunk, { stream: true }).split(separator);
    lines[0] = partial + (lines[0] ?? '');
    partial = lines.pop() ?? '';
    if (lines.length > 0) yield lines.map(trim);
    if (partial.length > LINE_CHARACTERS_MAX)
      throw new Fault(errors.poolRequestRefused, `a line is longer than ${String(LINE_CHARACTERS_MAX)} characters`);
  }
  partial += decoder.decode();
  if (partial !== '') yield [trim(partial)];
}

export function jsonLines(values: readonly unknown[]): Uint8Array {
  return Buffer.from(values.map((value) => `${JSON.stringify(value)}\n`).join(''));
}
