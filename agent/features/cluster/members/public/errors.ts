import { advise, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { defineErrors } from '#core/errors/fault.ts';

export const errors = defineErrors({
  nodeHasOnlyCopies: {
    code: ERROR_CODE.nodeHasOnlyCopies,
    title: 'the node has data that may exist nowhere else',
    why: 'No other node is known to have a complete copy of the volumes or files that the message names.',
    effect: 'Nothing was changed.',
    changedNothing: true,
    ...advise`Drain the node to move the data, or back it up. ${inTerminal('The commands are `robonet node drain NODE` and `robonet backup run`. To go on without it, a program repeats the call with the ids of `losses` in `acceptLosses`.')}`,
    retry: 'never',
    exit: EXIT.failed,
  },
  cannotBeRemoteDevice: {
    code: 'RN-MEMBER-002',
    title: 'the node cannot be a remote device',
    why: 'A remote device needs a member at the main site, and an up-to-date agent on all members.',
    effect: 'Nothing was changed.',
    changedNothing: true,
    next: 'Remove the cause that the message names.',
    retry: 'never',
    exit: EXIT.failed,
  },
});

/** The `loses` declaration of every method that ends a membership. */
export const LOSES_ONLY_COPIES = { what: 'the data that only the node has', error: errors.nodeHasOnlyCopies };
