import { EXIT } from '#core/errors/exit-codes.ts';
import { defineErrors } from '#core/errors/fault.ts';

export const errors = defineErrors({
  'RN-UI-001': {
    title: 'the token file cannot be used',
    why: 'It is unreadable, or the token is too short.',
    effect: 'The page was not served.',
    next: 'Create one with `openssl rand -hex 24 > FILE`, or omit --token-file.',
    retry: 'never',
    exit: EXIT.badInput,
  },
  'RN-UI-002': {
    title: 'the page is out of date',
    why: 'The panel, button or plan no longer exists, or your role does not allow it.',
    effect: 'Nothing was changed.',
    next: 'Check what the page shows now.',
    retry: 'never',
    exit: EXIT.badInput,
  },
});
