import type { queryOutcome } from '#agent/platform/documents/results.ts';
import type { JsonOf } from '#agent/platform/documents/shared.ts';

/** The result of a query from one node: its rows, an error (`failed`), or no response (`silent`). */
export type Outcome = JsonOf<typeof queryOutcome>;
