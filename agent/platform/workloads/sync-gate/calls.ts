/** The calls of the sync gate, which makes a service's sync calls wait (docs/internals/sync-gate.md). */

export const GAP_CAUSES = ['started-ungated', 'synchronous-writes', 'io-uring', 'no-container', 'unsupported'] as const;
export type GapCause = (typeof GAP_CAUSES)[number];

/** A writer of the volumes that can make data durable without waiting at the gate. */
export interface Gap {
  readonly cause: GapCause;
  /** Absent if the cause is not one container's. */
  readonly container?: string | undefined;
  /** True if it has saved files beside a mounted file, which no volume has. That lasts as long as the container. */
  readonly isBesideFile?: boolean | undefined;
}

export interface GateState {
  readonly isHolding: boolean;
  /** The ticket of the newest call that waits for `release`. A later call gets a higher ticket. */
  readonly waiting: number | undefined;
  /** The number of syncs on the volumes since this agent attached, whether they waited or not. Up to a second old. */
  readonly syncs: number;
  /**
   * Undefined if every writer is gated. No gap takes effect while the gate holds: the call or the start that causes it
   * waits for `open`. So a caller that holds first, and then finds no gap, misses no sync.
   */
  readonly gap: Gap | undefined;
}

export interface SyncGates {
  /**
   * Begins to report the service's calls, and gates its containers from their next start on. A machine that cannot do
   * that reports a gap instead of an error.
   */
  attach(service: string): Promise<void>;
  /** Lets the service's next starts go without the filter, until `attach`. */
  exempt(service: string): void;
  /** Makes every later sync wait. That outlasts the agent, but after a boot every gate is open. */
  hold(service: string): void;
  /** Lets all waiting calls return, and later ones pass. */
  open(service: string): void;
  /** Lets the syncs up to this ticket return. Read the ticket before the snapshot that it stands for. */
  release(service: string, ticket: number): void;
  state(service: string): GateState;
  /** Whether the service or one of its containers has been told to stop, and is still running. */
  isStopping(service: string): Promise<boolean>;
  /**
   * Looks into the layers of the service's containers on this machine for files beside a mounted file. Any such file
   * begins a gap. Returns one that no volume has, and that a stop of its container would not store either.
   */
  findFileBeside(service: string): Promise<string | undefined>;
  /** The names in Podman of the containers that had such files when they were due to be removed. They never start again. */
  keptContainers(service: string): readonly string[];
  removeKeptContainers(service: string): Promise<void>;
  /** Calls the listener when a call begins to wait, or a gap begins. Returns a function that ends this. */
  onChange(listener: (service: string) => void): () => void;
}

/** Returns a clause that says why a service's syncs cannot be held. */
export function describeGap({ cause, container, isBesideFile }: Gap): string {
  const subject = container === undefined ? 'it' : `its container ${container}`;
  if (isBesideFile === true) return `${subject} saves files beside a mounted file, where no volume has them`;
  const clauses: Readonly<Record<GapCause, string>> = {
    'started-ungated': `${subject} was started without the sync gate`,
    'synchronous-writes': `${subject} writes with O_SYNC, O_DSYNC, chattr +S or a loop device, which the sync gate cannot hold`,
    'io-uring': `${subject} has set up io_uring, which the sync gate cannot hold`,
    'no-container': 'it runs outside a container, where the sync gate cannot hold its syncs',
    unsupported: 'its node lacks what the sync gate needs: Linux 5.19 or later, crun and perl-base',
  };
  return clauses[cause];
}
