/** Sentences about voice control. */
import { frame, type Vocabulary } from '#agent/platform/contract/vocabulary.ts';
import { VOICE_LIMITS } from './common/limits.ts';
import { MESSAGES } from './dialogue/messages.ts';

export const vocabulary: Vocabulary = {
  topic: 'voice',
  frames: [
    frame({
      method: 'voice.audit',
      commands: ['voice audit'],
      examples: ['voice audit', 'what has the mesh heard'],
      nouns: ['voice audit, voice log, voice history, heard'],
      answer: ({ recognizers, server, records }) => ({
        text: MESSAGES.en.privacy(recognizers, server, VOICE_LIMITS.auditRecordsMax),
        rows: records.map(({ user, outcome, change }) => ({ user, outcome, change })),
      }),
    }),
  ],
};
