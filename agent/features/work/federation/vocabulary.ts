/** Sentences about other meshes. */
import { listing } from '#agent/platform/contract/answers.ts';
import { frame, type Vocabulary } from '#agent/platform/contract/vocabulary.ts';

export const vocabulary: Vocabulary = {
  topic: 'the mesh',
  frames: [
    frame({
      method: 'federation',
      commands: ['federation'],
      examples: ['list the federated meshes'],
      nouns: ['federation, federated, other meshes, other sites'],
      also: 'meshes, site, status, known, linked, connected',
      input: () => ({}),
      answer: ({ sites }) => ({
        text: `${listing(
          'federated site',
          sites.map(({ name }) => name),
        )}${sites.length === 0 ? '' : ' `robonet federation` shows the state of each link.'}`,
        rows: sites.map(({ name, waiting }) => ({ site: name, 'queued messages': waiting })),
      }),
    }),
  ],
};
