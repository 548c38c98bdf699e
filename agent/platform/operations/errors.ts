import { advise, inTerminal, listing } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { NOTHING_CHANGED } from '#core/errors/fault-entry.ts';
import { defineErrors } from '#core/errors/fault.ts';

export const errors = defineErrors({
  anotherOperationRunning: {
    code: ERROR_CODE.anotherOperationRunning,
    title: 'another operation is under way',
    why: 'Another operation holds the lock of this app or node.',
    ...NOTHING_CHANGED,
    ...advise`Wait for it, or end it. ${listing('operations')} lists them.`,
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  operationNotFound: {
    code: 'RN-OPERATION-002',
    title: 'no such operation',
    why: 'The id is wrong, or the operation ended long ago.',
    ...NOTHING_CHANGED,
    ...advise`${listing('operations')} lists them.`,
    retry: 'never',
    exit: EXIT.failed,
  },
  operationNotAuthorized: {
    code: ERROR_CODE.operationNotAuthorized,
    title: 'the operation has no valid authority',
    why: "Its author's rights have ended, its record is not what was signed, or its node has lost that record.",
    effect: 'Its finished steps stay in effect.',
    ...inTerminal('End it with `robonet operations cancel`, and start it again.'),
    retry: 'never',
    exit: EXIT.notPermitted,
  },
  operationUnfinished: {
    code: 'RN-OPERATION-004',
    title: 'the operation has not finished',
    why: 'It has made no progress for a while, usually because a node is off.',
    effect: 'It goes on once it can.',
    ...advise`See ${listing('status')}.`,
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  operationCancelled: {
    code: ERROR_CODE.operationCancelled,
    title: 'the operation was cancelled',
    why: 'Somebody ran `robonet operations cancel`, or started the same work anew.',
    effect: 'Its finished steps stay in effect.',
    next: 'Start it again if it is still needed.',
    retry: 'never',
    exit: EXIT.failed,
  },
  tooLateToCancel: {
    code: ERROR_CODE.tooLateToCancel,
    title: 'it is too late to cancel the operation',
    why: 'It only watches work that goes on without it, such as the rollout of a version that is stored.',
    ...NOTHING_CHANGED,
    ...inTerminal('Undo that work with its own command, such as `robonet app rollback`.'),
    retry: 'never',
    exit: EXIT.badInput,
  },
});
