/**
 * The fuzzing corpus, which the unit tests replay. Each target has one JSON file, with small inputs that together cover
 * all code that the fuzzer has reached, and every input that ever caused a failure.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fromHex, hex } from '#core/bytes/bytes.ts';

/** One input of a fuzz target's corpus. */
export interface CorpusEntry {
  readonly input: Uint8Array;
  /** The failure that this input once caused; null if it is kept only for the branches that it covers. */
  readonly story: string | null;
}

const FOLDER = join(import.meta.dirname, '..', '..', 'test', 'fuzz', 'corpus');

/** Reads a target's corpus, oldest entry first. It is empty if the target has no file yet. */
export function readCorpus(target: string): readonly CorpusEntry[] {
  const path = pathOf(target);
  if (!existsSync(path)) return [];
  const stored: unknown = JSON.parse(readFileSync(path, 'utf8'));
  const entries: readonly unknown[] =
    typeof stored === 'object' && stored !== null && 'inputs' in stored && Array.isArray(stored.inputs)
      ? stored.inputs
      : [];
  return entries.map((entry) => {
    const input =
      typeof entry === 'object' && entry !== null && 'hex' in entry && typeof entry.hex === 'string'
        ? fromHex(entry.hex)
        : undefined;
    if (input === undefined) throw new TypeError(`${path} holds an input that is not hexadecimal`);
    return {
      input,
      story: typeof entry === 'object' && entry !== null && 'story' in entry ? String(entry.story) : null,
    };
  });
}

/** Writes a target's corpus with one entry per line, so that its diffs are readable. */
export function writeCorpus(target: string, entries: readonly CorpusEntry[]): void {
  const lines = entries.map(
    ({ input, story }) => `    ${JSON.stringify(story === null ? { hex: hex(input) } : { hex: hex(input), story })}`,
  );
  writeFileSync(
    pathOf(target),
    `{\n  "target": ${JSON.stringify(target)},\n  "inputs": [\n${lines.join(',\n')}\n  ]\n}\n`,
  );
}

function pathOf(target: string): string {
  return join(FOLDER, `${target}.json`);
}
