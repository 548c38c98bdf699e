import { advise, inTerminal, listing } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { defineErrors } from '#core/errors/fault.ts';

const effect = 'No answer was generated.';

export const errors = defineErrors({
  noStrikerAvailable: {
    code: ERROR_CODE.noStrikerAvailable,
    title: 'no striker is available',
    why: 'No reachable node serves a language model.',
    effect,
    ...advise`Check ${listing('forge list')}. ${inTerminal('Add a server with `robonet forge add URL` or `robonet forge serve MODEL.gguf`.')}`,
    retry: 'later',
    exit: EXIT.unavailable,
  },
  unknownModel: {
    code: ERROR_CODE.unknownModel,
    title: 'unknown model or striker',
    why: 'Nothing of this name is registered on a reachable node.',
    effect: 'Nothing was changed.',
    changedNothing: true,
    ...advise`${listing('forge list')} shows the names.`,
    retry: 'never',
    exit: EXIT.badInput,
  },
  promptTooLong: {
    code: ERROR_CODE.promptTooLong,
    title: 'the prompt is too long',
    why: 'It does not fit the context of any suitable striker. Prompts are never truncated.',
    effect,
    ...inTerminal('Shorten it, or serve a model with a larger --context-size.'),
    retry: 'never',
    exit: EXIT.badInput,
  },
  modelLoading: {
    code: ERROR_CODE.modelLoading,
    title: 'the model is loading',
    why: 'Its server has not finished loading it.',
    effect,
    ...advise`Try again when ${listing('forge list')} shows it as ready.`,
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  modelQueueFull: {
    code: ERROR_CODE.modelQueueFull,
    title: 'the queue is full',
    why: 'All slots of the suitable strikers are in use, and too many requests wait.',
    effect,
    ...inTerminal('Try again later, or use `robonet forge batch`, which waits.'),
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  modelServerFailed: {
    code: ERROR_CODE.modelServerFailed,
    title: 'the model server failed',
    why: 'It cannot be reached, or its answer broke off.',
    effect: 'Text that was already shown is incomplete.',
    ...advise`Check the server, then ${listing('forge list')}.`,
    retry: 'later',
    exit: EXIT.unavailable,
  },
  invalidModelRequest: {
    code: ERROR_CODE.invalidModelRequest,
    title: 'the request is not valid',
    why: 'roboNet or the model server refused it.',
    effect,
    next: 'Correct the request.',
    retry: 'never',
    exit: EXIT.badInput,
  },
  noPrivateStriker: {
    code: ERROR_CODE.noPrivateStriker,
    title: 'no striker may receive private prompts',
    why: "Private prompts go only to nodes that have earned trust level T2 or have the owner's permission.",
    effect: 'The prompt was sent nowhere.',
    ...inTerminal('Run `robonet node allow NODE private-prompts`.'),
    retry: 'never',
    exit: EXIT.notPermitted,
  },
  tokenLimitReached: {
    code: ERROR_CODE.tokenLimitReached,
    title: 'the daily token limit is reached',
    why: 'The setting forge.daily_tokens limits this user. The day ends at midnight UTC.',
    effect,
    ...inTerminal('See `robonet forge usage`. An admin can run `robonet config set forge.daily_tokens.USER NUMBER`.'),
    retry: 'later',
    exit: EXIT.tryAgain,
  },
});
