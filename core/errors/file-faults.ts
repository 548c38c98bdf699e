/** Faults of files that go from node to node (codes `RN-FILE-…`). */
import { EXIT } from '#core/errors/exit-codes.ts';
import type { FaultEntry } from '#core/errors/fault-entry.ts';

export const fileFaults = {
  'RN-FILE-001': {
    title: 'this file is not handed out',
    why: 'Other nodes get files that everybody on the machine may read, by their own place and not by a link. The message says what is in the way.',
    effect: 'Nothing was written here.',
    next: 'Name the file itself by its whole path, or let everybody read it: chmod o+r on the file, o+x on its folders.',
    retry: 'never',
    exit: EXIT.badInput,
  },
  'RN-FILE-002': {
    title: 'a node has no room for this file',
    why: 'It keeps a tenth of its disk free, and lets only so much wait for approval. The message has the numbers.',
    effect: 'Nothing was put there.',
    next: 'Make room on that node, or wait: what nobody has approved is deleted after a day.',
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  'RN-FILE-003': {
    title: 'the file did not arrive as it is',
    why: 'It was changed while it was being read, or the link to its node was gone for too long.',
    effect: 'What was there before is still there, unchanged.',
    next: 'Try again; what was already brought to a node is not sent again.',
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  'RN-FILE-004': {
    title: 'a file here cannot be read or written',
    why: 'The message says which, and what this machine says of it.',
    effect: 'Nothing was sent, and no file was changed.',
    next: 'Look at the place and its rights.',
    retry: 'never',
    exit: EXIT.badInput,
  },
} as const satisfies Record<string, FaultEntry>;
