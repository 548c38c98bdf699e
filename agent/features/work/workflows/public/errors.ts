import { advise, inTerminal, listing } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { NOTHING_CHANGED } from '#core/errors/fault-entry.ts';
import { defineErrors } from '#core/errors/fault.ts';

export const errors = defineErrors({
  invalidWorkflow: {
    code: ERROR_CODE.invalidWorkflow,
    title: 'the workflow is invalid',
    why: 'It has a mistake, lacks an input, or needs something that the mesh does not have.',
    effect: 'Nothing was started or saved.',
    changedNothing: true,
    ...inTerminal('Correct it, then run `robonet workflow check FILE`.'),
    retry: 'never',
    exit: EXIT.badInput,
  },
  workflowNotFound: {
    code: ERROR_CODE.workflowNotFound,
    title: 'no such workflow, run or step',
    why: 'The name is wrong, or the run has left the history.',
    ...NOTHING_CHANGED,
    ...advise`Run ${listing('workflow list')}.`,
    retry: 'never',
    exit: EXIT.badInput,
  },
  runInWrongState: {
    code: 'RN-WORKFLOW-003',
    title: 'the run is in the wrong state for this command',
    why: 'Only an unfinished run can be cancelled, a finished one retried, and a waiting step approved.',
    ...NOTHING_CHANGED,
    ...inTerminal('Run `robonet workflow show RUN`.'),
    retry: 'never',
    exit: EXIT.badInput,
  },
  workflowLimitReached: {
    code: 'RN-WORKFLOW-004',
    title: 'too many workflows or runs',
    why: 'The mesh limits saved workflows and unfinished runs.',
    effect: 'Nothing was started or saved.',
    changedNothing: true,
    ...inTerminal('Wait for runs to finish, or use `robonet workflow cancel` or `robonet workflow remove`.'),
    retry: 'later',
    exit: EXIT.tryAgain,
  },
});
