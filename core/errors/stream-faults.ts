import { advise, inTerminal, listing } from '#core/errors/advice.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { FaultEntry } from '#core/errors/fault-entry.ts';

export const streamFaults = {
  'RN-MESH-170': {
    title: 'a stream was cut off',
    why: 'The other node cancelled it, was restarted, or was unreachable for a minute.',
    effect: 'Only part of the data may have arrived.',
    ...advise`Check the node with ${listing('status')}, then try again.`,
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  'RN-MESH-171': {
    title: 'the stream is closed',
    why: 'It had already ended, or was cancelled on this node.',
    effect: 'Nothing more was sent or received.',
    next: 'Run the command again.',
    retry: 'later',
    exit: EXIT.failed,
  },
  'RN-MESH-172': {
    title: 'a node has too many open streams',
    why: 'Each node limits the streams it serves, to bound its memory.',
    effect: 'The stream was not opened.',
    next: 'Try again when other transfers have finished.',
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  'RN-MESH-173': {
    title: 'a node does not offer this stream',
    why: 'It runs an older agent.',
    effect: 'The stream was not opened.',
    ...inTerminal('Run `robonet update` on that node.'),
    retry: 'never',
    exit: EXIT.unavailable,
  },
} as const satisfies Record<string, FaultEntry>;
