/** Sentences about trust and invitations. */
import { counted, listOf, momentWords } from '#agent/platform/contract/answers.ts';
import { commandFrame, frame, type Vocabulary } from '#agent/platform/contract/vocabulary.ts';

const MACHINE = 'node, machine, pi, raspberry pi, board, computer, member, device, raspberry, server';

export const vocabulary: Vocabulary = {
  topic: 'members',
  frames: [
    frame({
      method: 'trust',
      commands: ['trust'],
      examples: ['trust of {node}', 'is [the] {node} trusted'],
      nouns: ['trust, trustworthy, untrusted'],
      coversNegation: true,
      also: 'score, level, rating, why, low, high, explain, fully, much, drop, lose, lost, reliable, high enough, can be, we, still, status',
      slots: { node: { type: 'node', isRequired: true } },
      input: ({ node }) => ({ node }),
      answer: ({ peer: { name, trust } }) => ({
        text:
          trust === null
            ? `The trust of ${name} is unknown.`
            : `${name} has the trust level ${String(trust.level)}; \`robonet trust ${name}\` explains why.`,
      }),
    }),
    frame({
      method: 'status',
      commands: ['trust'],
      examples: ['(list|show) the trust levels'],
      nouns: ['trust, untrusted'],
      coversNegation: 'nodes',
      also: 'score, level, rating, low, peer, member, fully',
      slots: { first: { type: { choices: { lowest: 'lowest, least', highest: 'highest, most' } } } },
      answer: ({ nodes }, { first: [first = 'lowest'] = [] }) => {
        const peers = nodes
          .filter(({ self }) => !self)
          .toSorted((a, b) => (a.trust?.level ?? -1) - (b.trust?.level ?? -1));
        const levels = (first === 'lowest' ? peers : peers.toReversed()).map(
          ({ name, trust }) => `${name} ${String(trust?.level ?? 'unknown')}`,
        );
        return {
          text: levels.length === 0 ? 'This node has no peers.' : `Trust levels, ${first} first: ${listOf(levels)}.`,
        };
      },
    }),
    frame({
      method: 'invitations',
      commands: ['invite list'],
      examples: ['list the invitations'],
      nouns: ['invitation, invites, join token, invite code, invite token'],
      also: 'open, pending, active, valid, outstanding, unused, expired, left, issued',
      answer: (all) => ({
        text: `${counted(all.filter(({ standing }) => standing === 'open').length, 'open invitation')}, of ${String(all.length)} in all.`,
        rows: all.map(({ tokenId, standing, uses, expiresAt }) => ({
          invitation: tokenId,
          state: standing,
          uses,
          expires: momentWords(expiresAt),
        })),
      }),
    }),
    commandFrame({
      method: 'invite',
      commands: ['invite'],
      examples: ['create an invitation'],
      verbs: 'create, make, generate, issue, mint, give, get, print',
      nouns: ['invitation, invite, join token, invite code, invite token'],
      also: `new, me, ${MACHINE}, fresh, another, link, code, token, so it can join, join`,
      command: () => ['invite'],
    }),
    commandFrame({
      method: 'invite',
      commands: ['invite'],
      examples: ['invite a new node'],
      verbs: 'invite, add, enroll, enrol, onboard, join, connect, register, set up, bring in, hook up',
      nouns: [MACHINE],
      also: 'new, another, one more, mesh, cluster, fifth, extra, additional, second, into',
      command: () => ['invite'],
    }),
    commandFrame({
      method: 'services.confirm-node',
      commands: ['node confirm'],
      examples: ['confirm the node {node}'],
      verbs: 'confirm',
      also: `${MACHINE}, new, as mine, is mine`,
      slots: { node: { type: 'node', isRequired: true, isSingle: true } },
      warning: ({ node }) => Promise.resolve(`${node} gets the data and passwords of the apps`),
      command: ({ node }) => ['node', 'confirm', node],
    }),
  ],
};
