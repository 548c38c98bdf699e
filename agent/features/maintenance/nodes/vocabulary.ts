/** Sentences that drain or remove a node. */
import { listOf } from '#agent/platform/contract/answers.ts';
import {
  type AnyFrame,
  frame,
  type Vocabulary,
  commandFrame,
  restatedFrame,
} from '#agent/platform/contract/vocabulary.ts';
import type { DrainView } from './contract.ts';
import { describeDrained } from './public/drained.ts';

const node = { type: 'node', isRequired: true } as const;

function drainWords({ name, stage, account }: DrainView): string {
  if (stage === 'in-service') return `${name} is in service. Drain it before you unplug it.`;
  if (stage === 'cut-short')
    return `${name} went offline before it was safe to unplug. Power it on again to resume the drain.`;
  if (stage !== 'done') return `${name} is draining: do not unplug it yet.`;
  const staying = (account?.held ?? []).map((held) => `${held.kind} ${held.name}`);
  return `${describeDrained(name, account?.held ?? [])}${staying.length === 0 ? '' : ` This has not moved to another node: ${listOf(staying)}.`}`;
}

const drain = (
  isOver: boolean,
  words: Pick<AnyFrame, 'examples' | 'nouns' | 'also' | 'precedes'> & { readonly verbs: string },
): AnyFrame =>
  frame({
    method: 'drain',
    commands: ['node drain'],
    ...words,
    slots: { node },
    change: ({ node }) => ({ name: 'tasks.drain', input: { node, isOver } }),
    input: ({ node }) => ({ node, isOver }),
    answer: (_, { node }) => ({
      text: isOver
        ? `The return of ${node} to service is requested.`
        : `The drain of ${node} is requested. Ask "is ${node} drained?" before you unplug it.`,
    }),
  });

const takeOver = (words: Pick<AnyFrame, 'examples' | 'nouns'> & { readonly verbs: string }): AnyFrame =>
  commandFrame({
    method: 'volumes.take-over-from',
    commands: ['node take-over'],
    ...words,
    also: 'node, from, its, apps, services, volumes, data, work, everything, all, dead, broken',
    slots: { node: { ...node, isSingle: true } },
    change: ({ node }) => ({ name: 'volumes.take-over', input: { node } }),
    command: ({ node }) => ['node', 'take-over', node],
  });

export const vocabulary: Vocabulary = {
  topic: 'nodes',
  frames: [
    frame({
      method: 'drain-view',
      commands: ['node drain'],
      examples: ['is {node} drained', 'is it safe to unplug [the] {node}'],
      nouns: [
        `drained, safe to unplug, safely unplug, ok to unplug, okay to unplug, safe to remove, safe to disconnect, safe to pull, ready to unplug, ready to be unplugged,
        i unplug, draining, safe to turn off, safe to switch off, safe to shut down, safe to power off`,
      ],
      also: 'status, done, finished, fully, progress, power, plug, complete',
      slots: { node },
      input: ({ node }) => ({ node }),
      answer: (view) => ({ text: drainWords(view) }),
    }),
    drain(false, {
      examples: ['drain {node}'],
      verbs: 'drain, evacuate, cordon, vacate',
      also: 'node, maintenance, so i can unplug it, so that i can unplug it',
    }),
    drain(false, {
      examples: ['take {node} out of service'],
      verbs: 'take, put, move, get, prepare, set',
      nouns: [
        'out of service, for removal, for unplugging, all work off, jobs off, apps off, services off, workloads off, offline for maintenance, out of rotation, maintenance, work off, everything off',
      ],
      also: 'node, into, mode, all, ready, first',
      precedes: true,
    }),
    drain(true, { examples: ['undrain {node}'], verbs: 'undrain, uncordon, stop draining', also: 'node' }),
    drain(true, {
      examples: ['put {node} back in service'],
      verbs: 'put, bring, return, take',
      nouns: ['out of maintenance, back to work, in service, into service, to service, into rotation, in rotation'],
      also: 'node, back, mode, again',
    }),
    commandFrame({
      method: 'forget',
      commands: ['node forget'],
      examples: ['remove {node} from the mesh'],
      verbs: 'remove, forget, kick, evict, drop, take, delete, retire, decommission, throw, boot',
      nouns: ['from mesh, from cluster, out of mesh, out of cluster'],
      also: 'node, permanently, for good, old, dead, broken, completely, entirely',
      slots: { node: { type: 'node', isRequired: true, isSingle: true } },
      // A sentence is too easily said to accept the loss of data.
      change: ({ node }) => ({ name: 'members.forget', input: { node, ifCopied: true } }),
      command: ({ node }) => ['node', 'forget', node, '--if-copied'],
    }),
    commandFrame({
      method: 'forget',
      commands: ['node retire'],
      examples: ['retire {node}'],
      verbs: 'retire, decommission',
      also: 'node, old, for good, permanently',
      slots: { node: { type: 'node', isRequired: true, isSingle: true } },
      change: ({ node }) => ({ name: 'tasks.retire', input: { node } }),
      command: ({ node }) => ['node', 'retire', node],
    }),
    takeOver({
      examples: ['take over from {node}'],
      verbs: 'take over, takeover, take-over, fail over, failover from',
    }),
    takeOver({
      examples: ['start the apps of {node} elsewhere'],
      verbs: 'start, bring up, bring back',
      nouns: ['=apps, =services', 'elsewhere, somewhere else, another node, other nodes'],
    }),
    takeOver({ examples: ['go on without {node}'], verbs: 'go on without, carry on without, continue without' }),
    restatedFrame({
      method: 'forget',
      commands: ['node forget'],
      examples: ['forget {node}'],
      verbs: 'remove, forget, kick out, evict, get rid of',
      also: 'node, permanently, for good, old, dead, broken',
      slots: { node: { type: 'node', isRequired: true, isSingle: true } },
      restate: ({ node }) => ({
        sentences: async (api) => {
          const { nodes } = await api.call('status', {});
          const isOffline = nodes.some(
            ({ name, liveness }) => name === node && (liveness === 'down' || liveness === 'stopped'),
          );
          return isOffline ? [`remove ${node} from the mesh`] : [];
        },
        ifNone: `${node} is online, and \`robonet node forget\` is for a node that is gone. "Retire ${node}" moves its apps and data away, and then removes it`,
      }),
    }),
  ],
  progress: {
    drain: async (_, { node, isOver }, { api }) => {
      const view = await api.call('drain-view', { node });
      if (view.stage === 'cut-short' && isOver !== true) return { failure: drainWords(view).slice(0, -1) };
      return view.stage === (isOver === true ? 'in-service' : 'done') ? 'done' : 'running';
    },
  },
};
