/** The queries commands. Their handlers load only when they run. */
import { nodeNames } from '#agent/cli/connection.ts';
import { noSuitableNode } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { parseDuration } from '#core/terminal/duration.ts';
import { QUESTIONS } from './public/registry.ts';

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Run work',
    commands: [
      {
        name: 'ask',
        summary: 'query all nodes for disk, memory, services and more',
        description: `Queries: ${QUESTIONS.map(({ name, summary }) => `${name} (${summary})`).join('; ')}.`,
        arguments: [
          {
            form: '<question>',
            text: "one of the queries above, or a plugin's query",
            complete: () => Promise.resolve(QUESTIONS.map(({ name }) => name)),
          },
        ],
        options: [
          {
            flags: '--needs <list>',
            text: 'only nodes that meet these requirements, as in `run` (repeatable)',
            repeatable: true,
          },
          { flags: '--on <node>', text: 'only this node (repeatable)', repeatable: true, complete: nodeNames },
          {
            flags: '--timeout <duration>',
            text: 'report nodes that have not responded by then (default: depends on the query)',
            parse: parseDuration,
          },
          { flags: '--anomalies', text: 'show only how a node differs from the others' },
          {
            flags: '--follow',
            text: 'print each response as it arrives, ungrouped; anomalies and missing nodes come last',
          },
        ],
        examples: [
          ['robonet ask disk', 'identical responses are grouped'],
          ['robonet ask temperature --needs room=attic', 'nodes with a label'],
          ['robonet ask security --anomalies', 'ports, risky files and settings that only one node has'],
        ],
        exits: [
          [EXIT.ok, 'all nodes responded'],
          [EXIT.partlyFailed, 'some nodes refused'],
          [EXIT.tryAgain, 'some nodes did not respond, and none refused'],
          noSuitableNode,
        ],
        run: async (invocation, context) => (await import('./ask-command.ts')).askNodes(invocation, context),
      },
    ],
  },
];
