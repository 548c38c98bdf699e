/**
 * The fuzzing loop: it mutates corpus inputs, runs them, and keeps those that reach new code. Coverage is read once per
 * batch. Only a batch that reached new code is bisected, to find the inputs that did.
 */
import { createRng, type Rng } from '#core/random/random.ts';
import type { Coverage } from './coverage.ts';
import { below, mutate } from './mutate.ts';
import { judge } from './judge.ts';
import type { Finding, FuzzTarget } from './target.ts';

/** The seed, the duration and the starting corpus of a fuzzing run. */
export interface FuzzOptions {
  readonly seed: string;
  readonly ms: number;
  readonly corpus: readonly Uint8Array[];
  /** Called with each input before it runs, so that a watchdog can identify an input that hangs. */
  readonly about: (input: Uint8Array) => void;
}

/** The result of fuzzing one target. */
export interface FuzzReport {
  readonly target: string;
  readonly runs: number;
  readonly accepted: number;
  /** Bytes of source that have run. */
  readonly reached: number;
  /** The inputs that add coverage, including those from the starting corpus, which come first and smallest first. */
  readonly kept: readonly Uint8Array[];
  readonly finding: Finding | null;
}

/** The longest time spent shrinking a failing input. */
const SHRINK_MS = 3_000;
/**
 * The number of inputs between two readings of the coverage, which cost about a millisecond each. It is fixed, so that
 * a seed gives the same search on any machine.
 */
const BATCH_INPUTS = 256;
/** How many of the most recently kept inputs are preferred for mutation. */
const NEWS = 8;
/**
 * The memory that one batch may allocate besides a fixed share per input byte. It is far above what a correct parser
 * needs, and far below a claimed length of gigabytes.
 */
const BATCH_BYTES_FREE = 256 * 1024 * 1024;
const BYTES_PER_INPUT_BYTE_MAX = 4_096;

/** Fuzzes a target for `options.ms`, or until an input fails. */
export function fuzz(target: FuzzTarget, coverage: Coverage, options: FuzzOptions): FuzzReport {
  return new Search(target, coverage, options).run();
}

class Search {
  readonly #target: FuzzTarget;
  readonly #coverage: Coverage;
  readonly #options: FuzzOptions;
  readonly #rng: Rng;
  #kept: Uint8Array[] = [];
  /** How many of the kept inputs came from the starting corpus and the target's seeds. */
  #known = 0;
  #runs = 0;
  #accepted = 0;
  #finding: Finding | null = null;

  constructor(target: FuzzTarget, coverage: Coverage, options: FuzzOptions) {
    this.#target = target;
    this.#coverage = coverage;
    this.#options = options;
    this.#rng = createRng(`${options.seed}/${target.name}`);
  }

  run(): FuzzReport {
    const until = performance.now() + this.#options.ms;
    // The smallest first, so that a long input is kept only for what no shorter one reaches.
    const known = [...this.#options.corpus, ...this.#target.seeds()].toSorted((a, b) => a.length - b.length);
    for (const input of known) this.#attribute([input]);
    this.#known = this.#kept.length;
    while (this.#finding === null && performance.now() < until) this.#batch();
    return {
      target: this.#target.name,
      runs: this.#runs,
      accepted: this.#accepted,
      reached: this.#coverage.size,
      kept: this.#kept,
      finding: this.#finding,
    };
  }

  #batch(): void {
    const inputs: Uint8Array[] = [];
    const before = memoryInUse();
    let bytes = 0;
    while (inputs.length < BATCH_INPUTS && this.#finding === null) {
      const input = this.#next();
      inputs.push(input);
      bytes += input.length;
      this.#try(input);
    }
    if (memoryInUse() - before > BATCH_BYTES_FREE + bytes * BYTES_PER_INPUT_BYTE_MAX)
      this.#finding ??= {
        target: this.#target.name,
        input: inputs.at(-1) ?? new Uint8Array(0),
        what: `the last ${inputs.length} inputs, ${bytes} bytes, allocated more than ${BATCH_BYTES_FREE >> 20} MiB`,
      };
    const ran = this.#coverage.collect();
    if (this.#finding === null && this.#coverage.gain(ran) > 0) this.#attribute(inputs);
  }

  /**
   * Bisects `inputs` to find and keep those that reach new code. Coverage that only several inputs reach together is
   * ignored.
   */
  #attribute(inputs: readonly Uint8Array[]): void {
    this.#coverage.collect();
    for (const input of inputs) this.#try(input);
    const ran = this.#coverage.collect();
    if (this.#finding !== null || this.#coverage.gain(ran) === 0) return;
    const [first] = inputs;
    if (inputs.length === 1 && first !== undefined) {
      this.#coverage.keep(ran);
      this.#kept.push(first);
      return;
    }
    const middle = inputs.length >> 1;
    this.#attribute(inputs.slice(0, middle));
    this.#attribute(inputs.slice(middle));
  }

  #next(): Uint8Array {
    const rng = this.#rng;
    const parent = this.#parent();
    const { tokens = [], prefixBytes = 0, bytesMax = 4_096, repair } = this.#target;
    const input = mutate(parent, { rng, others: this.#kept, tokens, prefixBytes, bytesMax });
    return repair !== undefined && below(rng, 4) > 0 ? repair(input) : input;
  }

  /**
   * Picks a kept input to mutate. It prefers recent inputs, which are near more new code, and usually the smallest of
   * three, which runs fastest.
   */
  #parent(): Uint8Array {
    const news = this.#kept.slice(Math.max(this.#known, this.#kept.length - NEWS));
    const pool = news.length > 0 && below(this.#rng, 2) === 0 ? news : this.#kept;
    const candidates = Array.from({ length: 3 }, () => pool[below(this.#rng, pool.length)] ?? new Uint8Array(0));
    return below(this.#rng, 4) === 0
      ? (candidates[0] ?? new Uint8Array(0))
      : candidates.reduce((best, each) => (each.length < best.length ? each : best));
  }

  #try(input: Uint8Array): void {
    if (this.#finding !== null) return;
    this.#options.about(input);
    this.#runs += 1;
    const verdict = judge(this.#target, input);
    if (verdict.kind === 'accepted') this.#accepted += 1;
    if (verdict.kind === 'broken')
      this.#finding = { target: this.#target.name, input: this.#smallest(input, verdict.what), what: verdict.what };
  }

  /** Shrinks a failing input by removing the bytes that the failure does not need, for at most `SHRINK_MS`. */
  #smallest(input: Uint8Array, what: string): Uint8Array {
    const until = performance.now() + SHRINK_MS;
    let best = input;
    const same = (candidate: Uint8Array): boolean => {
      this.#options.about(candidate);
      const verdict = judge(this.#target, candidate);
      return verdict.kind === 'broken' && gist(verdict.what) === gist(what);
    };
    for (let size = Math.max(1, best.length >> 1); size >= 1; size >>= 1) {
      for (let at = 0; at + size <= best.length && performance.now() < until;) {
        const candidate = new Uint8Array([...best.subarray(0, at), ...best.subarray(at + size)]);
        if (same(candidate)) best = candidate;
        else at += size;
      }
    }
    return best;
  }
}

function memoryInUse(): number {
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

/** Returns a failure message without its numbers and hashes, so that failures of the same kind compare equal. */
function gist(what: string): string {
  return what.replace(/[0-9a-f]{6,}|\d+/g, '#').slice(0, 60);
}
