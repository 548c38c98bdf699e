/** The app commands. Their handlers load only when they run. */
import { clientFor, nodeNames } from '#agent/cli/connection.ts';
import { parseMoment } from '#agent/cli/moment.ts';
import { parsed, type Parsed, problem } from '#core/terminal/parsed.ts';
import { agentSilent, noSuitableNode, notApproved, reasonOption } from '#agent/cli/options.ts';
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import { allowOption } from '#agent/features/deploy/ingress/public/publish-options.ts';
import { fetchOptions } from '#agent/features/deploy/volumes/public/fetch-options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { type ArgumentSpec, dryRunOption, type OptionSpec, type VerbSpec } from '#core/node/command-line/verb.ts';
import { MINUTE } from '#core/time/time.ts';

function parseTail(text: string): Parsed<number> {
  if (text === 'all') return parsed(Infinity);
  return /^\d{1,15}$/.test(text) ? parsed(Number(text)) : problem(`'${text}' is neither a number of lines nor \`all\``);
}

const files: ArgumentSpec = {
  form: '[file...]',
  text: 'Compose files, later ones overriding earlier ones, or a folder (default: the current one); also names of services',
};
const app: ArgumentSpec = {
  form: '[app]',
  text: "the app's name (default: the app of the Compose file in this folder)",
};
const containers: ArgumentSpec = {
  form: '[container...]',
  text: "only these containers; in the folder of the Compose file, you can leave out the app's name",
};
const appOfCommand: ArgumentSpec = {
  form: '<app>',
  text: 'the name of the app; leave it out in the folder of its Compose file',
};
const fileOptions: readonly OptionSpec[] = [
  { flags: '-f, --file <file>', text: 'the same as the argument (repeatable)', repeatable: true },
  { flags: '-p, --name <name>', text: "the app's name (default: `name` in the file, or its folder)" },
  { flags: '--profile <name>', text: 'also enable the services of this profile (repeatable)', repeatable: true },
  {
    flags: '--service <name>',
    text: 'only this service, its dependencies, and those already deployed (repeatable)',
    repeatable: true,
  },
  { flags: '--env-file <file>', text: 'read variables from this file instead of .env (repeatable)', repeatable: true },
];
const execOptions = [
  { flags: '-i, --interactive', text: 'pass typed input to the command; a pipe or a file is always passed' },
  { flags: '-t, --tty', text: 'run it in a terminal' },
  { flags: '-T, --no-TTY', text: 'the default', hidden: true },
  { flags: '-u, --user <user>', text: "as USER or USER:GROUP of the image (default: the container's)" },
  { flags: '--on <node>', text: "use the app's replica on this node", complete: nodeNames },
];
const deployOptions: readonly OptionSpec[] = [
  { flags: '-d, --detach', text: 'do not wait until the app is healthy' },
  { flags: '--yes', text: 'do not ask for confirmation of grants, private values, outside files or older data' },
  reasonOption,
  dryRunOption,
];
const onOneNode: OptionSpec = { flags: '--on <node>', text: 'only on this node', complete: nodeNames };
const invalid = [EXIT.badInput, 'the file cannot be deployed'] as const;
const unknown = [EXIT.badInput, 'no such app or container'] as const;
const unconfirmedStop = [EXIT.tryAgain, 'a node is unreachable, and stops the app when it is back'] as const;
const deployExits: NonNullable<VerbSpec['exits']> = [
  [EXIT.failed, 'a container is failing'],
  noSuitableNode,
  notApproved,
  agentSilent,
];

const parseTime = (text: string): Parsed<number> =>
  /^\d{9,10}(?:\.\d+)?$/.test(text) ? parsed(Number(text) * 1_000) : parseMoment(text);

const verbs: readonly VerbSpec[] = [
  {
    name: 'up',
    summary: 'deploy a new or changed Compose file, and wait until the app is healthy',
    description:
      'The command first shows what would change. Host paths, hardware devices, other grants and values from .env need approval. To get newer images for an unchanged file, use `robonet app update`.',
    arguments: [files],
    options: [
      ...fileOptions,
      {
        flags: '--on <node>',
        text: 'only on this node, as `on` under x-robonet (repeatable)',
        repeatable: true,
        complete: nodeNames,
      },
      { flags: '--canary <list>', text: 'update these nodes or labels first, as `canary` under x-robonet' },
      { flags: '--pull', text: 'also ask the registries for newer images' },
      { flags: '--no-build', text: 'use the images that were last built or pushed' },
      {
        flags: '--from-docker',
        text: 'stop the project in Docker, and copy its images and volumes; name it as NODE:FOLDER, or run this as root on its machine',
        conflicts: ['pull', 'detach'],
      },
      {
        flags: '-w, --watch',
        text: 'then print the log, and build and deploy again whenever a file of the project is saved',
        conflicts: ['fromDocker', 'detach', 'dryRun'],
      },
      ...deployOptions,
    ],
    examples: [
      ['robonet app up', 'compose.yaml or docker-compose.yml in this folder'],
      ['robonet app up wiki/compose.yaml --dry-run', 'only show the difference'],
      ['robonet app up motors lidar', 'leave out the other services of the file'],
      ['robonet app up --watch', 'while you edit its source'],
      ['robonet app up --from-docker attic-pi:/home/pi/wiki', 'move in a project that Docker runs on that node'],
      ['robonet app up --from-docker', 'the same for this folder and machine; run it with `sudo -E`'],
    ],
    exits: [invalid, [EXIT.partlyFailed, 'the app runs, but an edited file may not have arrived'], ...deployExits],
    // An interrupted move must first stop and then restart each of Docker's containers.
    cleanUpMsMax: (invocation) => (invocation.flag('fromDocker') ? 30 * MINUTE : undefined),
    run: async (invocation, context) => {
      if (invocation.flag('fromDocker')) {
        const { namesNode, moveInOnNode } = await import('./move-in-on-node.ts');
        if (namesNode(invocation)) return moveInOnNode(invocation, context);
        return (await import('./move-in-command.ts')).moveIn(invocation, context);
      }
      if (invocation.flag('watch')) return (await import('./watch-command.ts')).watch(invocation, context);
      return (await import('./deploy-command.ts')).up(invocation, context);
    },
  },
  {
    name: 'config',
    summary: 'check a Compose file and print its resolved model; needs no mesh',
    description: 'The model includes the values from .env. What roboNet would not apply is listed on standard error.',
    arguments: [files],
    options: fileOptions,
    examples: [['robonet app config --json', 'as `docker compose config --format json`']],
    exits: [invalid],
    run: async (invocation, context) => (await import('./config-command.ts')).showConfig(invocation, context),
  },
  {
    name: 'list',
    summary: 'show apps and their containers',
    arguments: [{ form: '[app]', text: 'only this app' }],
    options: [{ flags: '--check', text: 'exit with 1 unless every listed app is healthy' }],
    examples: [['robonet app list', 'all apps']],
    exits: [[EXIT.failed, 'with --check, an app is not healthy'], unknown, agentSilent],
    run: async (invocation, context) => (await import('./app-command.ts')).list(invocation, context),
  },
  {
    name: 'ps',
    summary: "show an app's containers, with their uptime and restarts, and its scheduled commands",
    description: 'Outside the folder of a Compose file, the default is all apps.',
    arguments: [app, containers],
    options: [{ flags: '-a, --all', text: 'the default: stopped containers are listed too', hidden: true }],
    examples: [['robonet app ps wiki', 'as `docker compose ps --all`']],
    exits: [unknown, agentSilent],
    run: async (invocation, context) => (await import('./ps-command.ts')).showContainers(invocation, context),
  },
  {
    name: 'stats',
    summary: 'show the CPU and memory that each container uses',
    description: 'A CPU use of 100% is one core. Outside the folder of a Compose file, the default is all apps.',
    arguments: [app, containers],
    options: [{ flags: '--no-stream', text: 'print the table once, as without a terminal' }],
    examples: [['robonet app stats wiki', 'renewed every 5 s, until Ctrl-C']],
    exits: [unknown, agentSilent],
    run: async (invocation, context) => (await import('./ps-command.ts')).showStats(invocation, context),
  },
  {
    name: 'logs',
    summary: "print the output of an app's containers, also of stopped ones",
    arguments: [app, containers],
    options: [
      { flags: '-f, --follow', text: 'keep printing new lines' },
      {
        flags: '-n, --tail <lines>',
        text: 'only this many last lines of each container, or `all` (the default)',
        parse: parseTail,
      },
      { flags: '--lines <number>', text: 'the same as --tail', parse: parseTail, hidden: true },
      { flags: '--since <time>', text: 'only from this time on, such as 10m or "2026-03-01 03:12"', parse: parseTime },
      { flags: '--until <time>', text: 'only up to this time', parse: parseTime },
      { flags: '-t, --timestamps', text: 'the default', hidden: true },
      { flags: '--on <node>', text: 'only this node, also if the app no longer runs there', complete: nodeNames },
    ],
    examples: [
      ['robonet app logs wiki db --follow', 'until Ctrl-C'],
      ['robonet app logs wiki --since 2h', 'the last two hours'],
    ],
    exits: [[EXIT.partlyFailed, 'the log of a node cannot be read, or has too many lines'], unknown, agentSilent],
    run: async (invocation, context) => (await import('./logs-command.ts')).showLogs(invocation, context),
  },
  {
    name: 'exec',
    summary: 'run a command in a container, and exit with its code',
    arguments: [
      appOfCommand,
      {
        form: '<command...>',
        text: 'the container, unless the app has only one; then --, a program and its arguments',
        isForeign: true,
        mayBeginWithName: true,
      },
    ],
    options: [
      ...execOptions,
      {
        flags: '--all',
        text: 'on each of its nodes, with the name before each line',
        conflicts: ['on', 'tty', 'interactive'],
      },
    ],
    examples: [
      ['robonet app exec sensor --all -- uptime', 'on the whole fleet'],
      ['robonet app exec -it wiki web -- sh', 'open a shell'],
      ['robonet app exec wiki db -- pg_dump -U wiki', 'print a dump'],
      ['robonet app exec wiki db -- psql -U wiki <dump.sql', 'restore a dump'],
    ],
    exits: [[EXIT.partlyFailed, 'with --all, it failed on some nodes'], unknown, agentSilent],
    run: async (invocation, context) => (await import('./exec-command.ts')).exec(invocation, context),
  },
  {
    name: 'run',
    summary: 'run a command in a temporary copy of a container, and exit with its code',
    description:
      'The container may be a service of an inactive profile, which runs beside the app and leaves it unchanged. Stopped containers that it depends on are started.',
    arguments: [
      app,
      {
        form: '[command...]',
        text: "the container, unless the app has only one; then -- and what replaces the container's command",
        isForeign: true,
        mayBeginWithName: true,
      },
    ],
    options: [
      ...execOptions,
      {
        flags: '--schedule <name>',
        text: 'instead, run this scheduled command of the app now',
        conflicts: ['tty', 'user'],
      },
      { flags: '--no-deps', text: 'do not start the containers that it depends on' },
      { flags: '--rm', text: 'the default', hidden: true },
      { flags: '--yes', text: 'do not ask for confirmation, as of the grants of a service of an inactive profile' },
    ],
    examples: [
      ['robonet app run wiki web -- manage migrate', "with web's variables, volumes and network"],
      ['robonet app run wiki --schedule dump', 'as its node does at the scheduled time'],
      ['robonet app run -it wiki web -- sh', 'also works while web keeps exiting'],
    ],
    exits: [unknown, agentSilent],
    run: async (invocation, context) => (await import('./exec-command.ts')).exec(invocation, context, true),
  },
  {
    name: 'cp',
    summary: 'copy a file or folder into or out of a container',
    description:
      'As with cp -r, an existing folder receives the source under its name. The image needs no programs for it. A path in a volume may be a quoted pattern, and can be read while the app is stopped.',
    arguments: [
      appOfCommand,
      { form: '<from>', text: 'CONTAINER:PATH, or a path on this computer' },
      { form: '[to]', text: 'a path on this computer if <from> is in a container, and otherwise CONTAINER:PATH' },
    ],
    options: [
      { flags: '--on <node>', text: "use the app's replica on this node", complete: nodeNames },
      { flags: '--all', text: 'to each of its nodes, or from each into the folder TO/NODE', conflicts: ['on'] },
      ...fetchOptions,
      dryRunOption,
    ],
    examples: [
      ['robonet app cp wiki web:/config/settings.yaml config', "fetch the app's version of a file"],
      ["robonet app cp rover 'base:/data/*.mcap' runs --all --remove-source-files", 'move the recordings here'],
      ['robonet app cp wiki logo.png web:/data/images', "it then belongs to the container's user"],
    ],
    exits: [
      [EXIT.partlyFailed, 'some files were not copied or not deleted, or it failed on some nodes'],
      [EXIT.badInput, 'no such app, container or path'],
      agentSilent,
    ],
    run: async (invocation, context) => (await import('./copy-command.ts')).copy(invocation, context),
  },
  {
    name: 'restart',
    summary: 'restart an app, or some of its containers',
    arguments: [app, containers],
    options: [onOneNode, ...deployOptions],
    examples: [
      ['robonet app restart sensor --on shed', 'on one node of a global app'],
      ['robonet app restart wiki web', 'the database keeps running'],
    ],
    exits: [unknown, ...deployExits],
    run: async (invocation, context) => (await import('./deploy-command.ts')).restart(invocation, context),
  },
  {
    name: 'update',
    summary: "update an app to newer container images, or to its catalogue's newest version",
    description:
      'The tags in the Compose file stay the same. If you have changed the file, use `robonet app up`. To update on a schedule, use `robonet auto-update app`. `robonet app rollback` undoes an update.',
    arguments: [app, containers],
    options: deployOptions,
    examples: [['robonet app update wiki --dry-run', 'only show the newer digests']],
    exits: [unknown, ...deployExits],
    run: async (invocation, context) => (await import('./deploy-command.ts')).change('update', invocation, context),
  },
  {
    name: 'history',
    summary: "list an app's versions, with the snapshots of their data",
    arguments: [app],
    examples: [['robonet app history wiki', 'what `app rollback` can return to']],
    exits: [unknown, agentSilent],
    run: async (invocation, context) => (await import('./history-command.ts')).showHistory(invocation, context),
  },
  {
    name: 'rollback',
    summary: 'return an app to an earlier version, with or without its data',
    description:
      'It also ends an update that is under way. To keep the version and return only the data to an earlier time, use `robonet volume restore`.',
    arguments: [app, { form: '[version]', text: 'from `app history` (default: the previous healthy one)' }],
    options: [
      {
        flags: '--with-data',
        text: 'also return the volumes to how that version left them; later writes are set aside',
      },
      ...deployOptions,
    ],
    examples: [
      ['robonet app rollback wiki', 'the data stays as it is'],
      ['robonet app rollback wiki --with-data', 'also undoes a migration; prints how to undo this'],
    ],
    exits: [unknown, ...deployExits],
    run: async (invocation, context) => (await import('./deploy-command.ts')).rollBack(invocation, context),
  },
  {
    name: 'stop',
    summary: 'stop an app or some of its containers; they keep their files, logs and data',
    arguments: [app, containers],
    options: [onOneNode, ...deployOptions],
    examples: [
      ['robonet app stop sensor --on shed', 'on one node of a global app'],
      ['robonet app stop wiki web', 'the database keeps running'],
      ['robonet app stop wiki', 'until `robonet app start wiki`'],
    ],
    exits: [unconfirmedStop, unknown, notApproved, agentSilent],
    run: async (invocation, context) => (await import('./deploy-command.ts')).change('stop', invocation, context),
  },
  {
    name: 'start',
    summary: 'start a stopped app or container, and wait until it is healthy',
    arguments: [app, containers],
    options: [onOneNode, ...deployOptions],
    examples: [
      ['robonet app start sensor --on shed', 'on one node of a global app'],
      ['robonet app start wiki', 'needs neither the file nor a registry'],
    ],
    exits: [unknown, ...deployExits],
    run: async (invocation, context) => (await import('./deploy-command.ts')).change('start', invocation, context),
  },
  {
    name: 'pin',
    summary: 'keep one node on its current version of an app that runs on every node',
    arguments: [app],
    options: [{ ...onOneNode, text: 'the node' }, dryRunOption],
    examples: [['robonet app pin sensor --on shed', 'updates and rollbacks leave it out']],
    exits: [unknown, agentSilent],
    run: async (invocation, context) => (await import('./node-command.ts')).changeOnNode('pin', invocation, context),
  },
  {
    name: 'unpin',
    summary: 'let a pinned node follow the updates again',
    arguments: [app],
    options: [{ ...onOneNode, text: 'the node' }, dryRunOption],
    examples: [['robonet app unpin sensor --on shed', 'it catches up']],
    exits: [unknown, agentSilent],
    run: async (invocation, context) => (await import('./node-command.ts')).changeOnNode('unpin', invocation, context),
  },
  {
    name: 'move',
    summary: 'move an app, with its data, to another node',
    description:
      'The app restarts once and loses no data. If it has ports, it returns to that node after a failover. To keep it on one node for good, use `robonet app up --on`.',
    arguments: [app, { form: '[node]', text: 'the node to move to' }],
    options: [
      { flags: '--to <node>', text: 'the same as the argument', complete: nodeNames },
      {
        flags: '--accept-loss',
        text: "if the current node cannot hand over, start from the new node's copy, which may be older",
      },
      dryRunOption,
    ],
    examples: [
      ['robonet app move wiki attic-pi', 'its name and floating address follow it'],
      ['robonet app move wiki attic-pi --dry-run', 'show which clients would lose it'],
    ],
    exits: [[EXIT.failed, 'the app does not run after its move'], unknown, agentSilent],
    run: async (invocation, context) => (await import('./address-command.ts')).move(invocation, context),
  },
  {
    name: 'address',
    summary: "show an app's addresses, or give it a floating address or another name",
    description:
      'A floating address follows the app from node to node. Apps with the same address run on one node, and only an app that must move there restarts. `robonet app up` keeps what you set here.',
    arguments: [
      app,
      {
        form: '[ip]',
        text: "a free IPv4 address of your LAN, outside your router's DHCP range, or that of another app",
      },
    ],
    options: [
      { flags: '--remove', text: 'remove its floating address' },
      { flags: '--name <name>', text: 'answer at NAME.local instead of its own name' },
      { flags: '--domain <host>', text: 'also answer to this DNS name (repeatable)', repeatable: true },
      allowOption,
      ...deployOptions,
    ],
    examples: [
      ['robonet app address broker', 'where clients reach it'],
      ['robonet app address broker 192.168.1.53', 'for devices that need an IP address'],
    ],
    exits: [unknown, notApproved, agentSilent],
    run: async (invocation, context) => (await import('./address-command.ts')).address(invocation, context),
  },
  {
    name: 'spread',
    summary: 'move apps from crowded nodes to emptier ones, as after a node has returned',
    description:
      'A node counts as crowded by the memory that its apps and services use. Apps move one at a time; each restarts once and loses no data.',
    options: [dryRunOption],
    examples: [['robonet app spread --dry-run', 'only show the moves']],
    exits: [
      [EXIT.failed, 'an app does not run after its move'],
      [EXIT.partlyFailed, 'a planned move was left out'],
      agentSilent,
    ],
    run: changeCommand(
      async () => (await import('#agent/features/deploy/services/public/changes.ts')).spreadApps,
      () => ({}),
      { document: 'app-spread' },
    ),
  },
  {
    name: 'export',
    summary: "write an app's files into a folder, or a project for Docker with its data",
    description:
      "Without an admin's key, this needs an approval, except with --public for an app that you deployed. With --with-data, `docker compose up` in the folder starts the app with its present volumes and images.",
    arguments: [appOfCommand, { form: '[folder]', text: 'a new or empty folder' }],
    options: [
      { flags: '--public', text: 'leave out .env and the other encrypted files; the rest may still hold passwords' },
      {
        flags: '--with-data',
        text: "also its volumes and images, for Docker Compose; needs an admin's key or an approval",
        conflicts: ['public'],
      },
      { ...onOneNode, text: 'with --with-data, the node of a global app' },
      dryRunOption,
    ],
    examples: [
      ['robonet app export wiki wiki', 'then edit it, and run `robonet app up` there'],
      ['robonet app export wiki wiki --with-data', 'then run `docker compose up` there'],
    ],
    exits: [
      [EXIT.partlyFailed, 'the folder lacks some files or data, which are named'],
      [EXIT.badInput, 'the mesh has no files of this app, or the folder is not empty'],
      agentSilent,
    ],
    run: async (invocation, context) => (await import('./export-command.ts')).exportApp(invocation, context),
  },
  {
    name: 'rename',
    summary: 'give an app another name; it keeps its data, history and settings',
    arguments: [
      { form: '<app>', text: 'the present name, also of an app that was removed' },
      { form: '<new-name>', text: 'the name that it gets' },
    ],
    options: [{ flags: '--yes', text: 'do not ask for confirmation' }, dryRunOption],
    examples: [['robonet app rename notes wiki', 'after renaming its folder from notes to wiki']],
    exits: [notApproved, agentSilent],
    run: changeCommand(
      async () => (await import('./rename-change.ts')).renameApp,
      async (invocation, context) => {
        const { appNameOf } = await import('./find-app.ts');
        return {
          name: await appNameOf(invocation.argument(0), context),
          to: await appNameOf(invocation.argument(1), context),
        };
      },
      { document: 'app-status' },
    ),
  },
  {
    name: 'down',
    summary: 'stop and remove an app; its data stays',
    arguments: [app],
    options: [dryRunOption],
    examples: [['robonet app down wiki', '`robonet app up` starts it again with its volumes']],
    exits: [unconfirmedStop, unknown, agentSilent],
    run: changeCommand(
      async () => (await import('./changes.ts')).removeApp,
      async (invocation, context) => ({
        name: (await (await import('./find-app.ts')).findApp(clientFor(invocation), invocation.argument(0), context))
          .name,
      }),
      { document: 'app-down', exitCode: (outcome) => (outcome?.skipped?.length ? EXIT.tryAgain : undefined) },
    ),
  },
];

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Run work',
    commands: [
      {
        name: 'app',
        summary: 'install, update and manage apps, which are Docker Compose projects',
        verbs,
      },
    ],
  },
];
