/** How far this node has come in the history, kept across restarts. */
import { join } from 'node:path';
import * as z from 'zod';
import { utf8 } from '#core/bytes/bytes.ts';
import { ensureDirectory, replaceFile } from '#core/node/disk.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { outcomeSchema } from './records.ts';

const FILE = 'state.json';
const FILE_BYTES_MAX = 1024 * 1024;

const stateSchema = z.object({
  mesh: z.string().nullable(),
  /** The store's revision that the saved settings came from. */
  revision: z.int(),
  version: z.int(),
  /** Results of this node's trials, by version. */
  outcomes: z.record(z.string(), outcomeSchema),
});
export type NodeState = z.infer<typeof stateSchema>;

export function emptyState(mesh: string | null): NodeState {
  return { mesh, revision: 0, version: 0, outcomes: {} };
}

/** With a missing or damaged file, the node goes through the history again. */
export function readState(directory: string): NodeState {
  const file = readTextFile(join(directory, FILE), FILE_BYTES_MAX);
  try {
    return stateSchema.safeParse(file.kind === 'text' ? JSON.parse(file.text) : null).data ?? emptyState(null);
  } catch (error) {
    if (error instanceof SyntaxError) return emptyState(null);
    throw error;
  }
}

export function writeState(directory: string, state: NodeState): void {
  ensureDirectory(directory);
  replaceFile(join(directory, FILE), utf8(JSON.stringify(state)));
}
