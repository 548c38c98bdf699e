/** Running a target on one input: accepted, refused, or one of its promises broken. */
import type { FuzzTarget } from './target.ts';

/** The result of one input: the target accepted or refused it, or a property was violated (`broken`). */
export type Judgement = { readonly kind: 'accepted' | 'refused' } | { readonly kind: 'broken'; readonly what: string };

const MS_MAX = 50;
const MS_PER_BYTE = 0.001;
/** How often a slow input is run. The fastest run counts, so that garbage collection is not blamed on the input. */
const TRIES = 4;

/** Returns this thread's processor time in milliseconds. Unlike wall time, it does not depend on the machine's load. */
function cpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1_000;
}

/**
 * Runs the target on one input, and reports an exception or an exceeded time limit as `broken`. A slow input is run
 * several times.
 */
export function judge(target: FuzzTarget, input: Uint8Array): Judgement {
  const limit = (target.msMax ?? MS_MAX) + input.length * MS_PER_BYTE;
  let fastest = Number.POSITIVE_INFINITY;
  let accepted = false;
  for (let attempt = 0; attempt < TRIES && fastest > limit; attempt += 1) {
    const began = cpuMs();
    try {
      accepted = target.run(input);
    } catch (error) {
      return { kind: 'broken', what: error instanceof Error ? `${error.name}: ${error.message}` : String(error) };
    }
    fastest = Math.min(fastest, cpuMs() - began);
  }
  if (fastest > limit)
    return {
      kind: 'broken',
      what: `took ${fastest.toFixed(0)} ms for ${input.length} bytes; the limit is ${limit.toFixed(0)} ms`,
    };
  return { kind: accepted ? 'accepted' : 'refused' };
}
