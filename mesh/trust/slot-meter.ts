/**
 * Turns activity on a link into the events of a trust history: counts frames, records fresh checkpoints and breaks, and
 * emits an event for each slot when it is over. Slots lie on a fixed grid of the observer's monotonic clock, so a peer
 * cannot choose where they begin.
 */
import { NEVER, type Millis } from '#core/time/time.ts';
import type { TrustEvent } from './event.ts';
import { TRUST_LIMITS as LIMITS } from './limits.ts';

/**
 * Measures one peer's activity per slot. It belongs to that peer's record, and is not persisted across the observer's
 * restarts.
 */
export class SlotMeter {
  readonly #origin: Millis;
  #slot = 0;
  #frames = 0;
  #fresh = false;
  #broken = false;
  #linked = false;
  #linkedInSlot = false;

  /** Starts the grid of slots at `now`, a time on the observer's monotonic clock. */
  constructor(now: Millis) {
    this.#origin = now;
  }

  /** When the current slot ends and `advance` is next needed; NEVER if the peer has had no link in this slot. */
  get wakeAt(): Millis {
    return this.#linked || this.#linkedInSlot ? this.#origin + (this.#slot + 1) * LIMITS.slotMs : NEVER;
  }

  /** Returns the number of the slot that contains `now`. Challenges and checkpoints are counted by slot. */
  slotAt(now: Millis): number {
    return Math.max(this.#slot, Math.floor((now - this.#origin) / LIMITS.slotMs));
  }

  /** Records that a link to the peer has opened or closed. Call `advance` first. */
  setLinked(linked: boolean): void {
    this.#linked = linked;
    if (linked) this.#linkedInSlot = true;
  }

  /** Counts hash-chained frames received from the peer. */
  onFrames(count: number): void {
    this.#frames += count;
  }

  /** Records a valid checkpoint. The slot earns credit only if the checkpoint is fresh. */
  onCheckpoint(fresh: boolean): void {
    if (fresh) this.#fresh = true;
  }

  /** Records a break, so that the current slot earns no credit. */
  onBreak(): void {
    this.#broken = true;
  }

  /** Returns the events for all slots that have ended. Call on every wake-up, before any other method. */
  advance(now: Millis): readonly TrustEvent[] {
    const present = Math.floor((now - this.#origin) / LIMITS.slotMs);
    if (present <= this.#slot) return [];
    const events: TrustEvent[] = [this.#settle()];
    const between = present - this.#slot - 1;
    if (between > 0) events.push({ kind: this.#linked ? 'connected' : 'absent', ms: between * LIMITS.slotMs });
    this.#slot = present;
    this.#frames = 0;
    this.#fresh = false;
    this.#broken = false;
    this.#linkedInSlot = this.#linked;
    return events;
  }

  #settle(): TrustEvent {
    if (this.#fresh && !this.#broken)
      return {
        kind: 'credited',
        slots: 1,
        frames: Math.min(LIMITS.slotFramesMax, this.#frames),
        slotMs: LIMITS.slotMs,
      };
    return { kind: this.#linkedInSlot ? 'connected' : 'absent', ms: LIMITS.slotMs };
  }
}
