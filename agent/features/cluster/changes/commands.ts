/**
 * The subcommands of `status` and `operations` that make changes. They are declared here because those two features
 * cannot import this feature, which depends on them.
 */
import { agentSilent, notApproved } from '#agent/cli/options.ts';
import { operationId, waitExits } from '#agent/features/cluster/operations/public/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';
import { changeCommand } from './public/command.ts';

const accept: VerbSpec = {
  name: 'accept',
  summary: 'accept a risk, such as data without a backup, so that `status` stops reporting it',
  description:
    'This needs an admin. It covers only the apps or findings that the problem names now, so a new one is reported again.',
  arguments: [{ form: '<code>', text: "the problem's code, as `robonet status` prints it" }],
  options: [{ flags: '--undo', text: 'report it again' }, dryRunOption],
  examples: [['robonet status accept ALERT_RECEIVER_MISSING', 'do without alerts']],
  exits: [agentSilent, notApproved],
  run: changeCommand(
    async () => (await import('./public/changes.ts')).acceptRisk,
    (invocation) => ({ code: invocation.argument(0) ?? '', undo: invocation.flag('undo') }),
    { document: 'status-accept' },
  ),
};

export const commands: readonly CommandGroup[] = [
  { parent: 'status', commands: [accept] },
  {
    parent: 'operations',
    commands: [
      {
        name: 'resume',
        summary: 'continue an operation that has stopped',
        arguments: [operationId],
        options: [dryRunOption],
        examples: [['robonet operations resume 3f9a', 'after fixing what stopped it']],
        exits: waitExits,
        run: async (invocation, context) => (await import('./resume-command.ts')).resume(invocation, context),
      },
      {
        name: 'cancel',
        summary: 'end an operation; its finished steps stay in effect',
        arguments: [operationId],
        options: [dryRunOption],
        examples: [['robonet operations cancel 3f9a', 'also ends the report of one that has stopped']],
        exits: [agentSilent],
        run: changeCommand(
          async () => (await import('./public/changes.ts')).cancelOperation,
          (invocation) => ({ id: invocation.argument(0) ?? '' }),
          { document: 'operation' },
        ),
      },
    ],
  },
];
