/** What the mesh's log of one node needs of the node around it (mesh-log.ts). Types only. */
import type { CryptoPort, SignKey } from '#core/crypto/crypto.ts';
import type { Configuration } from '../config/configuration.ts';
import type { Timing } from '../config/timing.ts';
import type { Fullness } from '../lease/storage-watch.ts';
import type { SnapshotContent } from '../snapshot/snapshot.ts';
import type { VotePort } from '../votes/signed-vote.ts';
import type { LogKeyPort } from './other-history.ts';
import type { StoredLog } from './stored-log.ts';

/** What a log is opened with. */
export interface MeshLogOptions {
  readonly crypto: CryptoPort;
  /** The mesh's id. */
  readonly mesh: Uint8Array;
  /** From the disk, judged. */
  readonly stored: Pick<StoredLog, 'snapshot' | 'entries' | 'hard'>;
  /** False where something that had been confirmed is gone (C-22). */
  readonly intact: boolean;
  readonly self: { readonly text: string; readonly aid: Uint8Array; readonly incarnation: number; readonly signKey: SignKey };
  readonly founded: Configuration;
  /** The founders' keys, told of no entry yet. */
  readonly keys: () => LogKeyPort;
  /** Whether the only voter is convicted: what it says counts no more, so it cannot say which of two histories does. */
  readonly isVoiceless: () => boolean;
  /** Whether a server, this one included, is on two machines: nobody can say which of them speaks for it. */
  readonly isDoubtful: (server: string) => boolean;
  /** Who has a voice in the mesh, by what is applied here; no leader can write that down alone. */
  readonly approvers: () => readonly string[];
  /** Whether the word of these is enough to put another state in the place of a server's own. */
  readonly areTrusted: (signers: readonly string[]) => boolean;
  readonly votes: VotePort;
  readonly timing: Timing;
  readonly fullness: Fullness;
  /** The largest message that the link to a peer accepts. Without it, messages fit the smallest link. */
  readonly messageBytesMax?: (peer: string) => number | undefined;
  /** The runner syncs store entries in the background and reports back with `persisted`. */
  readonly groupCommit?: boolean;
  /** Every so many entries a snapshot is taken, and so many before it stay at hand: for laboratories. */
  readonly snapshots?: SnapshotPace;
  /** Whether this version understands the state of a snapshot. */
  readonly understands: (content: SnapshotContent) => boolean;
  /** What a new leader has to say first; nothing in most terms. */
  readonly opening: () => { readonly kind: string; readonly body: Uint8Array } | null;
  /** A number in [0, 1) that nobody else gets. */
  readonly chance: () => number;
}

/** When snapshots are taken, and how many entries before them stay at hand. */
export interface SnapshotPace {
  readonly captureEntries: number;
  readonly keptEntriesMax: number;
}
