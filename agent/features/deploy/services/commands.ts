/** The service commands. Their handlers load only when they run. */
import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent, noSuitableNode, notApproved, parseCount } from '#agent/cli/options.ts';
import { grantOptions } from '#agent/cli/workload-options.ts';
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import { publishOptions } from '#agent/features/deploy/ingress/public/publish-options.ts';
import { SERVICE_FIELDS, VALUE_KINDS } from './public/fields.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { type ArgumentSpec, dryRunOption, type OptionSpec, type VerbSpec } from '#core/node/command-line/verb.ts';
import { parsed, type Parsed, problem } from '#core/terminal/parsed.ts';

const fieldOptions: readonly OptionSpec[] = SERVICE_FIELDS.map(({ name, kind, help }) => {
  const { parse } = VALUE_KINDS[kind];
  return { flags: `--${name} <${kind}>`, text: help, ...(parse && { parse }) };
});

const parsePort = (text: string): Parsed<string> =>
  /^\d{1,9}(?::\d{1,9})?$/.test(text) ? parsed(text) : problem(`'${text}' is not a whole number`);

const nameArgument: ArgumentSpec = { form: '<name>', text: 'the name of the service' };
const commandArgument: ArgumentSpec = {
  form: '[command...]',
  text: 'after --, a program that stays in the foreground; no shell reads it',
  isForeign: true,
};
const specOptions: readonly OptionSpec[] = [
  { flags: '--image <image>', text: "run this container image; a command replaces the image's own" },
  { flags: '--needs <list>', text: 'what a node must have, as with `robonet run` (repeatable)', repeatable: true },
  { flags: '--on <node>', text: 'use only this node (repeatable)', repeatable: true, complete: nodeNames },
  {
    flags: '--port <number>',
    text: 'check that it accepts connections on this port; an image publishes it, or HOST:CONTAINER',
    parse: parsePort,
  },
  ...fieldOptions,
  {
    flags: '--env-file <file>',
    text: 'read variables from a file of NAME=value lines on this computer (repeatable)',
    repeatable: true,
  },
  {
    flags: '--env-on <where:name=value>',
    text: 'with --mode global, a variable for one node or label, such as room=attic:RATE=5 (repeatable)',
    repeatable: true,
  },
  { flags: '--env <name=value>', text: 'set an environment variable (repeatable)', repeatable: true },
  {
    flags: '--volume <name>',
    text: "a data folder in the service's home that moves with it to other nodes; NAME:/path in a container; add ,copies=1 to keep no copies, or ,window=2s to copy often even on an SD card (repeatable)",
    repeatable: true,
  },
  ...publishOptions,
  { flags: '--detach', text: 'do not wait until the replicas are healthy' },
  dryRunOption,
  ...grantOptions,
];
const deployExits: NonNullable<VerbSpec['exits']> = [
  [EXIT.failed, 'a replica is failing'],
  [EXIT.partlyFailed, 'too few nodes can run it'],
  noSuitableNode,
  notApproved,
];
const unknown = [EXIT.badInput, 'no such service'] as const;

const verbs: readonly VerbSpec[] = [
  {
    name: 'run',
    summary: 'start a service and wait until it is healthy',
    description:
      'For containers that a Compose file describes, use `robonet app up`. To run a command only once, use `robonet run`.',
    arguments: [nameArgument, commandArgument],
    options: specOptions,
    examples: [
      [
        'robonet service run web --replicas 2 --port 8080 --health / -- busybox httpd -f -p 8080 -h /srv/www',
        'a web server on two nodes',
      ],
      [
        'robonet service run notes --volume data -- notes-server --database data/notes.db',
        'with data that survives its node',
      ],
      ['robonet service run blog --image nginx:1.27 --port 8080:80', 'a container, on port 8080 of its node'],
      ['robonet service run probe --mode global --needs role=sensor -- probe', 'on every node with that label'],
      ['robonet service run cam --on door-pi --device /dev/video0 -- ustreamer', 'with access to a camera'],
    ],
    exits: deployExits,
    run: async (invocation, context) => (await import('./deploy-command.ts')).runService(invocation, context),
  },
  {
    name: 'list',
    summary: 'show services and the health of their replicas',
    arguments: [{ form: '[name]', text: 'only this service, with its definition' }],
    options: [{ flags: '--check', text: 'exit with 1 unless every listed service is healthy' }],
    examples: [
      ['robonet service list', 'all services'],
      ['robonet service list web --check', 'for a script'],
    ],
    exits: [[EXIT.failed, 'with --check, a service is not healthy'], unknown, agentSilent],
    run: async (invocation, context) => (await import('./service-command.ts')).listServices(invocation, context),
  },
  {
    name: 'logs',
    summary: 'print the output of all replicas',
    arguments: [nameArgument],
    options: [
      { flags: '-f, --follow', text: 'keep printing new lines' },
      { flags: '--lines <number>', text: 'lines per replica', parse: parseCount, default: 100 },
      { flags: '--on <node>', text: 'only this node, also if the service no longer runs there', complete: nodeNames },
    ],
    examples: [['robonet service logs web --follow', 'until Ctrl-C']],
    exits: [[EXIT.partlyFailed, 'the log of a node cannot be read'], unknown, agentSilent],
    run: async (invocation, context) => (await import('./service-command.ts')).showLogs(invocation, context),
  },
  {
    name: 'update',
    summary: 'change a service, one replica at a time',
    description: 'What you leave out stays as it is. The update continues only while the updated replicas are healthy.',
    arguments: [nameArgument, commandArgument],
    options: [
      { flags: '--restart', text: 'restart the replicas, for example after replacing the program or a secret' },
      { flags: '--rollback', text: 'return to the last version that was healthy' },
      { flags: '--adopt', text: "become the service's author, so that it runs with your rights" },
      {
        flags: '--unset <field>',
        text: 'remove an option such as port, publish or grant, or a variable by its name (repeatable)',
        repeatable: true,
      },
      ...specOptions,
    ],
    examples: [
      ['robonet service update web -- busybox httpd -f -p 8080 -h /srv/www-2', 'a new command'],
      ['robonet service update web --replicas 3', 'scale without restarting'],
      ['robonet service update web --publish', 'reach it at http://web.local'],
      ['robonet service update web --rollback', 'undo the last update'],
    ],
    exits: [...deployExits, unknown],
    run: async (invocation, context) => (await import('./deploy-command.ts')).updateService(invocation, context),
  },
  {
    name: 'stop',
    summary: 'stop all replicas and remove the service; its files stay',
    arguments: [nameArgument],
    options: [dryRunOption],
    examples: [['robonet service stop web', 'to keep the definition, use `update --replicas 0` instead']],
    exits: [[EXIT.tryAgain, 'a node is unreachable, and stops its replica when it is back'], unknown, agentSilent],
    run: changeCommand(
      async () => (await import('./public/changes.ts')).removeService,
      (invocation) => ({ name: invocation.argument(0) ?? '' }),
      { document: 'service-stop', exitCode: (outcome) => (outcome?.skipped?.length ? EXIT.tryAgain : undefined) },
    ),
  },
  {
    name: 'restore',
    summary: 'bring back a service or app after `service stop` or `app down`',
    arguments: [nameArgument],
    options: specOptions,
    examples: [['robonet service restore web', 'a grant or a secret needs approval again']],
    exits: [...deployExits, unknown],
    run: async (invocation, context) => (await import('./deploy-command.ts')).restoreService(invocation, context),
  },
  {
    name: 'history',
    summary: 'show who changed a service, and which versions were healthy',
    arguments: [{ form: '[name]', text: 'only this service' }],
    examples: [['robonet service history', 'all services, also stopped ones']],
    exits: [unknown, agentSilent],
    run: async (invocation, context) => (await import('./history-command.ts')).showHistory(invocation, context),
  },
  {
    name: 'dismiss',
    summary: 'stop reporting the data that a service left on a node; deletes nothing',
    arguments: [nameArgument],
    options: [{ flags: '--on <node>', text: 'the node that has the data', complete: nodeNames }, dryRunOption],
    examples: [['robonet service dismiss web --on attic-pi', 'after copying what you need']],
    exits: [[EXIT.badInput, 'the service has left no data there'], agentSilent],
    run: async (invocation, context) => (await import('./service-command.ts')).dismissData(invocation, context),
  },
];

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Run work',
    commands: [{ name: 'service', summary: 'keep a single program running, and move it when its node fails', verbs }],
  },
];
