import { EXIT } from '#core/errors/exit-codes.ts';
import { defineErrors } from '#core/errors/fault.ts';

const effect = 'No answer was generated.';

export const errors = defineErrors({
  'RN-FORGE-001': {
    title: 'no striker is available',
    why: 'No reachable node serves a language model.',
    effect,
    next: 'Check `robonet forge list`. Add a server with `robonet forge add URL` or `robonet forge serve MODEL.gguf`.',
    retry: 'later',
    exit: EXIT.unavailable,
  },
  'RN-FORGE-002': {
    title: 'unknown model or striker',
    why: 'Nothing of this name is registered on a reachable node.',
    effect: 'Nothing was changed.',
    changedNothing: true,
    next: '`robonet forge list` shows the names.',
    retry: 'never',
    exit: EXIT.badInput,
  },
  'RN-FORGE-003': {
    title: 'the prompt is too long',
    why: 'It does not fit the context of any suitable striker. Prompts are never truncated.',
    effect,
    next: 'Shorten it, or serve a model with a larger --context-size.',
    retry: 'never',
    exit: EXIT.badInput,
  },
  'RN-FORGE-004': {
    title: 'the model is loading',
    why: 'Its server has not finished loading it.',
    effect,
    next: 'Try again when `robonet forge list` shows it as ready.',
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  'RN-FORGE-005': {
    title: 'the queue is full',
    why: 'All slots of the suitable strikers are in use, and too many requests wait.',
    effect,
    next: 'Try again later, or use `robonet forge batch`, which waits.',
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  'RN-FORGE-006': {
    title: 'the model server failed',
    why: 'It cannot be reached, or its answer broke off.',
    effect: 'Text that was already shown is incomplete.',
    next: 'Check the server, then `robonet forge list`.',
    retry: 'later',
    exit: EXIT.unavailable,
  },
  'RN-FORGE-007': {
    title: 'the request is not valid',
    why: 'roboNet or the model server refused it.',
    effect,
    next: 'Correct the request.',
    retry: 'never',
    exit: EXIT.badInput,
  },
  'RN-FORGE-008': {
    title: 'no striker may receive private prompts',
    why: "Private prompts go only to nodes that have earned trust level T2 or have the owner's permission.",
    effect: 'The prompt was sent nowhere.',
    next: 'Run `robonet node allow NODE private-prompts`.',
    retry: 'never',
    exit: EXIT.notPermitted,
  },
  'RN-FORGE-009': {
    title: 'the daily token limit is reached',
    why: 'The setting forge.daily_tokens limits this user. The day ends at midnight UTC.',
    effect,
    next: 'See `robonet forge usage`. An admin can run `robonet config set forge.daily_tokens.USER NUMBER`.',
    retry: 'later',
    exit: EXIT.tryAgain,
  },
});
