/** This node's progress through the configuration history, kept across restarts. */
import * as z from 'zod';
import type { FeatureState } from '#agent/platform/state/state.ts';
import { outcomeSchema } from './public/records.ts';

const FILE = { name: 'state.json', isCache: true };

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

/**
 * Reads this node's saved progress. A missing or damaged file gives the empty state, so the node goes through the
 * history again.
 */
export function readState(files: FeatureState): NodeState {
  return files.file(FILE).readJson((json) => stateSchema.parse(json)).value ?? emptyState(null);
}

export function writeState(files: FeatureState, state: NodeState): void {
  files.file(FILE).writeJson(state);
}
