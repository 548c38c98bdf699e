import { EXIT } from '#core/errors/exit-codes.ts';
import type { FaultEntry } from '#core/errors/fault-entry.ts';

export const fileFaults = {
  'RN-FILE-001': {
    title: 'the node does not serve this file',
    why: 'A node serves only world-readable files, and does not follow symbolic links. The message has the cause.',
    effect: 'Nothing was written here.',
    changedNothing: true,
    next: 'Check the absolute path. If the file exists, make it world-readable: chmod o+r on the file, o+x on its folders.',
    retry: 'never',
    exit: EXIT.badInput,
  },
  'RN-FILE-002': {
    title: 'a node has too little disk space for this file',
    why: 'A node keeps 10% of its disk free and limits uploads that await approval. The message has the figures.',
    effect: 'The file was not written.',
    next: 'Free disk space on that node, or wait: unapproved uploads are deleted after a day.',
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  'RN-FILE-003': {
    title: 'the file transfer failed',
    why: 'The file changed while it was being read, or the connection to the node was down for too long.',
    effect: 'The destination is unchanged.',
    next: 'Try again. `file put` continues where it stopped.',
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  'RN-FILE-004': {
    title: 'a local file cannot be read or written',
    why: "The message names the file and the operating system's error.",
    effect: 'No file was changed.',
    changedNothing: true,
    next: 'Check the path, its permissions and the free space.',
    retry: 'never',
    exit: EXIT.badInput,
  },
} as const satisfies Record<string, FaultEntry>;
