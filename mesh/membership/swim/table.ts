/**
 * The member table, with bucket hashes for cheap comparison. A member that has not been heard has no row, and has the `assumed` state. Only members have rows,
 * so gossip cannot bring back a removed one.
 */
import { type Millis, NEVER } from '#core/time/time.ts';
import { type Directory, hashOf } from './directory.ts';
import { SWIM_LIMITS as LIMITS } from './limits.ts';
import type { GossipRow } from './messages.ts';
import type { Case } from './suspicion.ts';
import { type Version, VERSION_NONE } from './version.ts';

/** A member's state. `stopped` and `left` are announced by the member itself. */
export type MemberState = 'up' | 'suspect' | 'down' | 'stopped' | 'left';

export interface Row {
  version: Version;
  state: MemberState;
  /** This node's own evidence against the member at this version. */
  own: Case['own'];
  /** The other members that accuse the member at this version. */
  accusers: readonly string[];
  /** When the current suspicion began. Meaningful only while the state is `suspect`. */
  suspectAt: Millis;
  /** When the member was last heard directly; −∞ if never. */
  heardAt: Millis;
  /** The times at which the member refuted suspicions, newest last. */
  refutedAt: readonly Millis[];
  /** The members that report this member's responses as late, each with the time of its last report. */
  shakyBy: readonly { readonly by: string; readonly at: Millis }[];
  /** The time until which the member counts as unstable; 0 if it is stable. */
  unstableUntil: Millis;
  /**
   * The member's reported shutdown or departure (`forGood`), and the members that relayed the report; null if there is
   * none.
   */
  farewell: { readonly forGood: boolean; readonly by: readonly string[] } | null;
}

/** The state assumed for members that have not been heard since this node started. */
export interface Assumption {
  readonly version: Version;
  readonly state: 'up' | 'down';
}

/** The default assumption: a member counts as down until it is heard. */
export const UNHEARD: Assumption = { version: VERSION_NONE, state: 'down' };

export class MemberTable {
  readonly #assumed: Assumption;
  readonly #rows = new Map<string, Row>();
  #directory: Directory;
  #hashes: number[] = [];

  constructor(directory: Directory, assumed: Assumption) {
    this.#directory = directory;
    this.#assumed = assumed;
    this.#rehash();
  }

  /** Sets the members, and returns those that were removed. */
  setDirectory(directory: Directory): readonly string[] {
    const struck = [...this.#rows.keys()].filter((id) => !directory.has(id));
    for (const id of struck) this.#rows.delete(id);
    // The assumption applies only to the initial members. A new member starts as unheard.
    if (this.#assumed !== UNHEARD)
      for (const id of directory.ids())
        if (!this.#directory.has(id)) this.#rows.set(id, { ...this.#fresh(), ...UNHEARD });
    this.#directory = directory;
    this.#rehash();
    return struck;
  }

  state(id: string): MemberState {
    return this.#rows.get(id)?.state ?? this.#assumed.state;
  }

  version(id: string): Version {
    return this.#rows.get(id)?.version ?? this.#assumed.version;
  }

  /** Returns a member's row, or a default row if it has none. The caller must not modify the row. */
  peek(id: string): Row {
    return this.#rows.get(id) ?? this.#fresh();
  }

  /** Modifies a member's row with `how`, and updates the hash of its bucket. */
  change(id: string, how: (row: Row) => void): void {
    if (!this.#directory.has(id)) return;
    const row = this.#rows.get(id) ?? this.#fresh();
    const before = rowHash(id, row);
    how(row);
    this.#rows.set(id, row);
    const after = rowHash(id, row);
    const bucket = this.#directory.bucketOf(id);
    if (before !== after) this.#hashes[bucket] = ((this.#hashes[bucket] ?? 0) ^ before ^ after) >>> 0;
  }

  /** The hash of each bucket of the table. */
  get hashes(): readonly number[] {
    return this.#hashes;
  }

  /** A row in the form that is gossiped. */
  told(id: string): GossipRow {
    const row = this.peek(id);
    return {
      id,
      version: row.version,
      state: hereOr(row.state),
      accusers: row.state === 'down' ? row.accusers.slice(0, LIMITS.rowAccusersMax) : [],
    };
  }

  /** The number of rows held in memory. */
  get rowCount(): number {
    return this.#rows.size;
  }

  #fresh(): Row {
    const { version, state } = this.#assumed;
    return {
      version,
      state,
      own: 'nothing',
      accusers: [],
      suspectAt: NEVER,
      heardAt: Number.NEGATIVE_INFINITY,
      refutedAt: [],
      shakyBy: [],
      unstableUntil: 0,
      farewell: null,
    };
  }

  #rehash(): void {
    const { version, state } = this.#assumed;
    const key = `${version.incarnation}.${version.counter}.${state}`;
    const fresh = this.#fresh();
    this.#hashes = [...this.#directory.bucketHashes(key, (id) => rowHash(id, fresh))];
    for (const [id, row] of this.#rows) {
      const bucket = this.#directory.bucketOf(id);
      this.#hashes[bucket] = ((this.#hashes[bucket] ?? 0) ^ rowHash(id, fresh) ^ rowHash(id, row)) >>> 0;
    }
  }
}

function hereOr(state: MemberState): GossipRow['state'] {
  return state === 'up' || state === 'suspect' ? 'here' : state;
}

const STATE_SALT: Readonly<Record<GossipRow['state'], number>> = { here: 11, down: 12, stopped: 13, left: 14 };

/** Returns a row's hash. `suspect` hashes like `up`, because suspicions are transient. */
function rowHash(id: string, { version, state }: Pick<Row, 'version' | 'state'>): number {
  const salted = hashOf(id, STATE_SALT[hereOr(state)]);
  return (
    Math.imul(
      salted ^ Math.imul(version.incarnation, 0x27d4eb2f) ^ Math.imul(version.counter + 1, 0x165667b1),
      0x9e3779b1,
    ) >>> 0
  );
}
