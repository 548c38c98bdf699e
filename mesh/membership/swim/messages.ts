/**
 * SWIM messages, already validated (`codec.ts`). The link authenticates the sender, but the sender's reports about
 * other members are unverified.
 */
import type { Version } from './version.ts';

/** An update about one member. `by` is the accuser, and is unverified unless it is the sender. */
export type Update =
  | { readonly kind: 'alive'; readonly id: string; readonly version: Version }
  | { readonly kind: 'accuse'; readonly id: string; readonly version: Version; readonly by: string }
  | { readonly kind: 'farewell'; readonly id: string; readonly version: Version; readonly forGood: boolean }
  /** A report that the member's responses are often late. */
  | { readonly kind: 'shaky'; readonly id: string; readonly version: Version; readonly by: string };

/** A row of the member table, as exchanged. */
export interface GossipRow {
  readonly id: string;
  readonly version: Version;
  readonly state: 'here' | 'down' | 'stopped' | 'left';
  /** The members that declared this member down; empty in other states. */
  readonly accusers: readonly string[];
}

/** All messages. Except for `digest` and `rows`, they carry piggybacked updates. */
export type SwimMessage =
  | { readonly kind: 'probe'; readonly number: number; readonly updates: readonly Update[] }
  /** The response to a `probe`, or a helper's report of success. */
  | { readonly kind: 'ack'; readonly number: number; readonly updates: readonly Update[] }
  /** Requests an indirect probe. */
  | { readonly kind: 'ask'; readonly number: number; readonly target: string; readonly updates: readonly Update[] }
  /** A helper's report that it is alive, but got no response from the target. */
  | { readonly kind: 'nack'; readonly number: number; readonly updates: readonly Update[] }
  | { readonly kind: 'news'; readonly updates: readonly Update[] }
  /** The hashes of the sender's table, by bucket. */
  | { readonly kind: 'digest'; readonly members: number; readonly hashes: readonly number[] }
  /** The rows of some buckets of the member table. `answer` requests the receiver's rows of the same buckets. */
  | {
      readonly kind: 'rows';
      readonly buckets: readonly number[];
      readonly rows: readonly GossipRow[];
      readonly answer: boolean;
    };
