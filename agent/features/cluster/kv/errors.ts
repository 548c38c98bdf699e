import { inTerminal } from '#core/errors/advice.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { NOTHING_CHANGED } from '#core/errors/fault-entry.ts';
import { defineErrors } from '#core/errors/fault.ts';

export const errors = defineErrors({
  keyNotFound: {
    code: 'RN-KV-001',
    title: 'the key does not exist',
    why: 'The key was never written, was deleted, or has expired. Keys are case-sensitive.',
    ...NOTHING_CHANGED,
    ...inTerminal('Run `robonet kv list` to see the keys.'),
    retry: 'never',
    exit: EXIT.failed,
  },
  revisionMismatch: {
    code: 'RN-KV-002',
    title: 'the key has another revision',
    why: 'With --if-revision, a write happens only if the key is at that revision. Revision 0 means that the key does not exist.',
    ...NOTHING_CHANGED,
    ...inTerminal('Read the value and its revision with `robonet kv get KEY --json`, then try again.'),
    retry: 'never',
    exit: EXIT.failed,
  },
});
