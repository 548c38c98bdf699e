/** The language commands. Their handlers load only when they run. */
import { machineFailed, noSuitableNode } from '#agent/cli/options.ts';
import type { CommandGroup, Feature } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption } from '#core/node/command-line/verb.ts';

export const commands = (features: readonly Feature[]): readonly CommandGroup[] => [
  {
    topic: 'Run work',
    commands: [
      {
        name: 'do',
        summary: 'ask, or have machines do something, in plain English; the plan is shown first',
        description:
          'Every word reaches the plan, or you are asked. A change (reboot, shut down, restart a service, update packages, copy a named folder, run a script or a skill, fetch or push a file) shows its nodes and needs your confirmation, then the approval of the mesh. "Every night" or "tomorrow at 6 am" schedules it (`robonet schedule`), and "tell me if …" adds a notification. It works offline, and a sentence has the same plan on every node.',
        arguments: [{ form: '<sentence...>', text: 'best in quotes' }],
        options: [
          { flags: '--plan', text: 'only show how it is read; no node is asked' },
          { flags: '--confirm <plan>', text: 'the number of the plan: for a script that orders something, or makes a schedule' },
          { flags: '--save <file>', text: 'write the plan as a workflow file, and run nothing' },
          {
            flags: '--model <url>',
            text: "for unknown words, ask this server instead of the mesh's strikers, as in http://localhost:11434/v1#NAME",
            env: 'ROBONET_MODEL',
          },
          { ...dryRunOption, text: 'of what orders something: ask which nodes are meant, and do nothing' },
        ],
        examples: [
          ['robonet do "which nodes are hot and low on disk?"', 'those that are both, with their values'],
          ['robonet do "run a security scan on all nodes with AI capability and report anomalies"', 'what one has and the others have not'],
          ['robonet do "restart nginx on all nodes in the kitchen"', 'shows which, and wants to be told again'],
          ['robonet do "update all nodes except attic, then reboot them"', 'two steps, one confirmation'],
          ['robonet do "is nginx running on attic?"', 'one sentence, then the details'],
          ['robonet do "run the script ./check.sh on attic and cellar"', 'without rights there; equal results together'],
          ['robonet do "reboot attic if its memory is over 90 %"', 'looks first'],
          ['robonet do "every hour tell me if any node is hotter than 70 degrees"', 'asks you once, then this node keeps it'],
          ['robonet do --plan "the 3 busiest nodes"', 'query, scatter, gather, rank'],
        ],
        exits: [
          [EXIT.ok, 'all answered, or all done'],
          machineFailed,
          [EXIT.badInput, 'not understood'],
          [EXIT.notPermitted, 'it would change something that no sentence can, or was not confirmed or approved'],
          [EXIT.partlyFailed, 'some refused'],
          [EXIT.tryAgain, 'some were silent, none refused'],
          noSuitableNode,
        ],
        run: async (invocation, context) => (await import('./do-command.ts')).doSentence(features, invocation, context),
      },
      {
        name: 'verbs',
        summary: 'what nodes can be asked and ordered: input, output, needs and risk of each',
        examples: [['robonet verbs', 'all of them can be said to `robonet do`']],
        run: async (_, context) => (await import('./verbs-command.ts')).listVerbs(context),
      },
    ],
  },
];
