/**
 * The body of a `ckroot` or `bye` statement: a Merkle root over the heads of all links, which commits a node to everything it has sent, and its commit index,
 * by which it can detect a truncated log.
 */
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { compareBytes, u32, u64 } from '#core/bytes/bytes.ts';
import type { Position } from '#mesh/wire/message.ts';
import { encodeFields, readFields } from './fields.ts';
import type { Aid } from './identity-text.ts';

const LEAF = Uint8Array.of(0);
const NODE = Uint8Array.of(1);
const EMPTY = new Uint8Array(32);

/** The head of the hash chain of the frames that this node has sent to one peer. */
export interface LinkHead {
  readonly peer: Aid;
  readonly sent: Position;
}

export interface CheckpointRoot {
  readonly root: Uint8Array;
  readonly links: number;
  /** The commit index of this node's copy of the mesh log. */
  readonly commit: number;
}

/**
 * Returns the Merkle root over the links' heads, in ascending order of peer; 32 zero bytes if there are none. An
 * unpaired hash moves up a level unchanged.
 */
export function linkHeadsRoot(crypto: CryptoPort, heads: readonly LinkHead[]): Uint8Array {
  let level = [...heads]
    .sort((a, b) => compareBytes(a.peer, b.peer))
    .map(({ peer, sent }) =>
      crypto.sha256(LEAF, peer, u32(sent.incarnation), sent.nonce, u64(sent.sequence), sent.head),
    );
  while (level.length > 1) {
    const above: Uint8Array[] = [];
    for (let index = 0; index < level.length; index += 2) {
      const left = level[index];
      const right = level[index + 1];
      if (left !== undefined) above.push(right === undefined ? left : crypto.sha256(NODE, left, right));
    }
    level = above;
  }
  return level[0] ?? EMPTY;
}

/** Encodes the body of a `ckroot` or `bye` statement. */
export function encodeCheckpointRoot(content: CheckpointRoot): Uint8Array {
  return encodeFields({ v: 1, r: content.root, n: content.links, c: content.commit });
}

export function decodeCheckpointRoot(body: Uint8Array): CheckpointRoot | undefined {
  const fields = readFields(body);
  fields.integer('v', 1, 1);
  const content: CheckpointRoot = {
    root: fields.bytes('r', 32),
    links: fields.integer('n', 0, Number.MAX_SAFE_INTEGER),
    commit: fields.integer('c', 0, Number.MAX_SAFE_INTEGER),
  };
  return fields.sound ? content : undefined;
}
