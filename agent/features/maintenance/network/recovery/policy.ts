/**
 * Decides when and how a node without a gateway tries to recover its network. Pure.
 * No step reboots the machine, or touches an interface over which apps could still be serving.
 */
import { backoffMs } from '#core/time/backoff.ts';
import type { Millis } from '#core/time/time.ts';
import { NETWORK_LIMITS as LIMITS } from '../model/limits.ts';

export type Manager = 'NetworkManager' | 'systemd-networkd';

export interface LinkStatus {
  readonly name: string;
  readonly isWireless: boolean;
  /** False for a wired interface without a cable, and for a radio without a saved network. */
  readonly canConnect: boolean;
  /** True if the interface is up and has an address. */
  readonly hasAddress: boolean;
  readonly hasGateway: boolean;
  /** True if another machine responds on this interface, or the interface belongs to a bridge or a bond. */
  readonly hasNeighbour: boolean;
  /** False for a radio that sees none of its saved networks. */
  readonly isInRange: boolean;
  /** The UUIDs of NetworkManager's profiles that could connect the interface now, by falling priority. */
  readonly profiles: readonly string[];
}

export interface Inspection {
  readonly manager: Manager | null;
  /** True if the network manager runs and responds. */
  readonly isRunning: boolean;
  /** True if a gateway responds. */
  readonly isOnline: boolean;
  readonly links: readonly LinkStatus[];
}

/** One step of a recovery. `kind` names a function of shell/recovery.sh. */
export type Step =
  | { readonly kind: 'search' | 'reassociate' | 'reconfigure'; readonly link: string }
  | { readonly kind: 'activate'; readonly link: string; readonly profile: string }
  | { readonly kind: 'restart'; readonly units: readonly string[] };

/** The state of the attempts to end one network outage. All times are monotonic. */
export interface Outage {
  readonly since: Millis;
  readonly attempts: number;
  /** When the next attempt is due. */
  readonly dueAt: Millis;
  readonly restarts: number;
  /** No service is restarted before this time. */
  readonly restartDueAt: Millis;
}

export interface Attempt {
  readonly steps: readonly Step[];
  /**
   * What the steps do, in words that complete "it got its network back by …". Undefined if they only look for a network
   * that is out of range.
   */
  readonly remedy: string | undefined;
  readonly outage: Outage;
}

const RECONNECTS_BEFORE_RESTART = 2;
const ATTEMPT_BACKOFF = { firstMs: LIMITS.recoveryDelayMs, maxMs: LIMITS.recoveryDelayMsMax };
const RESTART_BACKOFF = { firstMs: LIMITS.restartDelayMs, maxMs: LIMITS.restartDelayMsMax };

export function beginOutage(now: Millis): Outage {
  return { since: now, attempts: 0, dueAt: now + LIMITS.recoveryDelayMs, restarts: 0, restartDueAt: now };
}

/** Schedules the attempt that follows the one at `now`. */
export function afterAttempt(outage: Outage, now: Millis): Outage {
  const delayMs = backoffMs(outage.attempts, ATTEMPT_BACKOFF);
  return { ...outage, attempts: outage.attempts + 1, dueAt: now + delayMs };
}

export function planAttempt(outage: Outage, inspection: Inspection, now: Millis): Attempt {
  const next = afterAttempt(outage, now);
  const isReconnectingFutile = !inspection.isRunning || outage.attempts >= RECONNECTS_BEFORE_RESTART;
  const units = isReconnectingFutile && now >= outage.restartDueAt ? unitsToRestart(inspection) : [];
  if (units.length > 0) {
    const restartDueAt = now + backoffMs(outage.restarts, RESTART_BACKOFF);
    return {
      steps: [{ kind: 'restart', units }],
      remedy: `restarting ${units.join(' and ')}`,
      outage: { ...next, restarts: outage.restarts + 1, restartDueAt },
    };
  }
  const lost = inspection.links.filter(isLost);
  const inRange = lost.filter(({ isInRange }) => isInRange).map(({ name }) => name);
  return {
    steps: lost.flatMap((link) => stepsToReconnect(inspection.manager, link, outage.attempts)),
    remedy: inRange.length > 0 ? `reconnecting ${inRange.join(' and ')}` : undefined,
    outage: next,
  };
}

/**
 * Whether an interface may be in use, and must be left alone. A wired interface would lose its lease while the router
 * is off, and an interface without a gateway may lead to a robot's own sensors or serve a hotspot. Only a radio can
 * keep its address although its link is dead.
 */
function isInUse({ hasNeighbour, hasAddress, isWireless, hasGateway }: LinkStatus): boolean {
  const mayBeDead = isWireless && hasGateway;
  return hasNeighbour || (hasAddress && !mayBeDead);
}

const isLost = (link: LinkStatus): boolean => link.canConnect && !isInUse(link);

function unitsToRestart({ manager, isRunning, links }: Inspection): readonly string[] {
  if (manager === null) return [];
  if (!isRunning) return [manager];
  const lost = links.filter(isLost);
  if (lost.length === 0) return [];
  const inUse = links.filter(isInUse);
  const supplicants = supplicantsToRestart(manager, lost, inUse);
  return inUse.length > 0 ? supplicants : [...supplicants, manager];
}

function supplicantsToRestart(
  manager: Manager,
  lost: readonly LinkStatus[],
  inUse: readonly LinkStatus[],
): readonly string[] {
  const radios = lost.filter(({ isWireless }) => isWireless);
  if (manager === 'systemd-networkd') return radios.map(({ name }) => `wpa_supplicant@${name}`);
  // Under NetworkManager, one process serves all radios.
  const isAnyRadioInUse = inUse.some(({ isWireless }) => isWireless);
  return radios.length > 0 && !isAnyRadioInUse ? ['wpa_supplicant'] : [];
}

function stepsToReconnect(manager: Manager | null, status: LinkStatus, attempts: number): readonly Step[] {
  const { name: link, isWireless, hasAddress, profiles } = status;
  if (hasAddress) return [{ kind: 'reassociate', link }];
  if (manager === 'systemd-networkd') {
    const reconfigure = { kind: 'reconfigure', link } as const;
    return isWireless ? [reconfigure, { kind: 'reassociate', link }] : [reconfigure];
  }
  // A radio tries its networks and passwords in rotation.
  const profile = profiles[isWireless ? attempts % profiles.length : 0];
  if (profile !== undefined) return [{ kind: 'activate', link, profile }];
  return isWireless ? [{ kind: 'search', link }] : [];
}
