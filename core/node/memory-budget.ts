/** The sizes of buffers, heaps and concurrency that depend on the machine's memory (docs/reference/hardware.md). */
import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { memoryLimitOf, type SystemFiles } from './cgroups.ts';
import { trySystemCall } from './try-system-call.ts';

const MIB = 1024 * 1024;
/** The memory below which a machine gets the small budget. Boards with 512 MB are below it, and those with 1 GB above. */
const SMALL_MACHINE_BYTES = 640 * MIB;

export interface MemoryBudget {
  /** How much V8's heap and its buffers may grow between two full collections. */
  readonly heapGrowthPercent: number;
  /** Whether V8 keeps the young generation at its initial size, and compacts the heap more often. */
  readonly keepsHeapSmall: boolean;
  /** The most released blocks of 2 MiB that are kept for reuse. */
  readonly spareBlocksMax: number;
  /** The total by which the credit windows of all incoming streams may grow. One window takes at most a third. */
  readonly streamCreditBytes: number;
  /** The most unacknowledged bytes of streams to one peer. */
  readonly streamInFlightBytes: number;
  /** The most chunks that all uploads to the file store have in flight. */
  readonly uploadChunksMax: number;
  /** The most scrypt derivations that run at once. Each takes 32 MiB. */
  readonly keyDerivationsMax: number;
  /** Whether the backup worker gets the agent's `malloc` settings, which save memory and cost page faults. */
  readonly trimsWorkerHeap: boolean;
  /** The environment variables that size restic's heap, its threads and its pack files, which it assembles in memory. */
  readonly resticEnvironment: Readonly<Record<string, string>>;
  /** The environment variables that size rclone's heap. */
  readonly rcloneEnvironment: Readonly<Record<string, string>>;
}

/** The budget that favours speed. The protocols' own limits bound the streams. */
const NORMAL: MemoryBudget = {
  heapGrowthPercent: 100,
  keepsHeapSmall: false,
  spareBlocksMax: 8,
  streamCreditBytes: Infinity,
  streamInFlightBytes: Infinity,
  uploadChunksMax: 8,
  keyDerivationsMax: 4,
  trimsWorkerHeap: false,
  resticEnvironment: { GOGC: '60', GOMAXPROCS: '2', RESTIC_PACK_SIZE: '8' },
  rcloneEnvironment: { GOGC: '50' },
};

/** The budget that saves memory at the cost of processor time. A small board's network and card are slow anyway. */
const SMALL: MemoryBudget = {
  heapGrowthPercent: 25,
  keepsHeapSmall: true,
  spareBlocksMax: 2,
  streamCreditBytes: 6 * MIB,
  streamInFlightBytes: 2 * MIB,
  uploadChunksMax: 2,
  keyDerivationsMax: 1,
  trimsWorkerHeap: true,
  resticEnvironment: { GOGC: '20', GOMAXPROCS: '1', RESTIC_PACK_SIZE: '4', RESTIC_READ_CONCURRENCY: '1' },
  rcloneEnvironment: { GOGC: '20', GOMAXPROCS: '1' },
};

const MACHINE_FILES: SystemFiles = {
  text: (path) => trySystemCall(() => readFileSync(path, 'latin1').trim()) ?? null,
};

/** Returns the smaller of the physical memory and the limit of the node's cgroup. */
export function machineMemoryBytes(files = MACHINE_FILES, physicalBytes = totalmem()): number {
  return Math.min(physicalBytes, memoryLimitOf(files) ?? Infinity);
}

export const isSmallMachine = (memoryBytes: number): boolean => memoryBytes < SMALL_MACHINE_BYTES;

export function budgetFor(memoryBytes: number): MemoryBudget {
  return isSmallMachine(memoryBytes) ? SMALL : NORMAL;
}

let budget: MemoryBudget | undefined;

/** Returns this machine's budget. It is chosen at the first call, and stays until the process ends. */
export function memoryBudget(): MemoryBudget {
  budget ??= budgetFor(machineMemoryBytes());
  return budget;
}
