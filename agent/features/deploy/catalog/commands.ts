import { agentSilent, notApproved } from '#agent/cli/options.ts';
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';

const catalog: VerbSpec = {
  name: 'catalog',
  summary: 'list, add and remove catalogues of apps',
  examples: [['robonet app catalog', 'list them']],
  exits: [agentSilent],
  run: async (invocation, context) => (await import('./catalog-command.ts')).listCatalogs(invocation, context),
  verbs: [
    {
      name: 'add',
      summary: 'add a catalogue in the CasaOS format, or renew it',
      description:
        'The mesh keeps a copy. A URL is downloaded by the node that answers, and again every week unless it has a login or a query.',
      arguments: [{ form: '<source>', text: 'a folder, a ZIP file or the URL of a ZIP file' }],
      options: [
        { flags: '--name <name>', text: 'default: taken from the source, with a number if another catalogue has it' },
        { flags: '-y, --yes', text: 'replace another catalogue of that --name without asking' },
        dryRunOption,
      ],
      examples: [
        ['robonet app catalog add ./CasaOS-AppStore', 'from a clone'],
        ['robonet app catalog add https://example.org/store.zip --name store', 'from an archive'],
      ],
      exits: [agentSilent, [EXIT.badInput, 'the source holds no catalogue']],
      run: async (invocation, context) => (await import('./catalog-command.ts')).addCatalog(invocation, context),
    },
    {
      name: 'remove',
      summary: 'remove a catalogue; installed apps stay',
      arguments: [{ form: '<name>', text: 'the catalogue' }],
      options: [dryRunOption],
      examples: [['robonet app catalog remove store', 'its apps are no longer offered']],
      exits: [agentSilent, [EXIT.badInput, 'no such catalogue']],
      run: changeCommand(
        async () => (await import('./public/changes.ts')).removeCatalog,
        (invocation) => ({ name: invocation.argument(0) ?? '' }),
        { document: 'app-catalog-removed' },
      ),
    },
  ],
};

const search: VerbSpec = {
  name: 'search',
  summary: "search the catalogues for apps that fit the nodes' architectures",
  arguments: [
    { form: '[words...]', text: "words that must all occur in an app's entry; without any, every app is listed" },
  ],
  examples: [['robonet app search photo', 'by name, category and description']],
  exits: [agentSilent],
  run: async (invocation, context) => (await import('./catalog-command.ts')).searchApps(invocation, context),
};

const install: VerbSpec = {
  name: 'install',
  summary: 'install an app from a catalogue',
  description:
    'Paths under /DATA become volumes. The app gets ports that are free. Passwords and keys that you do not set are generated, and all are kept private.',
  arguments: [{ form: '<app>', text: 'as `robonet app search` lists it' }],
  options: [
    { flags: '--name <name>', text: "the app's name in the mesh (default: the catalogue's)" },
    { flags: '--on <node>', text: 'run it only on this node, without standbys (default: the mesh chooses)' },
    {
      flags: '--set <variable>',
      text: 'NAME=VALUE, or NAME to take the value from your environment',
      repeatable: true,
    },
    { flags: '--detach', text: 'do not wait until it is healthy' },
    { flags: '-y, --yes', text: 'do not ask for confirmation' },
    dryRunOption,
  ],
  examples: [
    ['robonet app install jellyfin --dry-run', 'show its variables and the plan'],
    ['robonet app install jellyfin --set MEDIA_FOLDER=/mnt/usb/media', 'with a folder of a node'],
  ],
  exits: [agentSilent, notApproved, [EXIT.badInput, 'no such app or variable, or the name is taken']],
  run: async (invocation, context) => (await import('./install-command.ts')).installApp(invocation, context),
};

export const commands: readonly CommandGroup[] = [{ parent: 'app', commands: [search, install, catalog] }];
