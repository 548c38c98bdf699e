import { inTerminal } from '#core/errors/advice.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { defineErrors } from '#core/errors/fault.ts';

export const errors = defineErrors({
  traceNotFound: {
    code: 'RN-TRACE-001',
    title: 'there is no trace for this id',
    why: 'The id is mistyped or ambiguous, or the nodes have dropped its steps. They keep the latest 2,000 until they restart.',
    effect: 'Nothing was changed.',
    changedNothing: true,
    ...inTerminal('Copy the id from `robonet tasks`, `robonet audit` or `robonet federation`.'),
    retry: 'never',
    exit: EXIT.badInput,
  },
});
