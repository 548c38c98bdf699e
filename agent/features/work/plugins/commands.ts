/** The plugin commands. Their handlers load only when they run. */
import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent, notApproved, highRiskOptions, parseCount } from '#agent/cli/options.ts';
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import type { CommandGroup, LoadFeatures } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import {
  type ArgumentSpec,
  dryRunOption,
  type OptionSpec,
  under,
  type VerbSpec,
} from '#core/node/command-line/verb.ts';
import { parseDuration } from '#core/terminal/duration.ts';

const nameArgument: ArgumentSpec = { form: '<name>', text: 'the name of the plugin' };
const folderArgument: ArgumentSpec = { form: '<folder>', text: 'the folder that holds plugin.yaml' };
const onOption = (text: string): OptionSpec => ({
  flags: '--on <node>',
  text: `${text} (repeatable)`,
  repeatable: true,
  complete: nodeNames,
});
const signOption: OptionSpec = { flags: '--sign', text: 'sign this upload with your operator key' };
const unknown = [EXIT.badInput, 'no such plugin'] as const;
const installExits: NonNullable<VerbSpec['exits']> = [
  [EXIT.failed, 'it did not start, and the change was undone'],
  [EXIT.badInput, 'the manifest or the files are invalid'],
  [EXIT.unavailable, 'a node has no sandbox, or the agent is not running'],
  [EXIT.tryAgain, 'installed, but some nodes are offline; they start it when they return'],
  [EXIT.notPermitted, 'the signature was refused, or the permissions were not approved'],
];

const authoring: readonly VerbSpec[] = [
  {
    name: 'new',
    summary: 'create a working plugin in a new folder',
    arguments: [nameArgument],
    options: [
      {
        flags: '--template <name>',
        text: 'what to start from',
        choices: ['hello', 'shell', 'ds18b20', 'http-check', 'log-summary'],
        default: 'hello',
      },
      dryRunOption,
    ],
    examples: [
      ['robonet plugin new greet', 'a TypeScript plugin with one skill'],
      ['robonet plugin new water --template ds18b20', 'reads 1-Wire temperature sensors'],
    ],
    run: async (invocation, context) => (await import('./cli/author-command.ts')).newPlugin(invocation, context),
  },
  {
    name: 'dev',
    summary: 'install a plugin after every edit, and show its log',
    description:
      'Tiers 1 and 2 are signed with your operator key. Ctrl-C removes the plugin, unless it was installed before.',
    arguments: [folderArgument],
    options: [
      onOption('the node to run it on; default: the node you are connected to'),
      { flags: '--yes', text: 'do not ask before granting permissions' },
    ],
    examples: [['robonet plugin dev ./greet --on attic-pi', 'then call it from another terminal']],
    endsOnSignal: true,
    run: async (invocation, context) => (await import('./cli/dev-command.ts')).develop(invocation, context),
  },
  {
    name: 'sign',
    summary: 'sign a plugin with your operator key',
    description: 'Writes plugin.sig. Another mesh accepts the plugin after `robonet plugin trust` with your key.',
    arguments: [folderArgument],
    options: [
      {
        flags: '--expires <duration>',
        text: 'it cannot be installed after this time (default: never)',
        parse: parseDuration,
      },
      dryRunOption,
    ],
    examples: [['robonet plugin sign ./water --expires 90d', 'valid for three months']],
    run: async (invocation, context) => (await import('./cli/author-command.ts')).signPlugin(invocation, context),
  },
];

const managing = (features: LoadFeatures): readonly VerbSpec[] => [
  {
    name: 'install',
    summary: 'install a plugin on nodes, and wait until it runs',
    description: 'A plugin has one version in the mesh. Permissions and tier 1 need approval.',
    arguments: [{ form: '<plugin>', text: 'its folder, or the name of a plugin that another node has' }],
    options: [
      onOption('this node'),
      { flags: '--all', text: 'all nodes', conflicts: ['on'] },
      signOption,
      ...highRiskOptions,
    ],
    examples: [
      ['robonet plugin install ./greet --on attic-pi', 'from a folder'],
      ['robonet plugin install greet --on shed-pi', 'from a node that has it'],
    ],
    exits: installExits,
    run: async (invocation, context) => (await import('./cli/install-command.ts')).installPlugin(invocation, context),
  },
  {
    name: 'upgrade',
    summary: 'replace a plugin with a new version on all of its nodes',
    description:
      'Running calls finish on the old version. It also keeps running until new permissions are approved, and if the new version does not start.',
    arguments: [folderArgument],
    options: [signOption, ...highRiskOptions],
    examples: [['robonet plugin upgrade ./water --dry-run', 'show how the permissions change']],
    exits: installExits,
    run: async (invocation, context) => (await import('./cli/install-command.ts')).installPlugin(invocation, context),
  },
  {
    name: 'rollback',
    summary: 'return a plugin to its previous version',
    arguments: [nameArgument],
    options: [dryRunOption],
    examples: [['robonet plugin rollback water', 'on all of its nodes']],
    exits: [unknown, agentSilent],
    run: async (invocation, context) =>
      (await import('./cli/install-command.ts')).changePlugin('rollback', invocation, context),
  },
  {
    name: 'resume',
    summary: 'start a disabled or suspended plugin again',
    description: 'A node whose copy was changed on disk fetches a new one.',
    arguments: [nameArgument],
    options: [dryRunOption],
    examples: [['robonet plugin resume water', 'after three crashes']],
    exits: [unknown, agentSilent],
    run: async (invocation, context) =>
      (await import('./cli/install-command.ts')).changePlugin('resume', invocation, context),
  },
  {
    name: 'remove',
    summary: 'remove a plugin and its saved data',
    arguments: [nameArgument],
    options: [onOption('only from this node'), dryRunOption],
    examples: [['robonet plugin remove greet', 'from all nodes']],
    exits: [unknown, agentSilent],
    run: changeCommand(
      async () => (await import('./public/changes.ts')).removePlugin,
      (invocation) => ({ name: invocation.argument(0) ?? '', on: invocation.texts('on') }),
      { document: 'plugin-remove' },
    ),
  },
  {
    name: 'list',
    summary: 'list the installed plugins',
    options: [{ flags: '--built-in', text: "also list tier 0, the agent's own features" }],
    examples: [['robonet plugin list', 'with their state on each node']],
    exits: [agentSilent],
    run: async (invocation, context) =>
      (await import('./cli/show-command.ts')).listPlugins(await features(), invocation, context),
  },
  {
    name: 'show',
    summary: "show a plugin's tier, signer, permissions, behaviour and rating",
    arguments: [nameArgument],
    examples: [['robonet plugin show water', 'also lists what it tried without permission']],
    exits: [unknown, agentSilent],
    run: async (invocation, context) => (await import('./cli/show-command.ts')).showPlugin(invocation, context),
  },
  {
    name: 'logs',
    summary: "show a plugin's log from all of its nodes",
    arguments: [nameArgument],
    options: [
      onOption('only from this node'),
      { flags: '-n, --lines <number>', text: 'the last lines from each node', parse: parseCount, default: 50 },
      { flags: '-f, --follow', text: 'keep printing new lines' },
    ],
    examples: [['robonet plugin logs water -f', 'until Ctrl-C']],
    exits: [unknown, agentSilent],
    run: async (invocation, context) => (await import('./cli/show-command.ts')).showLogs(invocation, context),
  },
  {
    name: 'script',
    summary: 'run a script without packaging it as a plugin (tier 4, the most restricted)',
    description:
      'It runs for at most 30 s, with no network and nothing writable, on nodes with the setting plugins.scripts. More than one node needs approval. `robonet tasks` keeps its text and output.',
    arguments: [{ form: '[file]', text: 'the script; default: standard input' }],
    options: [
      onOption('this node'),
      { flags: '--all', text: 'all nodes that have opted in', conflicts: ['on'] },
      ...highRiskOptions,
    ],
    examples: [
      [
        "echo 'uname -m' | robonet plugin script --on attic-pi",
        'after `robonet config set plugins.scripts true --node attic-pi`',
      ],
    ],
    exits: [[EXIT.partlyFailed, 'it failed on some nodes'], [EXIT.unavailable, 'a node has not opted in'], notApproved],
    run: async (invocation, context) => (await import('./cli/script-command.ts')).runScript(invocation, context),
  },
];

const authors: readonly VerbSpec[] = [
  {
    name: 'authors',
    summary: 'list the keys that may sign plugins',
    examples: [['robonet plugin authors', "the mesh's operators, and trusted and revoked keys"]],
    exits: [agentSilent],
    run: async (invocation, context) => (await import('./cli/trust-command.ts')).listAuthors(invocation, context),
  },
  {
    name: 'trust',
    summary: "accept an author's plugins at tiers 1 and 2",
    arguments: [
      { form: '<author>', text: 'your name for the author' },
      { form: '<key>', text: 'the public key, as `plugin sign` prints it' },
    ],
    options: highRiskOptions,
    examples: [['robonet plugin trust acme rnop1.KEY', 'permissions still need approval']],
    exits: [notApproved],
    run: async (invocation, context) => (await import('./cli/trust-command.ts')).trust(invocation, context),
  },
  {
    name: 'revoke',
    summary: "refuse an author's plugins, and stop those that run",
    arguments: [{ form: '<author>', text: 'a name or key from `plugin authors`' }],
    options: highRiskOptions,
    examples: [['robonet plugin revoke acme', 'after the key was stolen']],
    exits: [notApproved],
    run: async (invocation, context) => (await import('./cli/trust-command.ts')).revoke(invocation, context),
  },
];

const host: VerbSpec = {
  name: 'host',
  summary: 'run a JavaScript plugin inside its sandbox',
  arguments: [{ form: '<words...>', text: 'the engine, a memory limit or 0, and the readable paths' }],
  hidden: true,
  run: async (invocation) => (await import('./host/serve.ts')).serve(invocation.arguments),
};

export const commands = (features: LoadFeatures): readonly CommandGroup[] => [
  {
    topic: 'Run work',
    commands: [
      {
        name: 'plugin',
        summary: 'add skills, queries and metrics with sandboxed plugins',
        examples: [
          ['robonet plugin new greet', 'write a plugin'],
          ['robonet plugin install ./greet --on attic-pi', 'install it'],
          ['robonet run --skill greet', 'call it'],
        ],
        verbs: [
          ...under('Write', authoring),
          ...under('Manage', managing(features)),
          ...under('Authors', authors),
          host,
        ],
      },
    ],
  },
];
