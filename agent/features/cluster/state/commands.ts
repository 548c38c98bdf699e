import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent } from '#agent/cli/options.ts';
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';

const dismiss: VerbSpec = {
  name: 'dismiss',
  summary: 'stop reporting files that were missing or damaged; deletes nothing',
  options: [
    { flags: '--on <node>', text: 'the node that lost them (default: this one)', complete: nodeNames },
    dryRunOption,
  ],
  examples: [['robonet state dismiss --on attic-pi', 'after restoring what `robonet status` lists as lost']],
  exits: [agentSilent],
  run: changeCommand(
    async () => (await import('./public/changes.ts')).dismissLostFiles,
    (invocation) => ({ node: invocation.text('on') }),
    { document: 'state-dismiss' },
  ),
};

export const commands: readonly CommandGroup[] = [
  {
    topic: 'This node',
    commands: [
      { name: 'state', summary: "dismiss reports about the agent's own lost or damaged files", verbs: [dismiss] },
    ],
  },
];
