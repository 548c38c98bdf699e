import type { JsonOf } from '#agent/platform/documents/shared.ts';
import type { actAnswer } from './outputs.ts';

/** A user's request to run an action on nodes. */
export interface ActRequest {
  readonly action: string;
  readonly words: readonly string[];
  readonly needs: string;
  /** Node names; empty selects all nodes that meet `needs`. */
  readonly on: readonly string[];
  readonly reason: string;
  readonly dryRun: boolean;
  readonly unattended?: boolean | undefined;
}

/** The plan of an action, and the high-risk request that was made for it unless this is a dry run. */
export type ActAnswer = JsonOf<typeof actAnswer>;

export type ActTarget = ActAnswer['targets'][number];
