/** The verbs with which machines come and go. */
import { agentSilent, nodeArgument, noStartOption, parseCount, peerOption, refused } from '#agent/cli/options.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';
import { parseDuration } from '#core/terminal/duration.ts';
import { ADMISSION_MODES, TIMINGS, TRUST_PROFILES } from '#mesh/admission/roles.ts';

export const memberVerbs: readonly VerbSpec[] = [
  {
    name: 'init',
    summary: 'found a mesh with this node as its first member',
    arguments: [{ form: '<name>', text: 'what the mesh is called' }],
    options: [
      {
        flags: '--admission <mode>',
        text: 'who may join: approve (a person confirms), token (invitation only), closed, open',
        choices: ADMISSION_MODES,
        default: 'approve',
      },
      { flags: '--trust-profile <profile>', text: 'how fast trust grows', choices: TRUST_PROFILES, default: 'home' },
      { flags: '--timing <profile>', text: 'a dead leader is replaced in 1-2 s (lan), or in 3-6 s (sdcard: the default outside a lab)', choices: TIMINGS },
      noStartOption,
      dryRunOption,
    ],
    examples: [
      ['robonet init home', 'a mesh of one; others join by invitation or approval'],
      ['robonet init rack --timing lan', 'all voters will have cables and fast disks'],
      ['robonet init lab --admission token --trust-profile lab', 'for experiments'],
    ],
    exits: [agentSilent, [EXIT.failed, 'this node already belongs to a mesh']],
    run: async (invocation, context) => (await import('#agent/features/members/join-command.ts')).initMesh(invocation, context),
  },
  {
    name: 'join',
    summary: 'become a member of a mesh',
    description:
      'With an invitation (--token-file) this node is admitted at once. Without one it asks a member and waits until a person has compared its fingerprint and approved it.',
    arguments: [{ form: '[mesh]', text: 'name, tag or id of the mesh; default: the only one in sight' }],
    options: [
      { flags: '--token-file <file>', text: 'file with an invitation, - for standard input' },
      { flags: '--request', text: 'ask for approval (the default without an invitation)' },
      { flags: '--expect <fingerprint>', text: 'accept only the member with this fingerprint, seen on its own screen' },
      peerOption,
      { flags: '--wait <duration>', text: 'wait until this node is a member; a bare number counts seconds', parse: parseDuration },
      noStartOption,
      dryRunOption,
    ],
    examples: [
      ['robonet join', 'asks the only mesh in sight; approve on a member'],
      ['ssh attic robonet invite | robonet join --token-file - --wait 30s', 'with an invitation, no questions'],
      ['robonet join home --peer 192.168.1.7 --expect ABCD-EFGH-IJKL-MNOP', 'through one typed address, to one known member'],
    ],
    exits: [agentSilent, refused, [EXIT.tryAgain, 'not a member within --wait'], [EXIT.badInput, 'the invitation cannot be read']],
    run: async (invocation, context) => (await import('#agent/features/members/join-command.ts')).joinMesh(invocation, context),
  },
  {
    name: 'leave',
    summary: 'leave the mesh in order',
    options: [
      { flags: '--voters-lost', text: 'most voters are gone for good, and nothing can be decided any more: leave without them, to begin a new mesh' },
      dryRunOption,
    ],
    examples: [
      ['robonet leave', 'the others see an orderly departure'],
      ['robonet leave --voters-lost', 'give up a mesh that lost its quorum; `robonet voters repair` keeps it'],
    ],
    exits: [agentSilent, refused],
    run: async (invocation, context) => (await import('#agent/features/members/join-command.ts')).leaveMesh(invocation, context),
  },
  {
    name: 'invite',
    summary: 'make an invitation for a new machine',
    options: [
      { flags: '--role <role>', text: 'what the newcomer may become', choices: ['member', 'voter', 'observer'], default: 'member' },
      { flags: '--uses <count>', text: 'how many machines may use it', parse: parseCount, default: 1 },
      { flags: '--expires <duration>', text: 'how long it is valid', parse: parseDuration, default: 3_600_000, defaultText: '1h' },
      { flags: '--label <text>', text: 'a note for the list, for example the machine it is for' },
      dryRunOption,
    ],
    examples: [
      ['robonet invite > token', 'the invitation alone is on standard output'],
      ['robonet invite --uses 5 --expires 2d --label classroom', 'one invitation for five machines'],
      ['robonet invite revoke 3fa9c2', 'nobody can use it any more'],
    ],
    exits: [agentSilent, refused],
    verbs: [
      {
        name: 'list',
        summary: 'invitations that can still be used, without their secrets',
        examples: [['robonet invite list', 'id, role, uses left, expiry']],
        exits: [agentSilent],
        run: async (invocation, context) => (await import('#agent/features/members/admit-command.ts')).listInvitations(invocation, context),
      },
      {
        name: 'revoke',
        summary: 'make an invitation worthless',
        arguments: [{ form: '<id>', text: 'as shown by `robonet invite list`; its beginning is enough' }],
        options: [dryRunOption],
        examples: [['robonet invite revoke 3fa9c2', 'nobody can use it any more']],
        exits: [agentSilent, refused, [EXIT.badInput, 'no such invitation']],
        run: async (invocation, context) => (await import('#agent/features/members/admit-command.ts')).revokeInvitation(invocation, context),
      },
      {
        name: 'failed',
        summary: 'tell the members that a card was not made; `provision image` does so by itself',
        arguments: [{ form: '<reason>', text: 'which card, and what went wrong' }],
        options: [dryRunOption],
        examples: [['robonet invite failed "the card for attic broke"', 'the event CARD_FAILED, at every member that is up']],
        exits: [agentSilent],
        run: async (invocation, context) => (await import('#agent/features/onboarding/report-command.ts')).reportCard(invocation, context),
      },
    ],
    run: async (invocation, context) => (await import('#agent/features/members/admit-command.ts')).invite(invocation, context),
  },
  {
    name: 'seed',
    summary: 'the file on a card (robonet.yaml) that says what a board is to be',
    verbs: [
      {
        name: 'check',
        summary: 'say what is wrong with a seed, or what a board would do with it',
        arguments: [{ form: '[file]', text: 'the seed (default: the one on this board)' }],
        examples: [['robonet seed check /media/me/ROBONET/robonet.yaml', 'before the card goes into the board']],
        exits: [[EXIT.badInput, 'something is wrong with it, with its line']],
        run: async (invocation, context) => (await import('#agent/features/onboarding/seed-command.ts')).checkSeed(invocation, context),
      },
      {
        name: 'apply',
        summary: 'follow the seed of this board; the image does so at every start',
        options: [
          { flags: '--seed <file>', text: 'another file than the one on the card' },
          { flags: '--only-mesh', text: 'leave name, network, SSH and time zone of this machine as they are' },
          { flags: '--state-dir <folder>', text: "the agent's state (default: /var/lib/robonet)" },
          { flags: '--run-dir <folder>', text: 'where the agent looks for the outcome (default: /run/robonet)' },
          dryRunOption,
        ],
        examples: [['sudo robonet seed apply --dry-run', 'what an edited seed would change']],
        run: async (invocation, context) => (await import('#agent/features/onboarding/seed-command.ts')).applySeed(invocation, context),
      },
    ],
  },
  {
    name: 'blink',
    summary: 'let a node flash its light, to find it among others',
    arguments: [nodeArgument],
    options: [dryRunOption],
    examples: [['robonet blink attic-pi', 'half a minute; a board with a screen says so there, too']],
    exits: [agentSilent, refused, [EXIT.badInput, 'no such node']],
    run: async (invocation, context) => (await import('#agent/features/onboarding/blink-command.ts')).blinkNode(invocation, context),
  },
];
