/** The metrics commands. Their handlers load only when they run. */
import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { parseDuration } from '#core/terminal/duration.ts';

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Inspect the mesh',
    commands: [
      {
        name: 'top',
        summary: 'show the load of all nodes, live',
        description: 'Without a terminal it prints the table once.',
        options: [
          { flags: '--sort <column>', text: 'order of the rows', choices: ['name', 'cpu', 'memory', 'disk', 'temperature'], default: 'name' },
          { flags: '--once', text: 'print the table once' },
        ],
        examples: [
          ['robonet top', 'until q or Ctrl-C'],
          ['robonet top --json', 'the current values of all nodes'],
        ],
        exits: [agentSilent],
        endsOnSignal: true,
        run: async (invocation, context) => (await import('./top-command.ts')).showTop(invocation, context),
      },
      {
        name: 'metrics',
        summary: "draw a node's history, also when it is down",
        arguments: [{ form: '[node]', text: 'default: this node', complete: nodeNames }],
        options: [
          { flags: '--since <duration>', text: 'how far back, from 1m to 30d (default: 1h)', parse: parseDuration },
          { flags: '--metric <name>', text: 'draw only this metric, as a larger chart (repeatable)', repeatable: true },
          { flags: '--prometheus', text: 'print the current values in the Prometheus text format', conflicts: ['since', 'metric', 'cost'] },
          { flags: '--cost', text: 'show what the agent itself uses on each node', conflicts: ['since', 'metric'] },
        ],
        examples: [
          ['robonet metrics attic --since 1h', 'all metrics of one node'],
          ['robonet metrics attic --since 7d --metric temperature', 'one chart'],
          ['robonet metrics --cost', 'CPU, memory, traffic and disk writes of roboNet'],
        ],
        exits: [agentSilent],
        run: async (invocation, context) => (await import('./metrics-command.ts')).showMetrics(invocation, context),
      },
    ],
  },
];
