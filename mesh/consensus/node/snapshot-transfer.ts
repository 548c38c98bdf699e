/** Transfers a snapshot to an observer, in pieces that fit a member's smallest frame. */
import type { LogMessage } from '../log.ts';
import { RAFT_LIMITS } from '../raft/limits.ts';
import { packSnapshot, type StoredSnapshot } from '../snapshot/snapshot.ts';

type Piece = Extract<LogMessage, { kind: 'snapshot' }>;

/** The message overhead of a piece. */
const HEAD_BYTES = 64;

export class SnapshotTransfer {
  #packed: { readonly of: StoredSnapshot; readonly bytes: Uint8Array } | null = null;
  #incoming: { readonly index: number; readonly bytes: Uint8Array; offset: number } | null = null;

  /** A piece of the local snapshot; undefined if there is none to serve. */
  piece(
    snapshot: StoredSnapshot | undefined,
    wanted: { readonly index: number; readonly offset: number },
    bytesMax: number,
  ): Piece | undefined {
    if (snapshot === undefined || snapshot.proof.length === 0) return undefined;
    if (this.#packed?.of !== snapshot) this.#packed = { of: snapshot, bytes: packSnapshot(snapshot) };
    const { bytes } = this.#packed;
    const { index } = snapshot.base;
    // A peer that was fetching an older snapshot restarts at offset 0.
    const offset = wanted.index === index && wanted.offset < bytes.length ? wanted.offset : 0;
    const size = Math.min(RAFT_LIMITS.snapshotPieceBytes, Math.max(1, bytesMax - HEAD_BYTES));
    return { kind: 'snapshot', index, bytes: bytes.length, offset, piece: bytes.subarray(offset, offset + size) };
  }

  /** Adds a received piece. Returns the next position to request, or the complete snapshot. */
  take({ index, bytes, offset, piece }: Piece): { readonly index: number; readonly offset: number } | Uint8Array {
    if (this.#incoming?.index !== index || this.#incoming.bytes.length !== bytes)
      this.#incoming = { index, bytes: new Uint8Array(bytes), offset: 0 };
    const incoming = this.#incoming;
    if (offset === incoming.offset && offset + piece.length <= bytes) {
      incoming.bytes.set(piece, offset);
      incoming.offset += piece.length;
    }
    if (incoming.offset < bytes) return { index, offset: incoming.offset };
    this.#incoming = null;
    return incoming.bytes;
  }
}
