import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type OptionSpec, type VerbSpec } from '#core/node/command-line/verb.ts';

const changeOptions: readonly OptionSpec[] = [
  { flags: '--on <node>', text: 'change this node (repeatable)', repeatable: true, complete: nodeNames },
  { flags: '--all', text: 'change every node to which this applies, one at a time', conflicts: ['on'] },
  { flags: '--yes', text: 'do not ask for confirmation' },
  dryRunOption,
];
const exits: NonNullable<VerbSpec['exits']> = [
  [EXIT.partlyFailed, 'with --all, a node did not answer; the others are changed'],
  [EXIT.failed, 'a node reverted the change'],
  [EXIT.badInput, 'the settings were refused'],
  agentSilent,
];
const wifiName = { form: '<name>', text: 'the name of the network (SSID)' };

const network: VerbSpec = {
  name: 'network',
  summary: "show or change the nodes' addresses and Wi-Fi networks",
  description: 'A node tests each change, and reverts it if it is cut off or loses power meanwhile.',
  examples: [['robonet node network', 'the settings of all nodes']],
  exits: [agentSilent],
  run: async (invocation, context) => (await import('./network-command.ts')).show(invocation, context),
  verbs: [
    {
      name: 'address',
      summary: 'give a node a fixed address, or return it to DHCP',
      arguments: [{ form: '<address>', text: 'an IPv4 address with an optional /PREFIX, `current` or `dhcp`' }],
      options: [
        { flags: '--gateway <address>', text: 'the router (default: the present one)' },
        {
          flags: '--name-server <address>',
          text: 'a DNS server (repeatable; default: the present ones)',
          repeatable: true,
        },
        { flags: '--interface <name>', text: 'the interface (default: that of the default route)' },
        ...changeOptions,
      ],
      examples: [
        ['robonet node network address 192.168.1.20 --on attic-pi', 'keep the gateway and the name servers'],
        ['robonet node network address current --all', "make each node's present address fixed"],
        ['robonet node network address dhcp --all', 'before you replace the router'],
      ],
      exits,
      run: async (invocation, context) => (await import('./network-command.ts')).setAddress(invocation, context),
    },
    {
      name: 'add-wifi',
      summary: 'add a Wi-Fi network, or change its password',
      description:
        'The password comes from a prompt, standard input or --file, and is encrypted for those nodes. A node prefers the network that was added last.',
      arguments: [wifiName],
      options: [
        { flags: '--file <path>', text: 'read the password from this file' },
        {
          flags: '--security <kind>',
          text: 'give wpa3 for a network that offers only WPA3',
          choices: ['auto', 'wpa3', 'open'],
        },
        { flags: '--country <code>', text: 'the Wi-Fi country code, such as DE; needed if the node has none yet' },
        { flags: '--fallback', text: 'save the network without testing it, for use when the current ones fail' },
        ...changeOptions,
      ],
      examples: [
        ['robonet node network add-wifi Garden --on shed-pi', 'connect to it, and keep the others'],
        ['robonet node network add-wifi Home --fallback --all', "before you change the router's password"],
      ],
      exits,
      run: async (invocation, context) => (await import('./network-command.ts')).addWifi(invocation, context),
    },
    {
      name: 'remove-wifi',
      summary: 'remove a Wi-Fi network and its password',
      arguments: [wifiName],
      options: changeOptions,
      examples: [['robonet node network remove-wifi Garden --all', 'from each node that has it']],
      exits,
      run: async (invocation, context) => (await import('./network-command.ts')).removeWifi(invocation, context),
    },
  ],
};

export const commands: readonly CommandGroup[] = [{ parent: 'node', commands: [network] }];
