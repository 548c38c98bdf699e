/**
 * Types for the parts of msgpackr that we use. It has no types for these entry points, and its main entry point loads a
 * native add-on, which a single executable cannot.
 */

/** The build of msgpackr that never compiles code from its input. */
declare module 'msgpackr/index-no-eval' {
  export class Packr {
    constructor(options: Readonly<Record<string, unknown>>);
    pack(value: unknown, mode?: number): Uint8Array;
    unpack(bytes: Uint8Array): unknown;
  }
  /** With this mode, the next call of `pack` overwrites the result. */
  export const RESET_BUFFER_MODE: number;
}

/** The decoder of that build, as a separate copy. */
declare module 'msgpackr/unpack-no-eval' {
  export class Unpackr {
    constructor(options: Readonly<Record<string, unknown>>);
    unpack(bytes: Uint8Array): unknown;
  }
  /** Sets the function that decodes the text whose header is at `start`. */
  export function setExtractor(extract: (start: number, end: number, buffer: ArrayBufferLike) => string): void;
}
