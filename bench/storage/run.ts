/**
 * Measures what an idle node writes to its disk in a day. A node with linked peers runs in virtual time on the driver's
 * real disk layer, and the kernel counts what those appends cost the block device.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { HOUR } from '#core/time/time.ts';
import { freshFolder, IDLE_BUDGET, type IdleNode, measureIdleWrites } from '#test/kit/idle-writes.ts';

/** The daily writes of an idle node in one mesh. */
export interface StorageRow {
  readonly peers: number;
  /** The number of voters. If there are several, the measured node is their leader. */
  readonly voters: number;
  readonly bytesPerDay: number;
  readonly confirmationsPerDay: number;
  /** What `/proc/self/io` counts as written to the block layer, file system metadata included in part. */
  readonly deviceBytesPerDay: number;
  readonly budgetBytesPerDay: number;
}

/** Measure one idle hour of each node. */
export function runStorage(options: {
  readonly nodes: readonly IdleNode[];
  readonly say: (line: string) => void;
}): readonly StorageRow[] {
  const parent = mkdtempSync(join(tmpdir(), 'robonet-bench-storage-'));
  try {
    return options.nodes.map(({ peers, voters = 1 }) => {
      options.say(`an idle hour with ${peers} peers and ${voters} voters, in virtual time`);
      let before = 0;
      const idle = measureIdleWrites(
        createNodeCrypto(),
        freshFolder(parent, `with-${peers}-${voters}`),
        { peers, voters },
        HOUR,
        () => {
          before = deviceBytes();
        },
      );
      return {
        peers,
        voters,
        bytesPerDay: idle.bytes * 24,
        confirmationsPerDay: idle.confirmations * 24,
        deviceBytesPerDay: (deviceBytes() - before) * 24,
        budgetBytesPerDay: (IDLE_BUDGET.bytesPerHour + peers * IDLE_BUDGET.bytesPerHourAndPeer) * 24,
      };
    });
  } finally {
    rmSync(parent, { recursive: true, force: true });
  }
}

function deviceBytes(): number {
  return Number(/^write_bytes: (\d+)$/m.exec(readFileSync('/proc/self/io', 'latin1'))?.[1] ?? 0);
}
