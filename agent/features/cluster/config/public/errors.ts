import { advise, inTerminal, listing } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { defineErrors } from '#core/errors/fault.ts';

export const errors = defineErrors({
  invalidSetting: {
    code: 'RN-CONFIG-001',
    title: 'the change is not valid',
    why: 'A key is unknown, a value has the wrong form, or the setting cannot be made in that layer.',
    effect: 'No node was changed.',
    changedNothing: true,
    ...inTerminal('`robonet config get` lists all keys, and `robonet config explain KEY` describes one.'),
    retry: 'never',
    exit: EXIT.badInput,
  },
  configChangeConflicts: {
    code: 'RN-CONFIG-002',
    title: 'another change is in the way',
    why: 'A rollout is still running, or the configuration changed while this change waited for approval.',
    effect: 'No node was changed.',
    changedNothing: true,
    ...advise`Check ${listing('config history')}, then run the command again.`,
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  configRolloutReverted: {
    code: ERROR_CODE.configRolloutReverted,
    title: 'the rollout was reverted',
    why: 'A node became unreachable or unhealthy with the new settings, or the rollout was cancelled.',
    effect: 'Nodes that had taken the change return to their previous settings. The others were not touched.',
    next: 'Remove the cause, then make the change again.',
    retry: 'never',
    exit: EXIT.failed,
  },
});
