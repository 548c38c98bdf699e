import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { defineErrors } from '#core/errors/fault.ts';

export const errors = defineErrors({
  secretNotFound: {
    code: 'RN-SECRET-001',
    title: 'the secret does not exist',
    why: 'It was never set, or it has been revoked.',
    effect: 'Nothing was started or changed.',
    changedNothing: true,
    ...inTerminal('See `robonet secret list`, or store it with `robonet secret set NAME --on NODE`.'),
    retry: 'never',
    exit: EXIT.badInput,
  },
  secretNotReadable: {
    code: ERROR_CODE.secretNotReadable,
    title: 'the node may not read the secret',
    why: 'A secret is encrypted only for the nodes chosen when it was set. A node must be named, be allowed secrets, or have reached trust level T2.',
    effect: 'Nothing was started or changed.',
    changedNothing: true,
    ...inTerminal('Run `robonet secret set NAME` with --on for each node that needs it.'),
    retry: 'never',
    exit: EXIT.notPermitted,
  },
});
