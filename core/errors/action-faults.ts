/** Faults of commands that change machines (codes `RN-ACT-…`). */
import { EXIT } from '#core/errors/exit-codes.ts';
import type { FaultEntry } from '#core/errors/fault-entry.ts';

export const actionFaults = {
  'RN-ACT-001': {
    title: 'a node that was named cannot do that',
    why: 'It is offline, has no such service or package manager, or says so itself. The message names it.',
    effect: 'Nothing was asked for and nothing was done.',
    next: 'Name others with --on. With --needs or --all, nodes that cannot do it are left out and named.',
    retry: 'later',
    exit: EXIT.unavailable,
  },
  'RN-ACT-002': {
    title: 'the mesh would lose its quorum',
    why: 'Too few other voters are there: with this one away nothing could be decided any more, and nobody could approve that it is undone.',
    effect: 'Nothing was done on this node.',
    next: 'Bring the other voters back (`robonet voters`), or give another member a vote.',
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  'RN-ACT-003': {
    title: 'a machine did not carry out what was approved',
    why: 'The mesh approved it, and the machine tried. The message says what its own programs said.',
    effect: 'It was not done on that machine, and those after it did not begin. Where it was done before, it stays done.',
    next: 'Look at that machine; its log has the whole story.',
    retry: 'never',
    exit: EXIT.failed,
  },
  'RN-ACT-004': {
    title: 'a machine has not come back',
    why: 'It had its turn and has told nothing since. The message names it.',
    effect: 'Those that come after it wait for it, an hour at most, and do not begin before.',
    next: 'Look at that machine. `robonet audit` says what became of it when it is back.',
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  'RN-ACT-005': {
    title: 'the order was not confirmed',
    why: 'What a sentence orders, like the repair of a quorum, is done only when a person has typed it again, or a script has named the plan.',
    effect: 'Nothing was asked of the mesh and nothing was done.',
    next: 'Look at the plan, then add --confirm with its number.',
    retry: 'never',
    exit: EXIT.notPermitted,
  },
} as const satisfies Record<string, FaultEntry>;
