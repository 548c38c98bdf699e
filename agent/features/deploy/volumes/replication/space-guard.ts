/** Keeps a received copy from filling the disk that this node's own services write to. */
import { handOver } from '#core/node/block-pool.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { refused } from '../public/errors.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { Parts } from '../sets/parts.ts';

const SPACE_CHECK_BYTES = 16 * 1_024 * 1_024;

/**
 * Passes a stream through, and throws when free space runs low. A large transfer leaves more, so that it does not keep
 * the other copies from receiving their changes.
 */
export async function* whileSpaceLasts(
  parts: Parts,
  stream: AsyncIterable<Uint8Array>,
  received: { bytes: number } = { bytes: 0 },
): AsyncGenerator<Uint8Array> {
  let checkAt: number = LIMITS.smallTransferBytes;
  for await (const piece of stream) {
    received.bytes += piece.length;
    if (received.bytes > checkAt) {
      await requireSpace(parts, 'large');
      checkAt = received.bytes + SPACE_CHECK_BYTES;
    }
    yield handOver(piece);
  }
}

export async function requireSpace({ pool, platform }: Parts, transfer: 'large' | 'small'): Promise<void> {
  const { freeBytes, reserveBytes } = await pool.measure();
  const neededBytes = transfer === 'large' ? 2 * reserveBytes : reserveBytes;
  if (freeBytes < neededBytes) throw refused(`${platform.members.self().name} has only ${formatBytes(freeBytes)} free`);
}
