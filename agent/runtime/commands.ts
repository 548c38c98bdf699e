/** The verbs about this very node: its service, its release, its identity. */
import { identityVerb } from '#agent/features/identity/commands.ts';
import { noStartOption } from '#agent/cli/options.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';
import { parsePort } from '#core/terminal/address.ts';

const serviceVerbs: readonly VerbSpec[] = [
  {
    name: 'install',
    summary: 'install the agent as a service and start it',
    options: [dryRunOption, noStartOption],
    examples: [
      ['sudo robonet agent install', 'service installed, started now and at every boot'],
      ['sudo robonet agent install --dry-run', 'what would be written and run'],
    ],
    exits: [[EXIT.notPermitted, 'not root']],
    run: async (invocation, context) => (await import('#agent/features/onboarding/service-command.ts')).installAgent(invocation, context),
  },
  {
    name: 'uninstall',
    summary: 'stop the agent and remove its service',
    options: [dryRunOption, { flags: '--purge', text: 'also remove identity, state and configuration: everything the agent ever wrote' }],
    examples: [['sudo robonet agent uninstall --purge', 'leaves no trace; run `robonet leave` first']],
    exits: [[EXIT.notPermitted, 'not root']],
    run: async (invocation, context) => (await import('#agent/features/onboarding/service-command.ts')).uninstallAgent(invocation, context),
  },
  {
    name: 'start',
    summary: 'start the installed agent',
    options: [dryRunOption],
    examples: [['sudo robonet agent start', 'returns when the agent answers']],
    exits: [[EXIT.unavailable, 'it did not come up']],
    run: async (invocation, context) => (await import('#agent/features/onboarding/service-command.ts')).startAgent(invocation, context),
  },
  {
    name: 'stop',
    summary: 'stop the agent until it is started again',
    options: [dryRunOption],
    examples: [['sudo robonet agent stop', 'other nodes see this one as offline']],
    run: async (invocation, context) => (await import('#agent/features/onboarding/service-command.ts')).stopAgent(invocation, context),
  },
  {
    name: 'place',
    summary: 'put a release in place that the mesh has ordered; runs before the agent',
    hidden: true,
    run: async () => (await import('#agent/features/update/place-command.ts')).placePushed(),
  },
  {
    name: 'supervise',
    summary: 'keep the agent running where there is no systemd',
    hidden: true,
    endsOnSignal: true,
    run: async (invocation, context) => (await import('#agent/features/onboarding/service-command.ts')).superviseAgent(invocation, context),
  },
];

export const selfVerbs: readonly VerbSpec[] = [
  {
    name: 'agent',
    summary: 'run the node in the foreground, or manage it as a service',
    options: [
      { flags: '--config <file>', text: 'configuration (default: /etc/robonet/config.yaml)' },
      { flags: '--state-dir <folder>', text: 'identity, journals, events (default: /var/lib/robonet)' },
      { flags: '--run-dir <folder>', text: 'the socket (default: /run/robonet)' },
      { flags: '--port <port>', text: 'TCP port for other nodes', parse: parsePort },
      { flags: '--name <name>', text: "the node's name (default: the host name)" },
      { flags: '--facts <folder>', text: 'tests: a folder in front of /sys and /proc' },
      { flags: '--log-level <level>', text: 'how much is logged', choices: ['error', 'warning', 'notice', 'info', 'debug'] },
    ],
    examples: [
      ['robonet agent', 'until Ctrl-C'],
      ['robonet agent --state-dir ./a --run-dir ./a --port 7500', 'a second agent beside the first, for experiments'],
      ['sudo robonet agent install', 'as a service, now and at every boot'],
    ],
    exits: [
      [EXIT.badConfiguration, 'the configuration is wrong'],
      [EXIT.failed, 'another agent runs on this state'],
      [EXIT.unavailable, 'state or port cannot be used'],
    ],
    endsOnSignal: true,
    verbs: serviceVerbs,
    run: async (invocation, context) => (await import('#agent/runtime/agent-command.ts')).runAgent(invocation, context),
  },
  identityVerb,
  {
    name: 'update',
    summary: 'replace the agent, here or everywhere, by a signed release',
    description:
      'Without --file, by the newest that a neighbour has: one node gets the file, the others pass it on. The new agent is on trial until this node is again what it was: a member that others answer. If it does not get there within two minutes, or does not run, the previous one comes back by itself.',
    options: [
      { flags: '--file <file>', text: 'the executable of the release, also packed (.gz)' },
      { flags: '--signature <file>', text: 'its signature by minisign (default: the same name with .minisig)' },
      { flags: '--key <file>', text: 'public key of the signer; kept for the next time where there is none yet (default: /etc/robonet/release.pub)' },
      { flags: '--downgrade', text: 'with --file: also a release that is older than the one in use' },
      { flags: '--rollback', text: 'go back to the release before this one' },
      { flags: '--everywhere', text: 'have all other nodes take the release of this one, one after the other; the first that fails ends it' },
      dryRunOption,
    ],
    examples: [
      ['sudo robonet update --file robonet-linux-arm64', 'with robonet-linux-arm64.minisig beside it'],
      ['sudo robonet update --file robonet-linux-arm64 --key release.pub', 'the first time: whose releases are trusted here'],
      ['sudo robonet update', 'on each other node: fetched from its neighbours, also without the internet; goes on where it was interrupted'],
      ['robonet update --everywhere', 'takes a yes at another voter: `robonet approve …`'],
      ['sudo robonet update --rollback', 'the previous release again'],
    ],
    exits: [
      [EXIT.failed, 'the new release did not prove itself, and the previous one runs; --everywhere: on one node, and the rest did not begin'],
      [EXIT.badInput, 'not signed as it must be, or not for this machine'],
      [EXIT.tryAgain, 'the neighbours that have it went away; what was fetched stays'],
      [EXIT.notPermitted, 'not root; --everywhere: denied, or not approved in time'],
    ],
    run: async (invocation, context) => (await import('#agent/features/update/update-command.ts')).updateAgent(invocation, context),
  },
  {
    name: 'version',
    summary: 'which build this is',
    examples: [['robonet version --json', 'version, build, architecture']],
    run: async (invocation, context) => (await import('#agent/features/status/doctor-command.ts')).showVersion(invocation, context),
  },
  {
    name: 'completion',
    summary: 'print a script that teaches a shell to complete this program',
    arguments: [{ form: '<shell>', text: 'which shell', choices: ['bash', 'zsh', 'fish', 'powershell'] }],
    examples: [['source <(robonet completion bash)', 'complete in this shell, now']],
    run: () => EXIT.ok,
  },
];
