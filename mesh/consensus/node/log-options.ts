/** The options and ports of the log on one node (mesh-log.ts). */
import type { CryptoPort, SignKey } from '#core/crypto/crypto.ts';
import type { Configuration } from '../config/configuration.ts';
import type { Timing } from '../config/timing.ts';
import type { Fullness } from '../lease/storage-watch.ts';
import type { SnapshotContent } from '../snapshot/snapshot.ts';
import type { VotePort } from '../votes/signed-vote.ts';
import type { LogKeyPort } from './other-history.ts';
import type { StoredLog } from './stored-log.ts';

export interface MeshLogOptions {
  readonly crypto: CryptoPort;
  /** The mesh's id. */
  readonly mesh: Uint8Array;
  /** The verified contents of the journal. */
  readonly stored: Pick<StoredLog, 'snapshot' | 'entries' | 'hard'>;
  /** Whether the stored log is complete; false if confirmed writes have been lost (C-22). */
  readonly intact: boolean;
  readonly self: {
    readonly text: string;
    readonly aid: Uint8Array;
    readonly incarnation: number;
    readonly signKey: SignKey;
  };
  readonly founded: Configuration;
  /** Creates a tracker of the voters' signing keys, in its state before the first entry. */
  readonly keys: () => LogKeyPort;
  /**
   * Whether the sole voter is proven to have signed conflicting statements, and so may not choose between histories.
   */
  readonly isSoleVoterConvicted: () => boolean;
  /** Whether a server's identity, possibly this node's, is in use on two machines. */
  readonly isDoubtful: (server: string) => boolean;
  /** The approved voters according to the applied ledger. Unlike the Raft configuration, a leader cannot change them alone. */
  readonly approvers: () => readonly string[];
  /** Whether these signers are enough to replace a server's state with a snapshot. */
  readonly areTrusted: (signers: readonly string[]) => boolean;
  readonly votes: VotePort;
  readonly timing: Timing;
  readonly fullness: Fullness;
  /** The largest message that the link to a peer accepts. Without it, messages fit the smallest link. */
  readonly messageBytesMax?: (peer: string) => number | undefined;
  /** Whether the caller syncs store entries in the background, and reports each sync with `persisted`. */
  readonly groupCommit?: boolean;
  /** Overrides the snapshot interval, for tests. */
  readonly snapshots?: SnapshotPace;
  /** Whether this version understands the state of a snapshot. */
  readonly understands: (content: SnapshotContent) => boolean;
  /** Returns the entry that a new leader must append first; null in most terms. */
  readonly opening: () => { readonly kind: string; readonly body: Uint8Array } | null;
  /** Returns a random number in [0, 1) that peers cannot predict, for election timeouts. */
  readonly chance: () => number;
}

/**
 * How often snapshots are taken: the number of entries between two snapshots, and the number of earlier entries kept
 * with a snapshot.
 */
export interface SnapshotPace {
  readonly captureEntries: number;
  readonly keptEntriesMax: number;
}
