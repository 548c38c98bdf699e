/**
 * What `provision --watch` remembers about the machines on its LAN, so that it backs off from failures and does not
 * provision a node that a user removed. It uses the wall clock, because the data outlives restarts.
 */
import type { Fault } from '#core/errors/fault.ts';
import { backoffMs } from '#core/time/backoff.ts';
import type { HostRow } from '#provisioner/discover/sighting.ts';
import { MACHINES_MAX, PAUSE_MS, PAUSE_MS_MAX } from './limits.ts';

/** One machine, keyed by its MAC address if that is known. */
export interface Remembered {
  readonly key: string;
  readonly seenAt: number;
  readonly wasMember: boolean;
  /** The machine's SSH banner. A different banner means a reinstalled system. */
  readonly banner: string | null;
  readonly refusals: number;
  /** The earliest time at which provisioning is tried again, in milliseconds since 1970. */
  readonly nextAt: number;
}

export type Memory = ReadonlyMap<string, Remembered>;

export function keyOf({ mac, address }: Pick<HostRow, 'mac' | 'address'>): string {
  return mac ?? address;
}

/** Records the results of a scan. */
export function seen(memory: Memory, rows: readonly HostRow[], now: number): Memory {
  const next = new Map(memory);
  for (const row of rows) {
    const key = keyOf(row);
    const old = next.get(key);
    const isNewSystem =
      old !== undefined && row.sshBanner !== null && old.banner !== null && old.banner !== row.sshBanner;
    const startsAnew = isNewSystem || row.standing === 'member';
    next.set(key, {
      key,
      seenAt: now,
      wasMember: row.standing === 'member' || (old?.wasMember === true && !isNewSystem),
      banner: row.sshBanner ?? old?.banner ?? null,
      refusals: startsAnew ? 0 : (old?.refusals ?? 0),
      nextAt: startsAnew ? 0 : (old?.nextAt ?? 0),
    });
  }
  if (next.size <= MACHINES_MAX) return next;
  // Keep former members first, so that a flood of fake machines cannot erase a user's removal.
  const kept = [...next.values()]
    .sort((a, b) => Number(b.wasMember) - Number(a.wasMember) || b.seenAt - a.seenAt)
    .slice(0, MACHINES_MAX);
  return new Map(kept.map((each) => [each.key, each]));
}

/**
 * Returns why a machine must not be provisioned now, or undefined if it may be. A pause ends if the clock was set far
 * back.
 */
export function reasonToWait(memory: Memory, key: string, now: number, isStillListed = false): string | undefined {
  const known = memory.get(key);
  if (known === undefined) return undefined;
  if (known.wasMember && !isStillListed) return 'it was removed from the mesh; run `provision HOST` to add it again';
  return known.nextAt > now && known.nextAt - now <= 2 * PAUSE_MS_MAX
    ? `it refused${known.refusals > 1 ? ` ${String(known.refusals)} times` : ''}, and is skipped for now`
    : undefined;
}

/**
 * Records a failed attempt and schedules the next. `spread` (0 to 1) is jitter, so that two provisioning nodes do not
 * retry together.
 */
export function refused(
  memory: Memory,
  key: string,
  { retry, now, spread }: { readonly retry: Fault['retry']; readonly now: number; readonly spread: number },
): Memory {
  const known = memory.get(key);
  if (known === undefined) return memory;
  const pause = backoffMs(known.refusals, { firstMs: PAUSE_MS[retry], maxMs: PAUSE_MS_MAX });
  return new Map(memory).set(key, {
    ...known,
    refusals: known.refusals + 1,
    nextAt: Math.round(now + pause * (1 + spread / 2)),
  });
}

/** Ends every pause, so that the next scan tries each machine again. */
export function withoutPauses(memory: Memory): Memory {
  return new Map(memory.values().map((known) => [known.key, { ...known, refusals: 0, nextAt: 0 }]));
}

/** Records that a machine has joined the mesh, and clears its failures. */
export function adopted(memory: Memory, key: string): Memory {
  const known = memory.get(key);
  return known === undefined ? memory : new Map(memory).set(key, { ...known, wasMember: true, refusals: 0, nextAt: 0 });
}
