/** Sentences about secrets. No sentence shows or sets a value. */
import { listing } from '#agent/platform/contract/answers.ts';
import { frame, type Vocabulary } from '#agent/platform/contract/vocabulary.ts';

export const vocabulary: Vocabulary = {
  topic: 'secrets',
  frames: [
    frame({
      method: 'secrets.list',
      commands: ['secret list'],
      examples: ['list the secrets'],
      nouns: ['secrets'],
      also: 'stored, set, defined, name, saved, configured, kept, available, access, known, read, readable, use, available to, vault',
      slots: { node: { type: 'node' } },
      answer: (all, { node }) => {
        const secrets = all.filter(({ nodes }) => node === undefined || nodes.includes(node));
        const names = listing(
          'secret',
          secrets.map(({ name }) => name),
        );
        return {
          text: node === undefined ? names : `Readable on ${node}: ${names}`,
          rows: secrets.map(({ name, nodes }) => ({ secret: name, 'readable on': nodes.join(', ') })),
        };
      },
    }),
  ],
};
