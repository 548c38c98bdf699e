import { EXIT } from '#core/errors/exit-codes.ts';
import { defineErrors } from '#core/errors/fault.ts';

export const errors = defineErrors({
  'RN-UI-001': {
    title: 'the token file cannot be used',
    why: 'It cannot be read or created, or the token is too short.',
    effect: 'The page was not served.',
    next: 'Name a new file in a folder that you may write to; it is created with a random token.',
    retry: 'never',
    exit: EXIT.badInput,
  },
  'RN-UI-002': {
    title: 'the page is out of date',
    why: 'The panel, button or plan no longer exists, or your role does not allow it.',
    effect: 'Nothing was changed.',
    changedNothing: true,
    next: 'Check what the page shows now.',
    retry: 'never',
    exit: EXIT.badInput,
  },
});
