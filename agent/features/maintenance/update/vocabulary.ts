/** Sentences about releases of roboNet. Packages of the operating system are a query and an action. */
import { listOf } from '#agent/platform/contract/answers.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import {
  type Answer,
  type AnyFrame,
  commandFrame,
  commandOrCallFrame,
  frame,
  type Vocabulary,
} from '#agent/platform/contract/vocabulary.ts';
import { systemTimeZone } from '#core/node/time-zone.ts';
import type { Planned, UpdateStatus } from './public/schemas.ts';

const ROBONET = 'robonet, agent';
const AUTOMATIC = 'automatic, automatically, auto, auto-update, unattended, by itself, on its own';
const LATEST = 'new, newest, latest, version, release, software, itself';

type Wording = Pick<AnyFrame, 'examples' | 'nouns'> & { readonly verbs: string };

function plannedAnswer({ description, request }: Planned): Answer {
  return { text: request === null ? `The mesh will ${description}.` : `Requested: ${description}.` };
}

function rolloutAnswer({ rollout, nodes }: UpdateStatus): Answer {
  const states = [...Map.groupBy(nodes, ({ state }) => state)].map(
    ([state, group]) => `${state}: ${listOf(group.map(({ name }) => name))}`,
  );
  const text =
    rollout === null
      ? 'No release of roboNet is being installed. For apps and the system, ask "did the updates succeed?".'
      : `The update to roboNet ${rollout.version} is ${rollout.state}; ${states.join('; ')}.`;
  return { text, rows: nodes.map(({ name, ...rest }) => ({ node: name, ...rest })) };
}

async function previewRelease(_: unknown, api: ApiCaller): Promise<string> {
  return `This will ${(await api.call('update.start', { dryRun: true })).description}.`;
}

function installing(wording: Wording): AnyFrame {
  return commandOrCallFrame({
    method: 'update.start',
    commands: ['update start'],
    ...wording,
    also: `${LATEST}, update`,
    command: () => ['update', 'start'],
    warning: previewRelease,
    answer: plannedAnswer,
  });
}

function following(state: 'on' | 'off', wording: Wording): AnyFrame {
  const input = (): { isOff: boolean; timezone: string } => ({ isOff: state === 'off', timezone: systemTimeZone() });
  return commandOrCallFrame({
    method: 'update.follow',
    commands: ['update follow'],
    ...wording,
    also: `${LATEST}, ${AUTOMATIC}, update, upgrade`,
    command: () => ['update', 'follow', ...(state === 'off' ? ['--off'] : [])],
    input,
    warning: async (_, api) =>
      `This will ${(await api.call('update.follow', { ...input(), dryRun: true })).description}.`,
    answer: plannedAnswer,
  });
}

export const vocabulary: Vocabulary = {
  topic: 'the mesh',
  frames: [
    frame({
      method: 'releases',
      commands: ['update', 'update status'],
      examples: ['is there a new release', 'is (the agent|robonet) up to date'],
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
    frame({
      method: 'update.status',
      commands: ['update status'],
      examples: ['status of the robonet update', 'how is the update going'],
      nouns: [
        `rollout, =update going, =update doing, =upgrade going, update progress, progress of update, =status of update, status of robonet update,
        =robonet update status, =is update, =has update, =is robonet update, =has robonet update`,
      ],
      also: 'status, progress, going, doing, far, along, coming, finished, done, complete, running, stuck',
      precedes: true,
      coversPast: true,
      answer: rolloutAnswer,
    }),
    installing({
      examples: ['(update|upgrade) robonet [to the latest version]'],
      verbs: 'update, upgrade',
      nouns: [`${ROBONET}, release`],
    }),
    installing({
      examples: [
        'install the (latest|new|newest) (release of robonet|version of robonet|release|robonet [release|version|update])',
        '(install|start) the robonet update',
      ],
      verbs: 'install, start, roll out, apply',
      nouns: [`${ROBONET}, release`, 'new, newest, latest, update'],
    }),
    commandOrCallFrame({
      method: 'update.cancel',
      commands: ['update cancel'],
      examples: ['(cancel|stop) the robonet update', 'cancel the update'],
      verbs: 'cancel, stop, abort',
      nouns: ['=update, =upgrade, rollout'],
      also: ROBONET,
      command: () => ['update', 'cancel'],
      answer: plannedAnswer,
    }),
    following('on', {
      examples: ['update robonet automatically', '(turn on|enable) automatic (updates for robonet|robonet updates)'],
      verbs: 'update, upgrade, install, turn on, switch on, enable',
      nouns: [`${ROBONET}, release`, AUTOMATIC],
    }),
    following('on', {
      examples: ['keep robonet (up to date|updated) [automatically]'],
      verbs: 'keep',
      nouns: [ROBONET, 'up to date, =updated'],
    }),
    following('off', {
      examples: [
        'stop updating robonet automatically',
        '(turn off|disable) automatic (updates for robonet|robonet updates)',
      ],
      verbs: 'stop, turn off, switch off, disable',
      nouns: [`${ROBONET}, release`, AUTOMATIC],
    }),
    {
      ...commandFrame({
        method: 'push-agent',
        commands: ['update'],
        examples: ['update the agent on all nodes', '(update|upgrade) robonet (on all nodes|everywhere)'],
        verbs: 'update, upgrade, roll out',
        nouns: [
          `${ROBONET}, new release`,
          'all nodes, every node, all machines, every machine, everywhere, whole mesh, across mesh',
        ],
        also: 'new, latest, version, release',
        command: () => ['update', '--everywhere'],
      }),
      // Only a terminal has an executable to push, so other clients install the published release.
      call: { method: 'update.start', input: () => ({}), warning: previewRelease },
      answer: plannedAnswer,
    },
  ],
};
