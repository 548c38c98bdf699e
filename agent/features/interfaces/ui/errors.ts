import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { defineErrors } from '#core/errors/fault.ts';

export const errors = defineErrors({
  tokenFileUnusable: {
    code: 'RN-UI-001',
    title: 'the token file cannot be used',
    why: 'It cannot be read or created, or the token is too short.',
    effect: 'The page was not served.',
    next: 'Name a new file in a folder that you may write to; it is created with a random token.',
    retry: 'never',
    exit: EXIT.badInput,
  },
  pageOutOfDate: {
    code: ERROR_CODE.pageOutOfDate,
    title: 'the page is out of date',
    why: 'The panel, button or plan no longer exists, or your role does not allow it.',
    effect: 'Nothing was changed.',
    changedNothing: true,
    next: 'Check what the page shows now.',
    retry: 'never',
    exit: EXIT.badInput,
  },
  browserNotPaired: {
    code: ERROR_CODE.browserNotPaired,
    title: 'the browser was not paired',
    why: 'The page is off, or the code has expired, was used or does not match.',
    effect: 'The browser has no access.',
    ...inTerminal('Run `robonet ui pair` for a new code.'),
    retry: 'never',
    exit: EXIT.failed,
  },
  pageNameUnusable: {
    code: 'RN-UI-004',
    title: 'the page cannot be served under this name',
    why: 'Devices are paired under another name, or no node can answer for it.',
    effect: 'The page does not answer under this name.',
    ...inTerminal('See `robonet name list` and `robonet ui devices`.'),
    retry: 'never',
    exit: EXIT.failed,
  },
  actionOutcomeUnknown: {
    code: 'RN-UI-005',
    title: 'the outcome of an action is unknown',
    why: 'Another node serves the page now, or the browser was away for too long.',
    effect: 'The change may have been made, or may still be under way.',
    next: 'It may still finish. Check what the page shows now.',
    retry: 'never',
    exit: EXIT.failed,
  },
  cardSetupRefused: {
    code: ERROR_CODE.cardSetupRefused,
    title: 'the card was not set up',
    why: 'It is already claimed, the code is wrong, the time has passed, or the name is in use.',
    effect: 'The card stays as it was.',
    next: 'Follow the advice on its set-up page.',
    retry: 'never',
    exit: EXIT.notPermitted,
  },
});
