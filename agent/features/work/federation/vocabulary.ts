/** Sentences about other meshes. */
import { federatedWords } from '#agent/features/cluster/status/public/federated.ts';
import { listing } from '#agent/platform/contract/answers.ts';
import {
  ABOUT_STATE,
  commandFrame,
  frame,
  type NameType,
  STATE_WORDS,
  type Vocabulary,
} from '#agent/platform/contract/vocabulary.ts';

const MESH: NameType = {
  nouns: 'federated mesh, mesh, site',
  list: async (api) => ((await api.call('status', {})).federated ?? []).map(({ name }) => name),
};
const mesh = { type: MESH, isRequired: true } as const;
const SCRIPT = /^\.\.?\/\S+$|^\S+\.(?:sh|py)$/;

export const vocabulary: Vocabulary = {
  topic: 'the mesh',
  frames: [
    frame({
      method: 'federation',
      commands: ['federation'],
      examples: ['list the federated meshes'],
      nouns: ['federation, federated, other meshes, other sites'],
      also: 'meshes, site, status, known, linked, connected',
      answer: ({ sites }) => ({
        text: `${listing(
          'federated site',
          sites.map(({ name }) => name),
        )}${sites.length === 0 ? '' : ' `robonet federation` shows the state of each link.'}`,
        rows: sites.map(({ name, waiting }) => ({ site: name, 'queued messages': waiting })),
      }),
    }),
    frame({
      method: 'status',
      commands: ['federation'],
      examples: ['status of the mesh {mesh}'],
      nouns: [`${STATE_WORDS}, how, connected, capability, capacity, core`],
      also: `${ABOUT_STATE}, link`,
      coversNegation: true,
      slots: { mesh },
      answer: ({ federated = [] }, { mesh }) => ({
        text: federated
          .filter(({ name }) => name === mesh)
          .map(federatedWords)
          .map(({ state, capacity }) => `${mesh} is ${state}; ${capacity}.`)
          .join(' '),
      }),
    }),
    commandFrame({
      method: 'run',
      commands: ['run'],
      examples: ['run {command} on {mesh}'],
      verbs: 'run, execute',
      also: 'at, over',
      slots: { mesh, command: { type: 'word', isRequired: true, after: 'run, execute, command, script' } },
      command: ({ mesh, command }) => [
        'run',
        '--on',
        mesh,
        ...(SCRIPT.test(command) ? ['--script', command] : ['--', 'sh', '-c', command]),
      ],
    }),
  ],
};
