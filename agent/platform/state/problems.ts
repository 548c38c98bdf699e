/** The problems that `robonet status` shows for lost files. */
import type { Problem } from '../health.ts';

/** A file that was found damaged or missing. */
export interface Loss {
  readonly feature: string;
  readonly name: string;
  readonly kind: 'damaged' | 'absent';
  readonly isRebuilding: boolean;
  readonly marker: string;
}

export function lossProblem({ feature, name, kind, isRebuilding, marker }: Loss): Problem {
  const found = `the file ${name} of ${feature} was ${kind === 'absent' ? 'missing' : `damaged, and is kept as ${name}.damaged-N`}`;
  const common = { severity: 'warning', subject: `${feature}/${name}` } as const;
  if (isRebuilding)
    return { ...common, code: 'STATE_REBUILDING', text: `${found}; it is being rebuilt`, next: 'Keep the other nodes online. This clears by itself.' };
  return {
    ...common,
    code: 'STATE_LOST',
    text: `${found}; ${feature} works again, without what only that file held`,
    next: `Replace the disk if this recurs. To dismiss this, run \`sudo rm ${marker}\` on that node.`,
  };
}
