/** Sentences about plugins. Their queries reach sentences through `queries.installed`. */
import { listOf } from '#agent/platform/answers.ts';
import { frame, LOG_WORDS, type NameType, STATE_WORDS, type Vocabulary } from '#agent/platform/vocabulary.ts';

const PLUGIN: NameType = { nouns: 'plugin, extension', list: async (api) => (await api.call('plugins.manifests', {})).map(({ name }) => name) };
const name = { type: PLUGIN, isRequired: true } as const;

export const vocabulary: Vocabulary = {
  topic: 'plugins',
  frames: [
    frame({
      method: 'plugins.list',
      commands: ['plugin list', 'plugin show'],
      examples: ['(list|show [me]) [the] plugins', 'which plugins are installed'],
      nouns: ['plugin, extension, add-on'],
      also: `${STATE_WORDS}, installed, enabled, disabled, loaded, version, not`,
      slots: { name: { type: PLUGIN } },
      input: ({ name }) => ({ name }),
      answer: (plugins) => ({
        text:
          plugins.length === 0
            ? 'No plugin is installed.'
            : `Installed: ${plugins.map(({ manifest, nodes }) => `${manifest.name} (${listOf([...new Set(nodes.map(({ state }) => state))]) || 'on no node'})`).join(', ')}.`,
        rows: plugins.flatMap(({ manifest, nodes }) => nodes.map(({ node, state, version }) => ({ plugin: manifest.name, node, state, version }))),
      }),
    }),
    frame({
      method: 'plugins.logs',
      isStream: true,
      commands: ['plugin logs'],
      examples: ['logs of the plugin {name}'],
      nouns: [LOG_WORDS],
      also: 'last, latest, recent',
      slots: { name },
      input: ({ name }) => ({ name, on: [], lines: 50, follow: false }),
      answer: (lines, { name }) => ({
        text: `${name} ${lines.length === 0 ? 'has logged nothing.' : `last logged: ${lines.at(-1)?.text ?? ''}`}`,
        rows: lines.map(({ node, text }) => ({ node, text })),
      }),
    }),
    frame({
      method: 'plugins.rollback',
      commands: ['plugin rollback'],
      examples: ['roll back the plugin {name}'],
      verbs: 'roll back, rollback, revert',
      also: 'previous, version, its',
      slots: { name },
      input: ({ name }) => ({ name }),
      answer: ({ manifest }) => ({ text: `${manifest.name} returns to version ${manifest.version}.` }),
    }),
    frame({
      method: 'plugins.resume',
      commands: ['plugin resume'],
      examples: ['resume the plugin {name}'],
      verbs: 'resume, enable, re-enable',
      also: 'again',
      slots: { name },
      input: ({ name }) => ({ name }),
      answer: ({ manifest }) => ({ text: `${manifest.name} starts again.` }),
    }),
  ],
};
