import { agentSilent } from '#agent/cli/options.ts';
import type { CommandGroup, Feature } from '#agent/platform/feature.ts';
import { listenOptions } from '#agent/platform/http/options.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { VerbSpec } from '#core/node/command-line/verb.ts';
import { UI_PORT } from './limits.ts';

export function commands(features: readonly Feature[]): readonly CommandGroup[] {
  const ui: VerbSpec = {
    name: 'ui',
    summary: 'serve a web page with the map, charts, tasks, alerts and approvals',
    description:
      'Prints an address that contains a token, and serves until Ctrl-C. Anyone with that address acts with your rights.',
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
    endsOnSignal: true,
    run: async (invocation, context) => (await import('./ui-command.ts')).serveUi(invocation, context, features),
  };
  return [{ topic: 'Inspect the mesh', commands: [ui] }];
}
