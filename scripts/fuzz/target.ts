/**
 * The interface of a fuzz target: a function of bytes, with properties that no input may violate. The targets are in
 * `test/fuzz/targets`.
 */

/** A function to fuzz, with its starting inputs and limits. */
export interface FuzzTarget {
  /** The target's name for `--target`, and of its file in `test/fuzz/corpus`. */
  readonly name: string;
  /** The property that must hold for every input, as a sentence. */
  readonly promise: string;
  /** Builds valid inputs from which the fuzzer starts. */
  readonly seeds: () => readonly Uint8Array[];
  /**
   * Runs the code on one input, and returns whether it was accepted as well-formed. Throws if a property is violated.
   */
  readonly run: (input: Uint8Array) => boolean;
  /** The number of leading bytes that select how the target runs. Only the rest is mutated as a document. */
  readonly prefixBytes?: number;
  /** Recomputes checksums and similar fields of a mutated input, so that it gets past those checks. */
  readonly repair?: (input: Uint8Array) => Uint8Array;
  /** Keywords of the format, which the fuzzer inserts into inputs. */
  readonly tokens?: readonly Uint8Array[];
  /** The longest input that is generated; 4,096 bytes by default. */
  readonly bytesMax?: number;
  /** The processor time that one input may take, plus a microsecond per byte; 50 ms by default. */
  readonly msMax?: number;
}

/** An input that violated a target's property, with a description of the failure. */
export interface Finding {
  readonly target: string;
  readonly input: Uint8Array;
  readonly what: string;
}
