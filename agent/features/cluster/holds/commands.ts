import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent } from '#agent/cli/options.ts';
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';

const holds: VerbSpec = {
  name: 'holds',
  summary: 'show which programs postpone updates and reboots, and which changes are waiting',
  examples: [['robonet node holds', "each node's holds, waiting changes and weekly window"]],
  exits: [agentSilent],
  run: async (invocation, context) => (await import('./holds-command.ts')).show(invocation, context),
  verbs: [
    {
      name: 'override',
      summary: "end a node's current holds, so that the updates and reboots that they postpone go ahead",
      arguments: [{ form: '<node>', text: 'the node to interrupt', complete: nodeNames }],
      options: [{ flags: '--app <name>', text: "only this app's holds and changes" }, dryRunOption],
      examples: [
        ['robonet node holds override rover', 'let all changes that wait on rover proceed'],
        ['robonet node holds override rover --app motors', 'only those of the app motors'],
      ],
      exits: [agentSilent],
      run: changeCommand(
        async () => (await import('./public/changes.ts')).overrideHolds,
        (invocation) => ({ node: invocation.argument(0) ?? '', app: invocation.text('app') }),
        { document: 'holds-override' },
      ),
    },
  ],
};

export const commands: readonly CommandGroup[] = [{ parent: 'node', commands: [holds] }];
