/** Encodes messages between agents as RMP maps, which the receiver validates field by field. It suits infrequent messages; the mesh's own are more compact. */
import type * as z from 'zod';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { decodeRmp } from '#core/msgpack/decode.ts';
import { encodeRmp } from '#core/msgpack/encode.ts';
import type { RmpInput, RmpValue } from '#core/msgpack/value.ts';
import { check } from '#core/node/validation.ts';

export function encodeMessage(message: object): Uint8Array {
  return encodeRmp(message as RmpInput); // anything with a schema consists of RMP types
}

/** Decodes a message and validates it against the schema. */
export function decodeMessage<Schema extends z.ZodType>(schema: Schema, bytes: Uint8Array): z.infer<Schema> {
  const decoded = decodeRmp(bytes);
  const read = check(schema, decoded.kind === 'ok' ? plain(decoded.value) : undefined, 'message');
  if (read.kind === 'valid') return read.value;
  throw new Fault(ERROR_CODE.invalidTask, `another agent sent a message that this one cannot read (${read.problem})`, {
    next: inTerminal('Run `robonet update --everywhere` so that all nodes run the same version.'),
  });
}

function plain(value: RmpValue): unknown {
  if (value instanceof Map) return Object.fromEntries([...value].map(([key, item]) => [key, plain(item as RmpValue)]));
  if (Array.isArray(value)) return value.map((item) => plain(item as RmpValue));
  return value;
}
