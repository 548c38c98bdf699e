/** The arguments of commands that nodes execute: strings that only the command interprets. */
import { RmpReader } from '#core/msgpack/reader.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';
import { APPROVAL_LIMITS as LIMITS } from './limits.ts';

/** Encodes a command's string arguments as a MessagePack array. */
export function writeWords(words: readonly string[]): Uint8Array {
  const writer = new RmpWriter(64);
  writer.arrayHead(words.length);
  for (const word of words) writer.str(word);
  return writer.copy();
}

/** Decodes a command's string arguments. Returns undefined if they are malformed. */
export function readWords(args: Uint8Array): readonly string[] | undefined {
  const reader = new RmpReader(args);
  const count = reader.arrayHead();
  if (count === undefined || count > LIMITS.argsBytesMax) return undefined;
  const words: string[] = [];
  for (let index = 0; index < count; index += 1) {
    const word = reader.str(LIMITS.argsBytesMax);
    if (word === undefined) return undefined;
    words.push(word);
  }
  return reader.atEnd ? words : undefined;
}
