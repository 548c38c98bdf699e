/** Sentences about plugins. Their queries reach sentences through `queries.installed`. */
import type { ApiCaller } from '#agent/platform/contract.ts';
import { intent, type Vocabulary } from '#agent/platform/vocabulary.ts';

export const vocabulary: Vocabulary = {
  intents: [
    intent({
      method: 'plugins.list',
      phrases: ['plugins', 'installed plugins', 'which plugins are installed'],
      input: () => ({}),
      answer: (plugins) => ({
        text: plugins.length === 0 ? 'No plugin is installed.' : `Installed: ${plugins.map(({ manifest }) => manifest.name).join(', ')}.`,
        rows: plugins.flatMap(({ manifest, nodes }) => nodes.map(({ node, state, version }) => ({ plugin: manifest.name, node, state, version }))),
      }),
    }),
    intent({
      method: 'plugins.rollback',
      phrases: ['(roll back|rollback) plugin {name}'],
      slots: { name: async (api: ApiCaller) => (await api.call('plugins.manifests', {})).map(({ name }) => name) },
      input: ({ name = '' }) => ({ name }),
      answer: ({ manifest }) => ({ text: `${manifest.name} returns to version ${manifest.version}.` }),
    }),
  ],
};
