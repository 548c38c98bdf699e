/** The schedule commands. Their handlers load only when they run. */
import { completer, COMPLETION } from '#agent/cli/connection.ts';
import { agentSilent } from '#agent/cli/options.ts';
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { type ArgumentSpec, dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';

const scheduleNumbers = completer(async (client) =>
  (await client.call('schedules', {}, COMPLETION)).map(({ id }) => id.slice(0, 8)),
);

const scheduleArgument: ArgumentSpec = {
  form: '<schedule>',
  text: 'its ID or a unique prefix',
  complete: scheduleNumbers,
};
const unknown = [EXIT.badInput, 'no such schedule'] as const;
const notWell = [EXIT.failed, 'the last run failed, or raised a notification'] as const;

export const scheduleVerb: VerbSpec = {
  name: 'schedule',
  summary: 'list the sentences that run on a schedule',
  description:
    'A schedule is a workflow made from a sentence: `robonet do "every hour which nodes are hotter than 60 degrees?"`. The mesh runs it, also when the node where it was added is off. What it reports stays in `robonet status` until a run finds nothing. For scripts and several steps, see `robonet workflow`.',
  examples: [
    ['robonet schedule', 'all of them, the next one first'],
    ['robonet do "every night run a security scan and tell me if anything is odd"', 'a new one'],
  ],
  exits: [agentSilent],
  verbs: [
    {
      name: 'show',
      summary: "show a schedule's steps, its last result and the answers of the nodes",
      arguments: [scheduleArgument],
      examples: [['robonet schedule show 3fa9c2d1', 'the answers are lost when the coordinator changes']],
      exits: [notWell, unknown, agentSilent],
      run: async (invocation, context) => (await import('./schedule-command.ts')).showSchedule(invocation, context),
    },
    {
      name: 'run',
      summary: 'run a schedule now, and show the result',
      arguments: [scheduleArgument],
      options: [dryRunOption],
      examples: [['robonet schedule run 3fa9c2d1', 'its own times stay as they are; Ctrl-C leaves it running']],
      exits: [notWell, unknown, agentSilent],
      run: async (invocation, context) => (await import('./schedule-command.ts')).runSchedule(invocation, context),
    },
    {
      name: 'dismiss',
      summary: "clear a schedule's message from `robonet status`",
      arguments: [scheduleArgument],
      options: [dryRunOption],
      examples: [['robonet schedule dismiss 3fa9c2d1', 'the message returns if the next run finds the same']],
      exits: [unknown, agentSilent],
      run: changeCommand(
        async () => (await import('./changes.ts')).dismissSchedule,
        (invocation) => ({ schedule: invocation.argument(0) ?? '' }),
        { document: 'schedule' },
      ),
    },
    {
      name: 'remove',
      summary: 'remove a schedule; an action that has begun still finishes',
      arguments: [scheduleArgument],
      options: [dryRunOption],
      examples: [['robonet schedule remove 3fa9c2d1', 'the same sentence recreates it with the same ID']],
      exits: [unknown, agentSilent],
      run: changeCommand(
        async () => (await import('./changes.ts')).removeSchedule,
        (invocation) => ({ schedule: invocation.argument(0) ?? '' }),
        { document: 'schedule' },
      ),
    },
  ],
  run: async (invocation, context) => (await import('./schedule-command.ts')).listSchedules(invocation, context),
};
