/** When a node may write the volumes of a service. Pure; docs/internals/volumes.md gives the argument. Times are on the node's own clock. */
import { assert } from '#core/errors/assert.ts';
import { completeStandbysOf, withCompleteStandbys } from './completeness.ts';
import { bindingDuringWrite, bindingOf, type DeviceBinding, DeviceLease, isBoundToDevices } from './device-lease.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { LostWrites, VolumeSet } from '../public/records.ts';

export interface Versioned {
  readonly value: VolumeSet;
  readonly revision: number;
}

const leaseOf = ({ isPaused }: VolumeSet): number => (isPaused ? LIMITS.pausedLeaseMs : LIMITS.leaseMs);

/**
 * Whether the holder may renew its lease by reading the record. Otherwise a standby knows of every renewal: it is
 * either the standby's own promise, or a write of the record.
 */
const isRenewedByReads = ({ isDegraded, isPaused, isPinned }: VolumeSet): boolean => isDegraded || isPaused || isPinned;

export const needsNoLease = (set: VolumeSet): boolean => set.isPinned && !isBoundToDevices(set);

/**
 * Returns the parts of a record that determine who can take over, as text. A fence's tokens are valid while this text
 * stays the same.
 */
export const termsOf = ({ id, epoch, holder, standbys }: VolumeSet): string => [id, epoch, holder, standbys].join(' ');

/** The record after a holder has stopped writing and `to` has all its changes. `to` may be the holder, for a restore. */
export function handedOver({ rebootSnapshot: _ended, ...set }: VolumeSet, to: string, base: string | null): VolumeSet {
  const standbys = to === set.holder ? set.standbys : [set.holder, ...set.standbys.filter((node) => node !== to)];
  return {
    ...withCompleteStandbys(set, []),
    epoch: set.epoch + 1,
    holder: to,
    base,
    standbys,
    waitMs: 0,
    isPinned: false,
    isPaused: false,
    isDegraded: false,
  };
}

/**
 * The record of a holder that reboots, whose standbys have the stopped service's last snapshot. It lists no complete
 * standby, so that a standby of an earlier release does not take over.
 */
export function awaitingReboot(set: VolumeSet, rebootSnapshot: string): VolumeSet {
  return { ...withCompleteStandbys(set, []), rebootSnapshot, isPinned: false, isPaused: false };
}

/** The record after a standby has taken over without the holder's help. */
export function takenOver(set: VolumeSet, to: string, base: string | null): VolumeSet {
  const epoch = set.epoch + (set.isPinned ? LIMITS.forcedEpochStep : 1);
  return { ...handedOver(set, to, base), epoch, waitMs: Math.max(set.waitMs, leaseOf(set) + LIMITS.fenceMarginMs) };
}

/** Returns the record with a new loss. Undismissed losses stay beside it. */
export function withLoss(set: VolumeSet, loss: LostWrites): VolumeSet {
  return set.loss === null
    ? { ...set, loss }
    : { ...set, loss, earlierLosses: [...(set.earlierLosses ?? []), set.loss].slice(1 - LIMITS.lossesMax) };
}

/**
 * One node's lease state for one service, in memory. Only `isPinned` and `binding` must survive a restart of the agent.
 */
export class Lease {
  readonly #self: string;
  #isPinned: boolean;
  /** The devices that renew the lease, if any. Never set together with `#isPinned`. */
  #binding: DeviceBinding | undefined;
  readonly #byDevices = new DeviceLease();
  /**
   * When the lease from the mesh ends. Undefined until this agent has learned anything, so that a deadline from an
   * earlier agent stays.
   */
  #until: number | undefined;
  /** A read with a quorum has shown that the local copy of the store is not from before this agent's start. */
  #isCurrent = false;
  /** The last write that this agent saw succeed. No write that was sent before it can take effect any more. */
  #written: { readonly epoch: number; readonly revision: number | undefined } | undefined;
  /** The epoch in which this node is the holder. Every earlier holder's lease was last renewed before `at`. */
  #seen: { readonly epoch: number; readonly at: number } | undefined;
  /** When this node, as a standby, last promised not to take over, or first saw this revision. */
  #contact: { readonly revision: number; readonly at: number } | undefined;
  /** The epoch that this node's takeover would begin, if its wait may count from `#contact`. */
  #takenEpoch: number | undefined;
  /** The complete standbys of the last write that this agent saw succeed, and of all that it has sent since. */
  #completeStandbys: readonly string[] | undefined;

  constructor(self: string, isPinned: boolean, binding?: DeviceBinding) {
    this.#self = self;
    this.#isPinned = isPinned && binding === undefined;
    this.#binding = binding;
  }

  get isPinned(): boolean {
    return this.#isPinned;
  }

  get binding(): DeviceBinding | undefined {
    return this.#binding;
  }

  /** The lease is bound to devices, and they do not renew it now. */
  get lacksDevices(): boolean {
    return this.#binding !== undefined && !this.#byDevices.isAttached;
  }

  /**
   * The standbys that the stored record may list as complete, now or once a write in flight takes effect. Undefined
   * while an earlier agent's write could be among those.
   */
  get completeStandbys(): readonly string[] | undefined {
    const isStoredPinned = this.#isPinned || this.#binding !== undefined;
    return this.#completeStandbys ?? (isStoredPinned ? [] : undefined);
  }

  get isCurrent(): boolean {
    return this.#isCurrent;
  }

  /**
   * The time at which the service must be frozen. 0 once it must be killed, because its epoch has ended. Undefined if
   * not yet known.
   */
  get deadline(): number | undefined {
    if (this.#isPinned) return Infinity;
    const byDevices = this.#byDevices.until;
    if (this.#binding?.needsAll === true) return byDevices;
    return byDevices === undefined ? this.#until : Math.max(byDevices, this.#until ?? 0);
  }

  /**
   * Notes a record. Call this with each record that this node sees, before acting on it. `now` is called only for a new
   * record.
   */
  observe({ value: set, revision }: Versioned, now: () => number): void {
    if (set.holder !== this.#self) {
      this.#release();
      if (this.#contact?.revision !== revision) this.#contact = { revision, at: now() };
    } else if (this.#seen?.epoch !== set.epoch)
      this.#seen = { epoch: set.epoch, at: this.#takenEpoch === set.epoch ? (this.#contact?.at ?? now()) : now() };
  }

  /**
   * Call this with the record that a takeover replaces, before sending the takeover. Returns how much of the wait for
   * the former holder's lease has already passed.
   */
  beforeTakeover(set: VolumeSet, now: number): number {
    assert(set.standbys.includes(this.#self), 'only a standby takes over');
    this.#takenEpoch = isRenewedByReads(set) || set.waitMs > 0 ? undefined : set.epoch + 1;
    return this.#takenEpoch === undefined ? 0 : this.silenceMs(now);
  }

  /** Returns the time since this node, as a standby, last promised not to take over, or first saw this revision. */
  silenceMs(now: number): number {
    return now - (this.#contact?.at ?? now);
  }

  /** Returns the time until every earlier holder has been fenced. The holder must not write the record before then. */
  waitLeftMs(set: VolumeSet, now: number): number {
    return this.#seen?.epoch === set.epoch ? Math.max(0, this.#seen.at + set.waitMs - now) : Infinity;
  }

  mayStart(set: VolumeSet, now: number): boolean {
    if (set.holder !== this.#self || set.waitMs > 0 || set.rebootSnapshot !== undefined) return false;
    const isOwnEpoch = this.#written?.epoch === set.epoch || this.#binding?.epoch === set.epoch;
    return this.#isPinned || (isOwnEpoch && now < (this.deadline ?? 0));
  }

  /**
   * Records whether the devices are attached, and renews the lease from them. Call this at least once a round.
   * `fencedUntil` is the deadline that the fence has obtained by itself.
   */
  onDevices(isAttached: boolean, now: number, fencedUntil: number): void {
    this.#byDevices.observe(isAttached, now);
    if (this.#binding !== undefined) this.#byDevices.renew(Math.max(this.deadline ?? 0, fencedUntil));
  }

  /**
   * Whether this agent wrote this revision of the record. If not, the holder writes the record again, even unchanged.
   */
  hasWritten(revision: number): boolean {
    return this.#written?.revision === revision;
  }

  /**
   * Records that a read with a quorum, which began at `askedAt`, has returned this record. That may extend the lease.
   */
  onRead(set: VolumeSet, askedAt: number): void {
    this.#isCurrent = true;
    if (set.holder === this.#self && set.waitMs === 0 && isRenewedByReads(set)) this.#extend(askedAt + LIMITS.leaseMs);
  }

  /**
   * Returns a standby's response to the holder's renewal. True is a promise to wait for a whole lease before writing to
   * the volumes.
   */
  promise(own: Versioned, from: string, revision: number, now: number): boolean {
    const isPromised = this.#isCurrent && own.value.holder === from && own.revision === revision;
    if (isPromised) this.#contact = { revision, at: now };
    return isPromised;
  }

  /**
   * Gives the promise of `promise` to the holder's fence, if the record still has the `terms` under which the fence's
   * tokens were issued.
   */
  promiseToFence(own: Versioned, terms: string, now: number): boolean {
    return termsOf(own.value) === terms && this.promise(own, own.value.holder, own.revision, now);
  }

  /** Extends the lease after every standby of the record has promised in response to a request from `askedAt`. */
  onPromised({ revision }: Versioned, askedAt: number): void {
    if (this.hasWritten(revision)) this.#extend(askedAt + LIMITS.leaseMs);
  }

  /**
   * Restricts the lease to what is safe under both records. Call this before the holder sends a write, which may take
   * effect even if it seems to fail. Then apply `deadline` and save `isPinned` and `binding`.
   */
  beforeWrite(set: VolumeSet, next: VolumeSet, now: number): void {
    assert(set.holder === this.#self && this.waitLeftMs(set, now) === 0, 'only the holder writes, after its wait');
    assert(next.epoch >= set.epoch, 'the epoch never falls');
    assert(next.holder === set.holder || next.epoch > set.epoch, 'an epoch has one holder');
    assert(!next.standbys.includes(next.holder), 'the holder is not its own standby');
    assert(next.rebootSnapshot === undefined || !next.isPinned, 'a pinned holder starts without writing the record');
    if (next.epoch !== set.epoch) return this.#release();
    const listed = this.completeStandbys;
    this.#completeStandbys = listed && [...new Set([...listed, ...completeStandbysOf(next)])];
    if (!next.isPaused && this.deadline !== undefined) this.#until = Math.min(this.#until ?? 0, now + LIMITS.leaseMs);
    // While the earlier record is pinned, no standby takes over, so the new terms are safe whichever record holds.
    this.#binding = this.#isPinned ? bindingOf(next) : bindingDuringWrite(this.#binding, bindingOf(next));
    if (!needsNoLease(next)) this.#isPinned = false;
    if (this.#written !== undefined && next.standbys.some((node) => !set.standbys.includes(node)))
      this.#written = { ...this.#written, revision: undefined };
  }

  onWritten({ value, revision }: Versioned, askedAt: number): void {
    if (value.holder !== this.#self || value.waitMs > 0) return;
    this.#written = { epoch: value.epoch, revision };
    this.#completeStandbys = completeStandbysOf(value);
    this.#isPinned = needsNoLease(value);
    this.#binding = bindingOf(value);
    this.#extend(askedAt + leaseOf(value));
  }

  #extend(until: number): void {
    this.#until = Math.max(this.#until ?? 0, until);
  }

  #release(): void {
    this.#isPinned = false;
    this.#binding = undefined;
    this.#byDevices.release();
    this.#until = 0;
    this.#written = undefined;
    this.#completeStandbys = undefined;
  }
}
