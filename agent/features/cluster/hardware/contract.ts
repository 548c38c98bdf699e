/** What the hardware feature offers to clients and other features. */
import * as z from 'zod';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import type { FactsRoot } from '#agent/lib/facts/facts-root.ts';
import type { Contract } from '#agent/platform/contract/contract.ts';
import type { HardwareWatch, OwnEvent } from './hardware-watch.ts';

export type { HardwareWatch, OwnEvent };

export interface HardwareInterface {
  readonly facts: FactsRoot;
  readonly watch: HardwareWatch;
  /** Registers a listener that is called at every sensor poll, which saves an idle agent another timer. */
  onPoll(listener: () => void): void;
}

export const diskWrites = z.object({
  disk: z.string(),
  bytesPerDay: z.number(),
  measuredMs: z.number().describe('the last day, or the time since the agent started'),
  apps: z
    .array(z.object({ name: z.string(), bytesPerDay: z.number() }))
    .describe('their own writes and an estimate for their snapshots and copies, the largest first'),
});
export type DiskWrites = z.infer<typeof diskWrites>;

export const contract = {
  api: {
    'hardware.disk-writes': {
      summary: "What is written to each of a node's disks in a day, and by which apps.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ node: nodeReference }),
      output: z.array(diskWrites),
    },
  },
  rpc: {
    'hardware.own-disk-writes': {
      summary: "The daily writes to this node's disks.",
      access: 'read',
      touches: 'unprotected',
      input: z.object({}),
      output: z.array(diskWrites),
    },
  },
  events: {
    HARDWARE_CHANGED: 'the hardware changed since the last start; the event lists each difference',
    DISK_FULL: 'a file system has used 95 % of its space or inodes',
    DISK_READ_ONLY: 'a file system that was writable has turned read-only, usually after an I/O error',
    DISK_UNAVAILABLE: 'a mount does not respond, or reports errors',
    DISK_UNWATCHED: 'the agent may not reach a mount point, so it cannot warn when that disk fills',
    CONDITION_WORSENED: 'an existing health problem got worse',
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    hardware: typeof contract;
  }
  interface Provided {
    hardware: HardwareInterface;
  }
}
