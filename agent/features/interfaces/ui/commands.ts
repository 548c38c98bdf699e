import { agentSilent, notApproved } from '#agent/cli/options.ts';
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import type { CommandGroup, LoadFeatures } from '#agent/platform/feature.ts';
import { listenOptions } from '#agent/cli/listen-options.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';
import { DEVICE_ROLES } from './device-roles.ts';
import { UI_PORT } from './limits.ts';

const verbs: readonly VerbSpec[] = [
  {
    name: 'enable',
    summary: 'let the nodes serve the page at https://MESH.local',
    description:
      "Makes the mesh's own certificate if there is none. Only browsers that you add with `robonet ui pair` can sign in. This is a high-risk command.",
    options: [{ flags: '--name <name>', text: "serve it at NAME.local (default: the mesh's name)" }, dryRunOption],
    examples: [['robonet ui enable', 'then pair a phone']],
    exits: [agentSilent, notApproved, [EXIT.failed, 'the name is taken, or no node can serve it']],
    run: async (invocation, context) => (await import('./enable-command.ts')).enablePage(invocation, context),
  },
  {
    name: 'disable',
    summary: 'stop serving the page from the nodes',
    options: [dryRunOption],
    examples: [['robonet ui disable', 'browsers stay paired']],
    exits: [agentSilent, notApproved],
    run: changeCommand(
      async () => (await import('./changes.ts')).disablePage,
      () => ({}),
      { document: 'ui-status' },
    ),
  },
  {
    name: 'pair',
    summary: 'sign a phone or another browser in to the web page, with a QR code or a typed code',
    description:
      'Run `robonet ui enable` first. The browser makes its own key and becomes an operator; `robonet operator revoke NAME` ends that. A manager may do what can be undone.',
    arguments: [{ form: '[name]', text: 'a name for the paired browser (default: phone)' }],
    options: [
      { flags: '--role <role>', text: 'what the paired browser may do', choices: DEVICE_ROLES, default: 'manager' },
      { flags: '--recovery', text: 'instead print a sign-in code to keep, which signs any browser in as an admin' },
      { flags: '-y, --yes', text: 'pair an admin without asking' },
      dryRunOption,
    ],
    examples: [
      ['robonet ui pair', 'your phone'],
      ['robonet ui pair hall-tablet --role viewer', 'a screen without buttons'],
    ],
    exits: [agentSilent, notApproved, [EXIT.failed, 'the page is off, or the code expired']],
    run: async (invocation, context) => (await import('./pair-command.ts')).pairDevice(invocation, context),
  },
  {
    name: 'confirm',
    summary: 'give the full rights of a manager to a browser that was paired with fewer',
    arguments: [{ form: '<name>', text: 'the name of the paired browser' }],
    options: [dryRunOption],
    examples: [['robonet ui confirm phone', 'it may then change apps that have passwords']],
    exits: [agentSilent, notApproved],
    run: changeCommand(
      async () => (await import('./changes.ts')).confirmManager,
      (invocation) => ({ name: invocation.argument(0) ?? '' }),
      { document: 'ui-status' },
    ),
  },
  {
    name: 'reserve',
    summary: 'prevent paired browsers with the role manager from changing an app',
    arguments: [{ form: '<app>', text: "the app's name" }],
    options: [{ flags: '--off', text: 'end the reservation' }, dryRunOption],
    examples: [['robonet ui reserve vault', 'only admins may change, stop or restore it']],
    exits: [agentSilent, notApproved],
    run: changeCommand(
      async () => (await import('./apps/reservation.ts')).reserveApp,
      (invocation) => ({ name: invocation.argument(0) ?? '', isOff: invocation.flag('off') }),
      { document: 'ui-status' },
    ),
  },
  {
    name: 'devices',
    summary: 'list the paired phones and other browsers',
    examples: [['robonet ui devices', 'revoke one with `robonet operator revoke NAME`']],
    exits: [agentSilent],
    run: async (invocation, context) => (await import('./pair-command.ts')).listDevices(invocation, context),
  },
];

export function commands(features: LoadFeatures): readonly CommandGroup[] {
  const ui: VerbSpec = {
    name: 'ui',
    summary: 'serve a web page for apps, files, backups and nodes',
    description:
      'Prints an address that contains a token, and serves until Ctrl-C. Anyone with that address acts with your rights. After `robonet ui enable` the nodes serve the page themselves.',
    options: [
      ...listenOptions(UI_PORT),
      {
        flags: '--token-file <file>',
        text: 'keep the token in this file, so the address stays the same; a missing file is created',
      },
    ],
    examples: [
      ['robonet ui', 'for a browser on this computer'],
      [`robonet ui --listen :${UI_PORT}`, 'for a phone on the same network, over HTTPS'],
    ],
    exits: [
      [EXIT.badInput, 'the certificate or token file cannot be used'],
      [agentSilent[0], 'the port is in use, or the agent is not running'],
    ],
    verbs,
    endsOnSignal: true,
    run: async (invocation, context) =>
      (await import('./ui-command.ts')).serveUi(invocation, context, await features()),
  };
  return [{ topic: 'Inspect the mesh', commands: [ui] }];
}
