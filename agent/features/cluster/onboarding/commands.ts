/** The onboarding commands. Their handlers load only when they run. */
import {
  agentSilent,
  ignoredYesOption,
  onlyCopyOptions,
  nodeArgument,
  noStartOption,
  refused,
} from '#agent/cli/options.ts';
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';

const colonizeVerb: VerbSpec = {
  name: 'colonize',
  summary: 'add new machines on the LAN automatically, or show which node does so',
  examples: [['robonet colonize', 'the node with the role, the key line for new cards, and recent activity']],
  run: async (invocation, context) => (await import('./colonize-command.ts')).showRole(invocation, context),
  verbs: [
    {
      name: 'on',
      summary: 'watch the LAN and provision new machines, now and after every reboot',
      description:
        "A node runs `provision --watch` with an SSH key of its own, and a voter takes over if it fails. An admin is shown a key line to put on new cards. A machine that has this line proves that it is yours, and becomes a confirmed node. This needs approval. Without --on, a node that has `provision` installed runs it as a local service instead, with root's SSH keys. The options are first checked with a scan that changes nothing. The role's default policy is `prepared`; with --netboot, and for a local service, machines with SSH are only reported. With --ask-sudo-password or --sudo-password-file, the mesh keeps that password as a secret, and sends it only to machines that have proved to be yours.",
      arguments: [
        { form: '[option...]', text: 'options for `provision --watch`, after --; use absolute paths', isForeign: true },
      ],
      options: [
        {
          flags: '--on <node>',
          text: 'the node that provisions new machines (default: the one that answers this command)',
        },
        {
          flags: '--new-key',
          text: 'replace the key line, as after losing a card; cards with the earlier line no longer join',
        },
        { flags: '--netboot', text: 'also offer to install PCs that start from the network; downloads the PC image' },
        {
          flags: '--install-empty',
          text: "like --netboot, but a PC whose disks are all empty is installed without asking, and gets your apps' passwords",
        },
        {
          flags: '--release <address>',
          text: 'like --netboot, with the system image from this release folder (default: the one that updates come from)',
        },
        ignoredYesOption,
        dryRunOption,
      ],
      examples: [
        [
          'robonet colonize on --on attic -- --user pi --ask-sudo-password',
          'add every machine that has the printed key line',
        ],
        ['robonet colonize on --netboot', 'list PCs that start from the network in `robonet requests`'],
      ],
      exits: [
        [EXIT.failed, 'a mesh is missing, or the options are invalid'],
        [EXIT.notPermitted, 'not root'],
      ],
      run: async (invocation, context) => (await import('./colonize-command.ts')).switchOn(invocation, context),
    },
    {
      name: 'confirm',
      summary: 'add a listed machine that could not prove that it is yours',
      arguments: [{ form: '<host-key>', text: 'the fingerprint of its SSH host key, from `robonet status`' }],
      options: [dryRunOption],
      examples: [
        [
          'robonet colonize confirm SHA256:uNiVztksCsDhcc0u9e8BujQXVUpKZIDTMczCvj3tD2s',
          "it gets the sudo password, and your apps' data and passwords",
        ],
      ],
      exits: [agentSilent, [EXIT.badInput, 'no such machine']],
      run: changeCommand(
        async () => (await import('./public/confirm-change.ts')).confirmMachine,
        (invocation) => ({ hostKey: invocation.argument(0) ?? '' }),
        { document: 'service' },
      ),
    },
    {
      name: 'install',
      summary: 'install roboNet on a PC that has started from the network, and make it a node',
      arguments: [{ form: '<mac>', text: 'its MAC address, from `robonet requests`' }],
      options: [
        { flags: '--erase <disk>', text: 'the disk to erase and install on; required unless all its disks are empty' },
        { flags: '--cancel', text: 'withdraw your permission to install on this PC', conflicts: ['erase'] },
        dryRunOption,
      ],
      examples: [['robonet colonize install 3c:d9:2b:12:34:56 --erase nvme0n1', 'replace Windows']],
      exits: [agentSilent, [EXIT.badInput, 'no such PC']],
      run: changeCommand(
        async () => (await import('./public/install-change.ts')).installPc,
        (invocation) => ({
          mac: (invocation.argument(0) ?? '').trim().toLowerCase().replaceAll('-', ':'),
          erase: invocation.text('erase'),
          cancel: invocation.flag('cancel'),
        }),
        { document: 'service' },
      ),
    },
    {
      name: 'off',
      summary: 'stop provisioning new machines',
      options: [dryRunOption],
      examples: [['sudo robonet colonize off', 'existing members stay']],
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
        name: 'requests',
        summary: 'list machines and commands that are waiting for approval',
        examples: [
          ['robonet requests', "compare each fingerprint with the machine's own screen"],
          ['robonet requests --json | jq ".approvals[].what"', 'list the pending commands'],
        ],
        exits: [agentSilent],
        run: async (invocation, context) => (await import('./requests-command.ts')).listRequests(invocation, context),
      },
      {
        name: 'seed',
        summary: "check a seed file (robonet.yaml), which holds a new machine's first settings",
        verbs: [
          {
            name: 'check',
            summary: 'validate a seed file, and show what a new machine would do with it',
            arguments: [{ form: '[file]', text: 'the seed file (default: the one on this machine)' }],
            examples: [['robonet seed check /media/me/ROBONET/robonet.yaml', 'before the card goes into the board']],
            exits: [[EXIT.badInput, 'the seed is invalid; the error gives the line']],
            run: async (invocation, context) => (await import('./seed-command.ts')).checkSeed(invocation, context),
          },
          {
            name: 'apply',
            hidden: true,
            summary: "apply this board's seed; the image does this at every boot",
            options: [
              { flags: '--seed <file>', text: 'use this file instead of the one on the card' },
              { flags: '--only-mesh', text: "do not change this machine's name, network, SSH or time zone" },
              { flags: '--state-dir <folder>', text: "the agent's state (default: /var/lib/robonet)" },
              { flags: '--run-dir <folder>', text: 'where to write the result for the agent (default: /run/robonet)' },
              dryRunOption,
            ],
            examples: [['sudo robonet seed apply --dry-run', 'what an edited seed would change']],
            run: async (invocation, context) => (await import('./seed-command.ts')).applySeed(invocation, context),
          },
        ],
      },
      {
        name: 'blink',
        summary: "flash a node's LED to locate it",
        arguments: [nodeArgument],
        options: [dryRunOption],
        examples: [['robonet blink attic-pi', 'for 30 seconds; a connected screen also shows a message']],
        exits: [agentSilent, refused, [EXIT.badInput, 'no such node']],
        run: changeCommand(
          async () => (await import('./changes.ts')).blinkNode,
          (invocation) => ({ node: invocation.argument(0) ?? '' }),
          { document: 'blink' },
        ),
      },
      colonizeVerb,
    ],
  },
  {
    parent: 'invite',
    commands: [
      {
        name: 'failed',
        hidden: true,
        summary: 'report a failed card write to the members; `provision image` does this automatically',
        arguments: [{ form: '<reason>', text: 'which card, and what went wrong' }],
        options: [dryRunOption],
        examples: [['robonet invite failed "the card for attic broke"', 'records CARD_FAILED on every online member']],
        exits: [agentSilent],
        run: changeCommand(
          async () => (await import('./changes.ts')).reportCard,
          async (invocation) => {
            const { REPORT_CHARACTERS_MAX } = await import('./public/limits.ts');
            return { text: (invocation.argument(0) ?? '').slice(0, REPORT_CHARACTERS_MAX) };
          },
          { document: 'reported' },
        ),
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
        options: [
          dryRunOption,
          {
            flags: '--purge',
            text: 'also delete its identity, configuration and state, with the volumes and stored files in it',
          },
          ...onlyCopyOptions,
        ],
        examples: [
          ['sudo robonet agent uninstall --purge', 'after `robonet leave`; asks before it deletes an only copy'],
        ],
        exits: [
          [EXIT.failed, 'the purge could delete an only copy'],
          [EXIT.notPermitted, 'not root'],
        ],
        run: async (invocation, context) => (await import('./service-command.ts')).uninstallAgent(invocation, context),
      },
      {
        name: 'start',
        summary: 'start the installed agent',
        options: [dryRunOption],
        examples: [['sudo robonet agent start', 'returns when the agent responds']],
        exits: [[EXIT.unavailable, 'the agent did not start']],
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
        summary: 'keep the agent running on a machine without systemd',
        hidden: true,
        endsOnSignal: true,
        run: async (invocation, context) => (await import('./service-command.ts')).superviseAgent(invocation, context),
      },
    ],
  },
];
