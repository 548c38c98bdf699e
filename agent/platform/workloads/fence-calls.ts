/** The fence's calls, and the figures that it shares with shell/fence.sh. */

/** The remaining lease time below which a renewal is overdue, and the fence process takes over the renewals. */
export const OVERDUE_MS = 7_250;
/**
 * The longest time after the agent's deadline for which the fence renews a lease. The standbys' copies are then still
 * recent enough for a takeover.
 */
export const STALL_MS_MAX = 25_000;
/**
 * The number of token pairs that the fence gets for each standby. It uses one each second, so they outlast the longest
 * stall of the agent.
 */
export const TOKEN_PAIRS = 40;
export const TOKEN_CHARACTERS = 32;

export type TokenPair = readonly [request: string, response: string];

/** A standby that the fence can contact. By responding, it promises to wait for a whole lease before it writes. */
export interface Promiser {
  /** The standby's IP address. */
  readonly host: string;
  readonly port: number;
  readonly tokens: readonly TokenPair[];
}

/** The device files whose presence renews a lease. */
export interface FenceDevices {
  readonly files: readonly string[];
  /** True if all files must be present. Otherwise one of them is enough. */
  readonly needsAll: boolean;
}

export interface Fences {
  /** The unit to which the service must be bound. */
  unitOf(service: string): string;
  /**
   * Whether systemd is stopping the fence, as at a reboot. The service has stopped already, and the agent stops after
   * the fence.
   */
  isStopping(service: string): boolean;
  isActive(service: string): Promise<boolean>;
  wasFrozenSince(service: string, sinceBootMs: number): boolean;
  /**
   * Sets the time at which the fence freezes the service; a later deadline thaws it. 0 kills the service, whatever
   * deadline follows.
   */
  setDeadline(service: string, sinceBootMs: number): void;
  /** The deadline that the fence has obtained by itself, or 0. */
  renewedUntil(service: string): number;
  /** Lets the fence renew the lease for `leaseMs` whenever all these standbys respond. An empty list turns that off. */
  setPromisers(service: string, promisers: readonly Promiser[], leaseMs: number): void;
  /**
   * Lets the fence renew the lease for `leaseMs` while these device files are present, but never a lease that has
   * ended. An empty list turns that off.
   */
  setDevices(service: string, devices: FenceDevices, leaseMs: number): void;
  /** Takes charge of a service that runs under a fence process of its own, which would kill it at the deadline. */
  adopt(service: string, mount: string): Promise<void>;
  /**
   * Starts the service's fence; set a deadline first. At a shutdown, `mount` stays mounted until the fence has ended.
   */
  start(service: string, mount: string): Promise<void>;
  /** Ends the lease, which kills the service. Resolves once the service and its fence unit are gone. */
  revoke(service: string): Promise<void>;
}
