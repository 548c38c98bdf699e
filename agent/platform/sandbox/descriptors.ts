/** File descriptors that the agent inherited. Node.js would pass those with high numbers on to sandboxed commands. */
import { openSync, readdirSync, readFileSync } from 'node:fs';
import { refusalOf } from './group-places.ts';

const O_CLOEXEC = 0o2_000_000;

let replacements: readonly ('ignore' | number)[] | undefined;

/** Returns the entries of `stdio` from index 3 on, which replace each inherited file descriptor with /dev/null. */
export function inheritedDescriptorMask(): readonly ('ignore' | number)[] {
  if (replacements !== undefined) return replacements;
  const inherited: number[] = [];
  refusalOf(() => {
    for (const name of readdirSync('/proc/self/fdinfo'))
      refusalOf(() => {
        const flags = Number.parseInt(
          /^flags:\s+(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${name}`, 'utf8'))?.[1] ?? '0',
          8,
        );
        if (Number(name) > 2 && (flags & O_CLOEXEC) === 0) inherited.push(Number(name));
      });
  });
  if (inherited.length === 0) {
    replacements = [];
    return replacements;
  }
  const empty = openSync('/dev/null', 'r');
  replacements = Array.from({ length: Math.max(...inherited) - 2 }, (_, index) =>
    inherited.includes(index + 3) ? empty : 'ignore',
  );
  return replacements;
}
