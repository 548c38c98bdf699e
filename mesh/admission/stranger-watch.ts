/**
 * Detects a machine that presents many unknown identities (A11). Identities are free to create, so they are counted per machine: by MAC address if the
 * neighbour table has it, otherwise by source address. Each machine raises one alert. This only informs the user; other limits bound what strangers can do.
 *
 * Invariants: at most `strangerMachinesMax` groups, with `strangerIdentitiesMax` identities and `strangerAddressesMax` addresses each; every group is announced
 * at most once.
 */
import { type Instant, type Millis, NEVER } from '#core/time/time.ts';
import { ADMISSION_LIMITS as LIMITS } from './limits.ts';

/** The origin of a connection. */
export interface Machine {
  readonly key: string;
  readonly mac: string | null;
  readonly address: string;
}

/** A summary of the unknown identities that one machine has presented. */
export interface StrangerGroup {
  readonly mac: string | null;
  /** The network addresses from which the machine connected, oldest first. */
  readonly addresses: readonly string[];
  /** The number of distinct authenticated identities that are not members. */
  readonly identities: number;
  /** The number of refused identities and connections. */
  readonly turnedAway: number;
  /** The wall time at which the machine was first recorded. */
  readonly firstAt: Millis;
  readonly lastAt: Millis;
}

interface Group {
  readonly mac: string | null;
  readonly addresses: Set<string>;
  readonly identities: Set<string>;
  turnedAway: number;
  readonly firstAt: Millis;
  lastAt: Millis;
  lastMono: Millis;
  /** When to raise the alert: shortly after the threshold, so that it covers most of the burst. */
  announceAt: Millis;
  announced: boolean;
}

export class StrangerWatch {
  readonly #groups = new Map<string, Group>();

  /** Records an authenticated unknown identity. */
  identity(machine: Machine, aid: string, now: Instant): void {
    const group = this.#group(machine, now);
    if (group.identities.size < LIMITS.strangerIdentitiesMax) group.identities.add(aid);
    if (!group.announced && group.announceAt === NEVER && group.identities.size >= LIMITS.strangerIdentitiesSuspect)
      group.announceAt = now.mono + LIMITS.strangerAlertDelayMs;
  }

  /** Records a refused connection or identity. */
  turnedAway(machine: Machine, now: Instant): void {
    this.#group(machine, now).turnedAway += 1;
  }

  /** The machines that have presented enough unknown identities for an alert, most recently seen first. */
  get alerts(): readonly StrangerGroup[] {
    return [...this.#groups.values()]
      .filter(isAlert)
      .map(viewOf)
      .toSorted((a, b) => b.lastAt - a.lastAt);
  }

  /** Returns the alerts that are due now, each only once, and forgets machines that have been idle. */
  tick(now: Instant): readonly StrangerGroup[] {
    const due: StrangerGroup[] = [];
    for (const [key, group] of this.#groups) {
      if (now.mono >= group.announceAt) {
        group.announced = true;
        group.announceAt = NEVER;
        due.push(viewOf(group));
      }
      if (now.mono - group.lastMono >= (isAlert(group) ? LIMITS.strangerAlertKeptMs : LIMITS.strangerWindowMs))
        this.#groups.delete(key);
    }
    return due;
  }

  /** The monotonic time at which the next alert is due. */
  get wakeAt(): Millis {
    let earliest = NEVER;
    for (const { announceAt } of this.#groups.values()) earliest = Math.min(earliest, announceAt);
    return earliest;
  }

  #group(machine: Machine, now: Instant): Group {
    const known = this.#groups.get(machine.key);
    const group = known ?? {
      mac: machine.mac,
      addresses: new Set<string>(),
      identities: new Set<string>(),
      turnedAway: 0,
      firstAt: now.wall,
      lastAt: now.wall,
      lastMono: now.mono,
      announceAt: NEVER,
      announced: false,
    };
    if (known === undefined) {
      if (this.#groups.size >= LIMITS.strangerMachinesMax) this.#forgetLeast();
      this.#groups.set(machine.key, group);
    }
    if (group.addresses.size < LIMITS.strangerAddressesMax) group.addresses.add(machine.address);
    group.lastAt = now.wall;
    group.lastMono = now.mono;
    return group;
  }

  /**
   * Forgets the machine with the fewest identities, and among equals the longest idle, so that alerts are dropped last.
   */
  #forgetLeast(): void {
    let least: { readonly key: string; readonly group: Group } | undefined;
    for (const [key, group] of this.#groups) {
      const isLess = least === undefined || group.identities.size < least.group.identities.size;
      const isOlder =
        least !== undefined &&
        group.identities.size === least.group.identities.size &&
        group.lastMono < least.group.lastMono;
      if (isLess || isOlder) least = { key, group };
    }
    if (least !== undefined) this.#groups.delete(least.key);
  }
}

function isAlert(group: Group): boolean {
  return group.identities.size >= LIMITS.strangerIdentitiesSuspect;
}

function viewOf(group: Group): StrangerGroup {
  return {
    mac: group.mac,
    addresses: [...group.addresses],
    identities: group.identities.size,
    turnedAway: group.turnedAway,
    firstAt: group.firstAt,
    lastAt: group.lastAt,
  };
}
