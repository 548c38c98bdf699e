/**
 * Stores the machines that `provision --watch` remembers in one file. A damaged file is discarded, because the next
 * scan rebuilds it.
 */
import { dirname } from 'node:path';
import * as z from 'zod';
import { textOf, utf8 } from '#core/bytes/bytes.ts';
import { jsonOf } from '#core/bytes/json.ts';
import { ensureDirectory, readWholeFile, replaceFile } from '#core/node/disk.ts';
import { MEMORY_BYTES_MAX } from './limits.ts';
import type { Memory } from './memory.ts';

const fileSchema = z.object({
  v: z.literal(1),
  machines: z.array(
    z.object({
      key: z.string(),
      seenAt: z.number(),
      wasMember: z.boolean(),
      banner: z.string().nullable(),
      refusals: z.number().int().min(0),
      nextAt: z.number(),
    }),
  ),
});

/** Reads the remembered machines. Returns an empty map if the file is missing, and null if it cannot be parsed. */
export function readMemory(path: string): Memory | null {
  const bytes = readWholeFile(path, MEMORY_BYTES_MAX);
  if (bytes === undefined) return new Map();
  const file = fileSchema.safeParse(jsonOf(textOf(bytes)));
  return file.success ? new Map(file.data.machines.map((machine) => [machine.key, machine])) : null;
}

export function writeMemory(path: string, memory: Memory): void {
  ensureDirectory(dirname(path));
  replaceFile(path, utf8(JSON.stringify({ v: 1, machines: [...memory.values()] })));
}
