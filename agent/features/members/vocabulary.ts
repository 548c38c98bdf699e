/** Sentences about trust and invitations. */
import { counted, listOf, momentWords } from '#agent/platform/answers.ts';
import { commandFrame, frame, type Vocabulary } from '#agent/platform/vocabulary.ts';

const MACHINE = 'node, machine, pi, raspberry pi, board, computer, member, device, raspberry, server';

export const vocabulary: Vocabulary = {
  topic: 'members',
  frames: [
    frame({
      method: 'trust',
      commands: ['trust'],
      examples: ['trust of {node}', 'is [the] {node} trusted'],
      nouns: ['trust, trustworthy, untrusted'],
      also: 'score, level, rating, why, not, low, high, explain, fully, much, drop, lose, lost, reliable, high enough, can be, we, still, status',
      slots: { node: { type: 'node', isRequired: true } },
      input: ({ node }) => ({ node }),
      answer: ({ peer: { name, trust } }) => ({
        text:
          trust === null ? `The trust of ${name} is unknown.` : `${name} has the trust level ${String(trust.level)}; \`robonet trust ${name}\` explains why.`,
      }),
    }),
    frame({
      method: 'status',
      commands: ['trust'],
      examples: ['(list|show) the trust levels'],
      nouns: ['trust, untrusted'],
      also: 'score, level, rating, not, low, lowest, least, most, peer, member, fully',
      input: () => ({}),
      answer: ({ nodes }) => ({
        text: `${listOf(nodes.map(({ name, self, trust }) => `${name}: ${self ? 'this node' : String(trust?.level ?? 'unknown')}`))}.`,
      }),
    }),
    frame({
      method: 'invitations',
      commands: ['invite list'],
      examples: ['list the invitations'],
      nouns: ['invitation, invites, join token, invite code, invite token'],
      also: 'open, pending, active, valid, outstanding, unused, expired, left, issued',
      input: () => ({}),
      answer: (all) => ({
        text: `${counted(all.length, 'invitation')}.`,
        rows: all.map(({ tokenId, uses, expiresAt }) => ({ invitation: tokenId, uses, expires: momentWords(expiresAt) })),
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
      method: 'forget',
      commands: ['node forget'],
      examples: ['remove {node} from the mesh'],
      verbs: 'remove, forget, kick, evict, drop, take, delete, retire, decommission, throw, boot',
      nouns: ['from mesh, from cluster, out of mesh, out of cluster'],
      also: 'node, permanently, for good, old, dead, broken, completely, entirely',
      slots: { node: { type: 'node', isRequired: true } },
      command: ({ node }) => ['node', 'forget', node],
    }),
  ],
};
