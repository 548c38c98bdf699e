/** Orders and prints the lines of a log. */
import { stripVTControlCharacters } from 'node:util';
import { printable } from '#core/terminal/table.ts';

/** Matches a tab, or a sequence that sets only the colour and style of text (SGR). */
const HARMLESS = /(\t|\u001B\[[\d;:]*m)/;
const RESET = '\u001B[0m';
const IS_RESET = /^.\[0*m$/;

/**
 * Returns a line of a program's output for a terminal, with its tabs and colours. Removes the sequences that could
 * rewrite the screen, and ends the line's colours with the line.
 */
export function printableOutput(text: string): string {
  const parts = text.split(HARMLESS);
  const plain = (part: string): string => printable(stripVTControlCharacters(part).replaceAll('\r', ' '));
  const lastStyle = parts.findLast((part, index) => index % 2 === 1 && part !== '\t') ?? RESET;
  return (
    parts.map((part, index) => (index % 2 === 1 ? part : plain(part))).join('') +
    (IS_RESET.test(lastStyle) ? '' : RESET)
  );
}

/** Merges logs by time, and keeps the order within each. Reads only one line of each log ahead. */
export async function* mergeByTime<Line extends { readonly at: number }>(
  logs: readonly AsyncIterable<Line>[],
): AsyncGenerator<Line> {
  const readers = logs.map((log) => log[Symbol.asyncIterator]());
  const heads = new Map<AsyncIterator<Line>, Line>();
  const advance = async (reader: AsyncIterator<Line>): Promise<void> => {
    const next = await reader.next();
    if (next.done === true) heads.delete(reader);
    else heads.set(reader, next.value);
  };
  try {
    await Promise.all(readers.map(advance));
    while (heads.size > 0) {
      const [reader, line] = heads.entries().reduce((first, each) => (each[1].at < first[1].at ? each : first));
      yield line;
      await advance(reader);
    }
  } finally {
    await Promise.allSettled(heads.keys().map(async (reader) => reader.return?.()));
  }
}
