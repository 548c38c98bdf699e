/** Sentences about trust and invitations. */
import { counted, listOf, momentWords } from '#agent/platform/answers.ts';
import { frame, type Vocabulary } from '#agent/platform/vocabulary.ts';

export const vocabulary: Vocabulary = {
  topic: 'members',
  frames: [
    frame({
      method: 'trust',
      commands: ['trust'],
      examples: ['trust of {node}', 'is [the] {node} trusted'],
      nouns: ['trust, trustworthy, untrusted'],
      also: 'score, level, why, not, low, high, explain',
      slots: { node: { type: 'node', isRequired: true } },
      input: ({ node }) => ({ node }),
      answer: ({ peer: { name, trust } }) => ({
        text:
          trust === null ? `The trust of ${name} is unknown.` : `${name} has the trust level ${String(trust.level)}; \`robonet trust ${name}\` explains why.`,
      }),
    }),
    frame({
      method: 'status',
      commands: ['trust'],
      examples: ['(list|show) the trust levels'],
      nouns: ['trust, untrusted'],
      also: 'score, level, not, low, lowest, least',
      input: () => ({}),
      answer: ({ nodes }) => ({
        text: `${listOf(nodes.map(({ name, self, trust }) => `${name}: ${self ? 'this node' : String(trust?.level ?? 'unknown')}`))}.`,
      }),
    }),
    frame({
      method: 'invitations',
      commands: ['invite list'],
      examples: ['list the invitations'],
      nouns: ['invitation, invites, join token'],
      also: 'open, pending, active, valid, outstanding, unused',
      input: () => ({}),
      answer: (all) => ({
        text: `${counted(all.length, 'invitation')}.`,
        rows: all.map(({ tokenId, uses, expiresAt }) => ({ invitation: tokenId, uses, expires: momentWords(expiresAt) })),
      }),
    }),
  ],
};
