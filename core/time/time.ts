/** Time types. Pure code reads no clock; the driver passes it the current `Instant`. */

declare const millisBrand: unique symbol;
/** A number of milliseconds: either a time on the monotonic or wall clock of an {@link Instant}, or a duration. */
export type Millis = number & { readonly [millisBrand]?: never };

/** The deadline that means "nothing is pending". It is later than every real deadline. */
export const NEVER: Millis = Number.POSITIVE_INFINITY;

/** The current time, as read by the driver for an input. */
export interface Instant {
  /** Monotonic milliseconds since an arbitrary start; all deadlines and trust credit use this one. */
  readonly mono: Millis;
  /** Milliseconds since 1970 (UTC); shown to people and used for token expiry by voters, never for ordering. */
  readonly wall: Millis;
}

export const SECOND: Millis = 1_000;
export const MINUTE: Millis = 60_000;
export const HOUR: Millis = 3_600_000;
export const DAY: Millis = 86_400_000;
