/** Sentences about releases of roboNet. Packages of the operating system are a query and an action. */
import { listOf } from '#agent/platform/contract/answers.ts';
import { commandFrame, frame, type Vocabulary } from '#agent/platform/contract/vocabulary.ts';

const ROBONET = 'robonet, agent';

export const vocabulary: Vocabulary = {
  topic: 'the mesh',
  frames: [
    frame({
      method: 'releases',
      commands: ['update', 'update status'],
      examples: ['is there a new release', 'is the agent up to date'],
      nouns: [
        `${ROBONET}, release, version`,
        'new, newer, newest, latest, up to date, up-to-date, out of date, outdated, update, upgrade, behind, old, older',
      ],
      also: `available, running, out, pending, waiting, offered, ready, software, installed, need, needed, current, install, on, ready to install, released,
        waiting to be installed, should`,
      precedes: true,
      input: () => ({ arch: process.arch }),
      answer: async (offers, _, { api }) => {
        const outcomes = await api.call('ask', { question: 'inventory', needs: '', on: [], deadlineMs: 5_000 });
        const versions = (pairs: readonly (readonly [string, string])[]): string =>
          [...Map.groupBy(pairs, ([version]) => version)]
            .map(([version, group]) => `${version} on ${listOf(group.map(([, node]) => node))}`)
            .join('; ');
        const running = versions(
          outcomes.map((one) => [
            String((one.kind === 'answered' ? one.rows[0]?.['agent'] : null) ?? 'an unknown version'),
            one.name,
          ]),
        );
        const offered = versions(offers.map(({ node, offer }) => [offer.version, node.name]));
        const { check } = await api.call('update.status', {});
        const published =
          check === null
            ? 'the mesh does not look on the internet'
            : (check.error ?? `the newest published release is ${check.version ?? ''}`);
        return {
          text: `The agent is at ${running}. ${offered === '' ? 'No member offers a release' : `Offered: ${offered}`}; ${published}.`,
        };
      },
    }),
    commandFrame({
      method: 'push-agent',
      commands: ['update'],
      examples: ['update the agent on all nodes'],
      verbs: 'update, upgrade, roll out',
      nouns: [
        `${ROBONET}, new release`,
        'all nodes, every node, all machines, every machine, everywhere, whole mesh, across mesh',
      ],
      also: 'new, latest, version, release',
      command: () => ['update', '--everywhere'],
    }),
  ],
};
