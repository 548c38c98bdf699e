/** The onboarding commands. Their handlers load only when they run. */
import { agentSilent, nodeArgument, noStartOption, refused } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';

const colonizeVerb: VerbSpec = {
  name: 'colonize',
  summary: 'which nodes take in new machines by themselves; let this one',
  examples: [['robonet colonize', 'who has the role, and what this node has seen and done in it']],
  run: async (invocation, context) => (await import('./colonize-command.ts')).showRole(invocation, context),
  verbs: [
    {
      name: 'on',
      summary: 'watch the LAN and take in new machines, now and after every restart',
      description:
        'The role is `provision --watch` as a service of this node, with the SSH keys of root; `provision` must be installed. The options are tried first, by a look that adopts nobody. Without --policy new machines are only told of.',
      arguments: [{ form: '[option...]', text: 'after --, as for `provision --watch`; files by their whole path', isForeign: true }],
      options: [dryRunOption],
      examples: [['sudo robonet colonize on -- --policy known-vendor --user pi --accept-new', 'every new Raspberry Pi that takes the key']],
      exits: [
        [EXIT.failed, 'no provision, no systemd, no mesh, or options that do not work'],
        [EXIT.notPermitted, 'not root'],
      ],
      run: async (invocation, context) => (await import('./colonize-command.ts')).switchOn(invocation, context),
    },
    {
      name: 'off',
      summary: 'take in no more machines',
      options: [dryRunOption],
      examples: [['sudo robonet colonize off', 'who was taken in stays']],
      exits: [[EXIT.notPermitted, 'not root']],
      run: async (invocation, context) => (await import('./colonize-command.ts')).switchOff(invocation, context),
    },
  ],
};

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Members',
    commands: [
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
            run: async (invocation, context) => (await import('./seed-command.ts')).checkSeed(invocation, context),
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
            run: async (invocation, context) => (await import('./seed-command.ts')).applySeed(invocation, context),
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
        run: async (invocation, context) => (await import('./blink-command.ts')).blinkNode(invocation, context),
      },
      colonizeVerb,
    ],
  },
  {
    parent: 'invite',
    commands: [
      {
        name: 'failed',
        summary: 'tell the members that a card was not made; `provision image` does so by itself',
        arguments: [{ form: '<reason>', text: 'which card, and what went wrong' }],
        options: [dryRunOption],
        examples: [['robonet invite failed "the card for attic broke"', 'the event CARD_FAILED, at every member that is up']],
        exits: [agentSilent],
        run: async (invocation, context) => (await import('./report-command.ts')).reportCard(invocation, context),
      },
    ],
  },
  {
    parent: 'agent',
    commands: [
      {
        name: 'install',
        summary: 'install the agent as a service and start it',
        options: [dryRunOption, noStartOption],
        examples: [
          ['sudo robonet agent install', 'service installed, started now and at every boot'],
          ['sudo robonet agent install --dry-run', 'what would be written and run'],
        ],
        exits: [[EXIT.notPermitted, 'not root']],
        run: async (invocation, context) => (await import('./service-command.ts')).installAgent(invocation, context),
      },
      {
        name: 'uninstall',
        summary: 'stop the agent and remove its service',
        options: [dryRunOption, { flags: '--purge', text: 'also remove identity, state and configuration: everything the agent ever wrote' }],
        examples: [['sudo robonet agent uninstall --purge', 'leaves no trace; run `robonet leave` first']],
        exits: [[EXIT.notPermitted, 'not root']],
        run: async (invocation, context) => (await import('./service-command.ts')).uninstallAgent(invocation, context),
      },
      {
        name: 'start',
        summary: 'start the installed agent',
        options: [dryRunOption],
        examples: [['sudo robonet agent start', 'returns when the agent answers']],
        exits: [[EXIT.unavailable, 'it did not come up']],
        run: async (invocation, context) => (await import('./service-command.ts')).startAgent(invocation, context),
      },
      {
        name: 'stop',
        summary: 'stop the agent until it is started again',
        options: [dryRunOption],
        examples: [['sudo robonet agent stop', 'other nodes see this one as offline']],
        run: async (invocation, context) => (await import('./service-command.ts')).stopAgent(invocation, context),
      },
      {
        name: 'supervise',
        summary: 'keep the agent running where there is no systemd',
        hidden: true,
        endsOnSignal: true,
        run: async (invocation, context) => (await import('./service-command.ts')).superviseAgent(invocation, context),
      },
    ],
  },
];
