import { advise, listing } from '#core/errors/advice.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { defineErrors, Fault } from '#core/errors/fault.ts';

export const errors = defineErrors({
  timeNotSet: {
    code: 'RN-TIME-001',
    title: 'the time was not set',
    why: 'The time is implausible, or a node has a time server, runs in a container or has restarted meanwhile.',
    effect: 'That clock may still be wrong.',
    ...advise`${listing('node time')} shows the clocks.`,
    retry: 'never',
    exit: EXIT.failed,
  },
});

export const refusal = (text: string): Fault => new Fault(errors.timeNotSet, text);
