import { inTerminal } from '#core/errors/advice.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { defineErrors } from '#core/errors/fault.ts';

export const errors = defineErrors({
  applyNeedsAnotherRun: {
    code: 'RN-APPLY-001',
    title: 'the rest of the file needs another run',
    why: "The earlier changes have altered an app's plan, so that it needs another confirmation, or the node no longer has the upload.",
    effect: 'The earlier changes were applied; this one and the later ones were not.',
    ...inTerminal('Run `robonet apply` again.'),
    retry: 'now',
    exit: EXIT.tryAgain,
  },
});
