/**
 * Compiles a codec for the objects of a schema, with their keys encoded once and written in the schema's order. It only saves time: it
 * checks nothing, any MessagePack reader reads its bytes, and a value of another shape takes the general path.
 */
import type * as z from 'zod';
import { RmpWriter } from '#core/msgpack/writer.ts';
import { ANY_VALUE, type Codec, listCodec } from './plain-payload.ts';

/** The deepest nesting for which a codec is compiled. The limit also ends the walk of a recursive schema. */
const DEPTH_MAX = 4;

export function compileCodec(schema: z.core.$ZodType, depth = 0): Codec {
  const { def } = (schema as z.core.$ZodTypes)._zod;
  if (depth > DEPTH_MAX) return ANY_VALUE;
  if (def.type === 'object')
    return objectCodec(Object.entries(def.shape).map(([key, field]) => [key, compileCodec(field, depth + 1)]));
  if (def.type === 'optional' || def.type === 'nullable' || def.type === 'default' || def.type === 'readonly')
    return compileCodec(def.innerType, depth);
  const item = def.type === 'array' ? compileCodec(def.element, depth + 1) : ANY_VALUE;
  return item === ANY_VALUE ? item : listCodec(() => item);
}

/**
 * Generates the source of a codec for objects with these fields, because V8 is fast only where each property has its
 * own access site. The source contains the schema's keys, and never input data.
 */
function objectCodec(fields: readonly (readonly [key: string, codec: Codec])[]): Codec {
  if (fields.some(([key]) => key in Object.prototype)) return ANY_VALUE;
  const each = (line: (index: string, key: string) => string): string =>
    fields.map(([key], index) => line(String(index), JSON.stringify(key))).join('\n');
  const source = `
    ${each((n) => `const key${n} = keys[${n}], codec${n} = codecs[${n}];`)}
    return {
      write(writer, value, depth) {
        if (typeof value !== 'object' || value === null) return any.write(writer, value, depth);
        let count = 0, others = 0;
        ${each((n, key) => `const field${n} = value[${key}]; if (field${n} !== undefined) count += 1;`)}
        if (Object.getPrototypeOf(value) !== Object.prototype) return any.write(writer, value, depth);
        for (const key in value) if (value[key] !== undefined) others += 1;
        if (others !== count) return any.write(writer, value, depth);
        writer.mapHead(count);
        ${each((n) => `if (field${n} !== undefined) { writer.raw(key${n}); if (!codec${n}.write(writer, field${n}, depth + 1)) return false; }`)}
        return true;
      },
      read(reader, depth) {
        let left = reader.mapHead(), field;
        if (left === undefined) return any.read(reader, depth);
        const value = {};
        ${each((n, key) => `if (left > 0 && reader.skip(key${n})) { if ((field = codec${n}.read(reader, depth + 1)) === undefined) return; value[${key}] = field; left -= 1; }`)}
        return left === 0 ? value : undefined;
      },
    };`;
  // oxlint-disable-next-line no-implied-eval, no-new-func
  const create = new Function('keys', 'codecs', 'any', source) as (
    keys: readonly Uint8Array[],
    codecs: readonly Codec[],
    any: Codec,
  ) => Codec;
  const keys = fields.map(([key]) => encoded(key));
  const codecs = fields.map(([, codec]) => codec);
  return create(keys, codecs, ANY_VALUE);
}

function encoded(key: string): Uint8Array {
  const writer = new RmpWriter(key.length + 8);
  writer.str(key);
  return writer.copy();
}
