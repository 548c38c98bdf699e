/** The queries commands. Their handlers load only when they run. */
import { nodeNames } from '#agent/cli/connection.ts';
import { noSuitableNode } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { parseDuration } from '#core/terminal/duration.ts';
import { QUESTIONS } from './registry.ts';

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Run work',
    commands: [
      {
        name: 'ask',
        summary: 'ask all nodes the same about themselves',
        description: `Questions: ${QUESTIONS.map(({ name, summary }) => `${name} (${summary})`).join('; ')}.`,
        arguments: [
          {
            form: '<question>',
            text: 'one of the questions above, or a query of a plugin',
            complete: () => Promise.resolve(QUESTIONS.map(({ name }) => name)),
          },
        ],
        options: [
          { flags: '--needs <list>', text: 'only nodes that have this, as with `run` (repeatable)', repeatable: true },
          { flags: '--on <node>', text: 'only this node (repeatable)', repeatable: true, complete: nodeNames },
          { flags: '--timeout <duration>', text: 'who has not answered by then is named as silent (default: by question)', parse: parseDuration },
          { flags: '--anomalies', text: 'only what sets a node apart from the others' },
          { flags: '--follow', text: 'each answer as it comes, instead of equal ones together; anomalies and who is missing at the end' },
        ],
        examples: [
          ['robonet ask disk', 'equal answers stand together'],
          ['robonet ask temperature --needs room=attic', 'nodes with a label'],
          ['robonet ask security --anomalies', 'what one node has and the others have not: ports, risky files, settings'],
        ],
        exits: [[EXIT.ok, 'all answered'], [EXIT.partlyFailed, 'some refused'], [EXIT.tryAgain, 'some were silent, none refused'], noSuitableNode],
        run: async (invocation, context) => (await import('./ask-command.ts')).askNodes(invocation, context),
      },
    ],
  },
];
