/**
 * The statements that a node knows it has made, to tell them from a clone's (H-13, P-10). For the current incarnation it keeps a window by number; for earlier
 * ones, those on disk and the newest. Anything older is unknown, not forged, as with old link positions (H-19).
 */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import { HCTH_LIMITS as LIMITS } from './limits.ts';
import type { Statement } from './statement-log.ts';

export interface Incarnation {
  readonly incarnation: number;
  readonly nonce: Uint8Array;
}

/** A statement's position: its incarnation and number. */
type Place = Pick<Statement, 'incarnation' | 'nonce' | 'number'>;

/**
 * The classification of a valid signature of this node. `known`: remembered. `news`: from an earlier incarnation, and newer than anything on disk. `old`: too
 * old to be remembered. `foreign`: not made here, in an incarnation that is fully remembered.
 */
export type Recognition = 'known' | 'news' | 'old' | 'foreign';

export class OwnMemory {
  readonly #incarnation: Incarnation;
  /** The digests of this incarnation's newest `statementsRememberedMax` statements, by number. */
  readonly #digests = new Map<number, string>();
  /** The digests of up to `statementsRememberedMax` statements from earlier incarnations, oldest first. */
  readonly #before = new Set<string>();
  #newestBefore: Place | null = null;
  #newest = 0;

  constructor(life: Incarnation) {
    this.#incarnation = life;
  }

  /** The number of statement digests that are remembered. */
  get size(): number {
    return this.#digests.size + this.#before.size;
  }

  /** Whether a statement belongs to the current incarnation. */
  isOfThisLife({ incarnation, nonce }: Incarnation): boolean {
    return incarnation === this.#incarnation.incarnation && bytesEqual(nonce, this.#incarnation.nonce);
  }

  /** Records a statement of this node: a new one, one from disk, or one returned by a peer. */
  remember(statement: Place, digest: Uint8Array): void {
    if (this.isOfThisLife(statement)) {
      this.#digests.set(statement.number, hex(digest));
      this.#newest = Math.max(this.#newest, statement.number);
      this.#digests.delete(this.#newest - LIMITS.statementsRememberedMax);
      return;
    }
    this.#before.add(hex(digest));
    if (this.#isNewer(statement))
      this.#newestBefore = {
        incarnation: statement.incarnation,
        nonce: statement.nonce.slice(),
        number: statement.number,
      };
    for (const oldest of this.#before) {
      if (this.#before.size <= LIMITS.statementsRememberedMax) break;
      this.#before.delete(oldest);
    }
  }

  /** Classifies a statement that has this node's valid signature. */
  recognise(statement: Place, digest: Uint8Array): Recognition {
    if (this.isOfThisLife(statement)) {
      if (statement.number <= this.#newest - LIMITS.statementsRememberedMax) return 'old';
      return this.#digests.get(statement.number) === hex(digest) ? 'known' : 'foreign';
    }
    if (this.#before.has(hex(digest))) return 'known';
    if (statement.incarnation >= this.#incarnation.incarnation) return 'foreign';
    return this.#isNewer(statement) ? 'news' : 'old';
  }

  /**
   * Whether a statement is newer than all that are remembered from earlier incarnations. Two boots with the same
   * incarnation number cannot be ordered, so a statement of the other boot counts as newer.
   */
  #isNewer({ incarnation, nonce, number }: Place): boolean {
    const newest = this.#newestBefore;
    if (newest === null || incarnation !== newest.incarnation) return incarnation > (newest?.incarnation ?? 0);
    return !bytesEqual(nonce, newest.nonce) || number > newest.number;
  }
}
