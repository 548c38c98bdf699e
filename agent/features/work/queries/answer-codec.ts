/**
 * Encodes query answers. They are compressed, because the messages of a member that is not trusted yet are limited to 4
 * KiB. Trailing rows that still do not fit are dropped and counted. The decoder ignores columns that the query does not
 * define.
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import * as z from 'zod';
import { textOf, utf8 } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { QUESTION_LIMITS as LIMITS } from './public/limits.ts';
import type { AnswerRows } from './public/answer-rows.ts';
import type { Question, Row, Value } from './public/question.ts';

const values = z.union([z.string().max(LIMITS.valueCharactersMax), z.number(), z.null()]);
const schema = z.strictObject({
  rows: z.array(z.record(z.string().max(32), values)).max(LIMITS.rowsMax),
  left: z.int().min(0),
});

/** Compresses as many of the first rows as fit into `bytesMax`, together with the count of omitted rows. */
export function packAnswer(rows: readonly Row[], bytesMax: number): Uint8Array {
  let kept = Math.min(rows.length, LIMITS.rowsMax);
  for (;;) {
    const packed = deflateRawSync(
      utf8(JSON.stringify({ rows: rows.slice(0, kept).map(shorten), left: rows.length - kept })),
    );
    if (packed.length <= bytesMax || kept === 0) return packed;
    kept = Math.min(kept - 1, Math.floor((kept * bytesMax) / packed.length));
  }
}

/** Decodes the output of {@link packAnswer}. Throws if it is not a valid answer to this question. */
export function unpackAnswer(question: Question, packed: Uint8Array): AnswerRows {
  const read = schema.safeParse(unpacked(packed));
  if (!read.success)
    throw new Fault(
      ERROR_CODE.invalidTask,
      `its response to "${question.name}" cannot be decoded; check that both nodes run the same version`,
    );
  const rows = read.data.rows.map((row) =>
    Object.fromEntries(question.columns.map(({ name, unit }) => [name, valueOf(row[name], unit === 'text')])),
  );
  return { rows, left: read.data.left };
}

function valueOf(value: Value | undefined, isText: boolean): Value {
  return value === undefined || value === null || (typeof value === 'string') !== isText ? null : value;
}

function shorten(row: Row): Row {
  return Object.fromEntries(
    Object.entries(row).map(([name, value]) => [
      name,
      typeof value === 'string' ? value.slice(0, LIMITS.valueCharactersMax) : value,
    ]),
  );
}

function unpacked(packed: Uint8Array): unknown {
  try {
    return JSON.parse(textOf(inflateRawSync(packed, { maxOutputLength: LIMITS.answerBytesMax })) ?? '');
  } catch (error) {
    if (error instanceof Error) return undefined; // not compressed, too large, or not JSON: no answer
    throw error;
  }
}
