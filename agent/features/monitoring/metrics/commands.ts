/** The metrics commands. Their handlers load only when they run. */
import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { listenOptions } from '#agent/cli/listen-options.ts';
import { dryRunOption } from '#core/node/command-line/verb.ts';
import { parseDuration } from '#core/terminal/duration.ts';
import { METRICS_LIMITS as LIMITS } from './limits.ts';

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Inspect the mesh',
    commands: [
      {
        name: 'top',
        summary: 'show the load of all nodes, live',
        description: 'DISK is the fullest file system. Without a terminal it prints the table once.',
        options: [
          {
            flags: '--sort <column>',
            text: 'order of the rows',
            choices: ['name', 'cpu', 'memory', 'disk', 'temperature'],
            default: 'name',
          },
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
        summary: "draw charts of a node's CPU, memory and other metrics, also while it is offline",
        arguments: [{ form: '[node]', text: 'default: this node', complete: nodeNames }],
        options: [
          { flags: '--since <duration>', text: 'how far back, from 1m to 30d (default: 1h)', parse: parseDuration },
          { flags: '--metric <name>', text: 'draw only this metric, as a larger chart (repeatable)', repeatable: true },
          {
            flags: '--prometheus',
            text: 'print the current values in the Prometheus text format',
            conflicts: ['since', 'metric', 'cost'],
          },
          {
            flags: '--cost',
            text: 'show what the agent itself uses on each node, without large transfers',
            conflicts: ['since', 'metric'],
          },
        ],
        examples: [
          ['robonet metrics attic --since 1h', 'all metrics of one node'],
          ['robonet metrics attic --since 7d --metric temperature', 'one chart'],
          ['robonet metrics --cost', 'CPU, memory, traffic and disk writes of roboNet'],
        ],
        exits: [agentSilent],
        run: async (invocation, context) => (await import('./metrics-command.ts')).showMetrics(invocation, context),
      },
      {
        name: 'prometheus',
        summary: 'serve the metrics of all nodes to Prometheus',
        examples: [['robonet prometheus enable', 'prints the scrape configuration']],
        verbs: [
          {
            name: 'enable',
            summary: 'open the endpoint on this node, also after restarts',
            options: [...listenOptions(LIMITS.port), dryRunOption],
            examples: [['robonet prometheus enable --listen :7419', 'for a Prometheus on another machine']],
            exits: [agentSilent],
            run: async (invocation, context) => (await import('./prometheus-command.ts')).enable(invocation, context),
          },
          {
            name: 'status',
            summary: 'print the configuration with which Prometheus reads the metrics',
            examples: [['robonet prometheus status', 'address, token and certificate']],
            exits: [agentSilent],
            run: async (invocation, context) =>
              (await import('./prometheus-command.ts')).showEndpoint(invocation, context),
          },
          {
            name: 'disable',
            summary: 'close the endpoint and revoke its token',
            options: [dryRunOption],
            examples: [['robonet prometheus disable', 'on this node']],
            exits: [agentSilent],
            run: async (invocation, context) => (await import('./prometheus-command.ts')).disable(invocation, context),
          },
        ],
      },
    ],
  },
];
