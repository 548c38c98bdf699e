import { intent, type Vocabulary } from '#agent/platform/vocabulary.ts';

export const vocabulary: Vocabulary = {
  intents: [
    intent({
      method: 'forge.list',
      phrases: ['language models', 'strikers', '[which] (language|ai) models [are] [available]'],
      input: () => ({}),
      answer: ({ strikers }) => {
        const rows = strikers.flatMap(({ node, state, models }) => models.map(({ id }) => ({ model: id, node, state })));
        const ready = [...new Set(rows.filter(({ state }) => state === 'ready').map(({ model }) => model))];
        return { text: ready.length === 0 ? 'No language model is available.' : `Available language models: ${ready.join(', ')}.`, rows };
      },
    }),
  ],
};
