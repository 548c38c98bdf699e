/** Sentences about the mesh's services. A name that is none of them is looked for among the nodes' systemd services. */
import type { ApiCaller } from '#agent/platform/contract.ts';
import { intent, type Vocabulary } from '#agent/platform/vocabulary.ts';

export const vocabulary: Vocabulary = {
  intents: [
    intent({
      method: 'services.list',
      phrases: [
        'is {name} (running|healthy)',
        'is (service {name}|{name} service) (running|healthy|up)',
        'where is {name} running',
        'status of [service] {name}',
      ],
      slots: { name: async (api: ApiCaller) => (await api.call('services.list', {})).map(({ name }) => name) },
      input: ({ name }) => ({ name }),
      answer: ([service], { name = '' }) => ({
        text: `${name} is ${service?.state ?? 'gone'}, on ${service?.replicas.map(({ node }) => node).join(', ') || 'no node'}.`,
        rows: service?.replicas.map(({ node, state, detail }) => ({ node, state, detail })) ?? [],
      }),
    }),
  ],
};
