/** What peers ask of this node. Features record it where the request arrives, and Sentinel learns from it (docs/internals/sentinel.md). */
import { EXIT } from '#core/errors/exit-codes.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Principal } from './principal.ts';

export const ACTIVITY_KINDS = [
  'tasks',
  'files',
  'deletions',
  'overwrites',
  'services',
  'workflows',
  'alert-rules',
  'secrets',
  'refusals',
] as const;

/** Tasks started, files read, objects deleted or overwritten, definitions changed, secrets requested, and requests refused for lack of a right. */
export type ActivityKind = (typeof ACTIVITY_KINDS)[number];

export interface ActivityDetails {
  /** The number of actions to record. Defaults to 1. */
  readonly count?: number;
  /** The operator whose signature this node has verified, on the request or on the job that it belongs to. */
  readonly operator?: string | undefined;
  /**
   * True if the request deleted or replaced data that another node wrote. Only such activity can cause a quarantine by
   * its amount alone.
   */
  readonly harmsOthers?: boolean;
  /** The peer claims a harmless purpose, which this node cannot check. The harm then leads to a warning, never to a quarantine. */
  readonly hasExcuse?: boolean;
}

type Listener = (from: string, kind: ActivityKind, details: ActivityDetails) => void;

const NO_DETAILS: ActivityDetails = {};

export function accountedTo({ kind, name }: Pick<Principal, 'kind' | 'name'>): ActivityDetails {
  return kind === 'operator' ? { operator: name } : NO_DETAILS;
}

export class Activity {
  readonly #listeners = new Set<Listener>();

  /**
   * Records an activity of the peer with the authenticated identity `from`; this node's own activity is ignored. Record
   * only requests as they arrive, never replication, repair or catching up. The platform records methods that declare
   * `activity` in their contract.
   */
  record(from: string, kind: ActivityKind, details = NO_DETAILS): void {
    for (const listener of this.#listeners) listener(from, kind, details);
  }

  /** Runs a request's handler, and records a refusal if it fails for lack of a right. */
  watch<Result>(
    from: string,
    details: ActivityDetails,
    handle: () => Promise<Result> | Result,
  ): Promise<Result> | Result {
    try {
      const result = handle();
      return result instanceof Promise ? result.catch((error: unknown) => this.#rethrow(from, details, error)) : result;
    } catch (error) {
      return this.#rethrow(from, details, error);
    }
  }

  #rethrow(from: string, details: ActivityDetails, error: unknown): never {
    if (isFault(error) && error.exit === EXIT.notPermitted) this.record(from, 'refusals', details);
    throw error;
  }

  /** Calls `listener` for each recorded activity. Returns the unsubscribe function. */
  subscribe(listener: Listener): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }
}
