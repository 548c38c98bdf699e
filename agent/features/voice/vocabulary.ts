import { intent, type Vocabulary } from '#agent/platform/vocabulary.ts';
import { VOICE_LIMITS } from './common/limits.ts';
import { MESSAGES } from './dialogue/messages.ts';

export const vocabulary: Vocabulary = {
  intents: [
    intent({
      method: 'voice.audit',
      phrases: ['voice audit', 'what has mesh heard'],
      input: () => ({}),
      answer: ({ recognizers, server, records }) => ({
        text: MESSAGES.en.privacy(recognizers, server, VOICE_LIMITS.auditRecordsMax),
        rows: records.map(({ user, outcome, change }) => ({ user, outcome, change })),
      }),
    }),
  ],
};
