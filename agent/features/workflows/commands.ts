/** The workflows commands. Their handlers load only when they run. */
import { completer, COMPLETION } from '#agent/cli/connection.ts';
import { agentSilent } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { type ArgumentSpec, dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';

const scheduleNumbers = completer(async (client) => (await client.call('schedules', {}, COMPLETION)).map(({ id }) => id.slice(0, 8)));

const scheduleArgument: ArgumentSpec = { form: '<schedule>', text: 'its number, or the beginning of it', complete: scheduleNumbers };
const unknown = [EXIT.badInput, 'no such schedule on this node'] as const;
const notWell = [EXIT.failed, 'the last run failed, or has something to tell'] as const;

const scheduleVerb: VerbSpec = {
  name: 'schedule',
  summary: 'what this node does again and again, when next, and how it went',
  description:
    'New ones come from sentences: `robonet do "every hour which nodes are hotter than 60 degrees?"`. The node where that is said keeps and runs them; what they are to tell stands in its `robonet status` until a run ends well.',
  examples: [
    ['robonet schedule', 'all of them, the next one first'],
    ['robonet do "every night run a security scan and tell me if anything is odd"', 'a new one'],
  ],
  exits: [agentSilent],
  verbs: [
    {
      name: 'show',
      summary: 'its steps, how the last run ended, and what nodes said',
      arguments: [scheduleArgument],
      examples: [['robonet schedule show 3fa9c2d1', 'what nodes said is forgotten when the agent restarts']],
      exits: [notWell, unknown, agentSilent],
      run: async (invocation, context) => (await import('./schedule-command.ts')).showSchedule(invocation, context),
    },
    {
      name: 'run',
      summary: 'run it now, and say what came of it',
      arguments: [scheduleArgument],
      options: [dryRunOption],
      examples: [['robonet schedule run 3fa9c2d1', 'its own times stay as they are; Ctrl-C leaves it running']],
      exits: [notWell, unknown, agentSilent],
      run: async (invocation, context) => (await import('./schedule-command.ts')).runSchedule(invocation, context),
    },
    {
      name: 'dismiss',
      summary: 'take what it tells out of `robonet status`',
      arguments: [scheduleArgument],
      options: [dryRunOption],
      examples: [['robonet schedule dismiss 3fa9c2d1', 'it is told again when the next run finds it again']],
      exits: [unknown, agentSilent],
      run: async (invocation, context) => (await import('./schedule-command.ts')).changeSchedule('dismiss', invocation, context),
    },
    {
      name: 'remove',
      summary: 'do it no more; what it has begun comes to its end',
      arguments: [scheduleArgument],
      options: [dryRunOption],
      examples: [['robonet schedule remove 3fa9c2d1', 'the same sentence makes it again, with the same number']],
      exits: [unknown, agentSilent],
      run: async (invocation, context) => (await import('./schedule-command.ts')).changeSchedule('remove', invocation, context),
    },
  ],
  run: async (invocation, context) => (await import('./schedule-command.ts')).listSchedules(invocation, context),
};

export const commands: readonly CommandGroup[] = [{ topic: 'Run work', commands: [scheduleVerb] }];
