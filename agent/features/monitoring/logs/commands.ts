/** The logs, timeline and trace commands. Their handlers load only when they run. */
import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent, parseCount } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { logLevels } from '#core/log/log.ts';
import type { OptionSpec } from '#core/node/command-line/verb.ts';
import { parseMoment } from '#agent/cli/moment.ts';

const parse: OptionSpec['parse'] = (text) => parseMoment(text);
const selection: readonly OptionSpec[] = [
  { flags: '--since <time>', text: 'such as 2h, 03:12 or "2026-03-01 03:12", in local time', parse },
  { flags: '--until <time>', text: 'the end of the period, written like --since', parse },
  { flags: '--on <node>', text: 'only this node (repeatable)', repeatable: true, complete: nodeNames },
];

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Inspect the mesh',
    commands: [
      {
        name: 'logs',
        summary: "search or follow roboNet's own log on all nodes",
        description:
          'For the output of an app, use `robonet app logs`, and for that of a service `robonet service logs`.',
        arguments: [{ form: '[text...]', text: 'only lines that contain this text, in any letter case' }],
        options: [
          ...selection,
          { flags: '--unit <name>', text: 'read the journal of this systemd unit instead, such as ssh' },
          { flags: '--level <level>', text: 'only this level and more urgent ones', choices: logLevels },
          { flags: '--limit <count>', text: 'how many of the newest lines', parse: parseCount, default: 100 },
          { flags: '-f, --follow', text: 'keep printing new lines', conflicts: ['until'] },
        ],
        examples: [
          ['robonet logs voltage --since 2d', 'search all nodes'],
          ['robonet logs --unit ssh --on attic-pi', 'a unit of one node'],
          ['robonet logs --follow --level warning', 'until Ctrl-C'],
        ],
        exits: [[EXIT.partlyFailed, 'a node did not answer'], agentSilent],
        run: async (invocation, context) => (await import('./logs-command.ts')).showLogs(invocation, context),
      },
      {
        name: 'timeline',
        summary: 'show what happened on all nodes, in order of time',
        description: "Times are corrected for the nodes' clocks. The last events of a dead node come from its peers.",
        options: [
          {
            flags: '--around <time>',
            text: 'five minutes before and after this time',
            parse,
            conflicts: ['since', 'until'],
          },
          ...selection,
          { flags: '--limit <count>', text: 'how many of the newest events', parse: parseCount, default: 200 },
        ],
        examples: [
          ['robonet timeline', 'the last hour'],
          ['robonet timeline --around 03:12', 'what happened last night'],
        ],
        exits: [agentSilent],
        run: async (invocation, context) => (await import('./logs-command.ts')).showTimeline(invocation, context),
      },
      {
        name: 'trace',
        summary: 'show where a command spent its time',
        arguments: [
          {
            form: '<id>',
            text: 'the ID of a task, an approval or a request to a federated mesh; the first digits are enough',
          },
        ],
        examples: [['robonet trace 3fa85f64', 'an id from `robonet tasks`']],
        exits: [[EXIT.badInput, 'no node knows the id'], agentSilent],
        run: async (invocation, context) => (await import('./trace-command.ts')).showTrace(invocation, context),
      },
    ],
  },
];
