import { type Advice, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { defineErrors, Fault } from '#core/errors/fault.ts';

export const errors = defineErrors({
  unattendedUpdateStopped: {
    code: ERROR_CODE.unattendedUpdateStopped,
    title: 'the unattended update was refused or has stopped',
    why: 'No approved schedule allows it now, or one of its steps failed.',
    effect: 'Nothing further is updated in this run.',
    ...inTerminal('Run `robonet auto-update list`.'),
    retry: 'never',
    exit: EXIT.failed,
  },
});

export const stopped = (text: string, next?: Advice | string): Fault =>
  new Fault(errors.unattendedUpdateStopped, text, next === undefined ? {} : { next });
