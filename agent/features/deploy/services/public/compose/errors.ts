import { advise, inTerminal, listing } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { defineErrors } from '#core/errors/fault.ts';

export const errors = defineErrors({
  invalidComposeFile: {
    code: 'RN-APP-001',
    title: 'the Compose file cannot be deployed',
    why: 'It is not valid, needs something that roboNet does not offer, or exceeds a limit.',
    effect: 'The app was not changed.',
    ...inTerminal('Correct the file, and check it with `robonet app config`.'),
    retry: 'never',
    exit: EXIT.badInput,
  },
  appNotFound: {
    code: 'RN-APP-002',
    title: 'the app or container does not exist',
    why: 'No app or container has this name, or the app was taken down.',
    effect: 'Nothing was changed.',
    changedNothing: true,
    ...advise`Run ${listing('app list')}.`,
    retry: 'never',
    exit: EXIT.badInput,
  },
  appFilesNotCopied: {
    code: ERROR_CODE.appFilesNotCopied,
    title: "an app's files cannot be copied",
    why: 'A path does not exist, is in use, or may not be read or written.',
    effect: 'Files that were already copied stay.',
    next: 'Check the paths.',
    retry: 'never',
    exit: EXIT.badInput,
  },
});
