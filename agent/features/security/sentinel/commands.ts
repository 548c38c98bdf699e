import { agentSilent, nodeArgument, notApproved } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';
import { parseDuration } from '#core/terminal/duration.ts';

const noSuchNode = [EXIT.badInput, 'no such node'] as const;

const subcommands: readonly VerbSpec[] = [
  {
    name: 'status',
    summary: 'show how this node judges each peer',
    examples: [
      ['robonet sentinel status', 'one line per peer'],
      ['robonet sentinel status --json', 'with all reports'],
    ],
    exits: [agentSilent],
    run: async (invocation, context) => (await import('./sentinel-command.ts')).status(invocation, context),
  },
  {
    name: 'explain',
    summary: 'show what a node did, who agrees and what happens next',
    arguments: [nodeArgument],
    examples: [
      ['robonet sentinel explain attic-pi', 'after an alert'],
      ['robonet sentinel explain attic-pi --json', 'with the signed evidence'],
    ],
    exits: [agentSilent, noSuchNode],
    run: async (invocation, context) => (await import('./sentinel-command.ts')).explain(invocation, context),
  },
  {
    name: 'undo',
    summary: "revert a node's changes to apps, data and definitions",
    description:
      'Lists the changes, and asks before it reverts them. What others have changed since is left alone. The node may be banned or removed.',
    arguments: [nodeArgument],
    options: [
      { flags: '--since <duration>', text: 'how far back, such as 2h (required)', parse: parseDuration },
      {
        flags: '--unverified',
        text: 'also revert changes that name an operator whose signature this node has not seen',
      },
      { flags: '--keep-data', text: 'leave the data in volumes as it is' },
      { flags: '--keep-nodes', text: 'do not ban the machines that it admitted without a key' },
      { flags: '--yes', text: 'do not ask for confirmation' },
      dryRunOption,
    ],
    examples: [
      ['robonet sentinel undo attic-pi --since 2h --dry-run', 'only list them'],
      ['robonet sentinel undo attic-pi --since 2h', 'list and revert them'],
    ],
    exits: [
      [EXIT.failed, 'a part could not be reverted, or a service does not run afterwards'],
      [EXIT.partlyFailed, 'a change was left as it is; the reason is listed'],
      agentSilent,
      noSuchNode,
    ],
    run: async (invocation, context) => (await import('./sentinel-command.ts')).undo(invocation, context),
  },
  {
    name: 'release',
    summary: "end a node's notices, alert, quarantine or disconnect",
    description: 'Its history is kept, and its baseline is learnt anew. Without --local this is a high-risk command.',
    arguments: [nodeArgument],
    options: [
      {
        flags: '--local',
        text: "on this node only: needs no quorum, and ignores other observers' reports for an hour",
      },
      dryRunOption,
    ],
    examples: [
      ['robonet sentinel release attic-pi', 'on all nodes'],
      ['robonet sentinel release attic-pi --local', 'when the voters cannot be reached'],
    ],
    exits: [agentSilent, notApproved, noSuchNode],
    run: async (invocation, context) => (await import('./sentinel-command.ts')).release(invocation, context),
  },
  {
    name: 'mode',
    summary: 'enforce restrictions, or only observe',
    description: 'Applies to the whole mesh. This is a high-risk command.',
    arguments: [{ form: '<mode>', text: 'whether Sentinel restricts members', choices: ['enforce', 'observe'] }],
    options: [dryRunOption],
    examples: [
      ['robonet sentinel mode observe', 'raise alerts, but restrict nobody'],
      ['robonet sentinel mode enforce', 'the default'],
    ],
    exits: [agentSilent, notApproved],
    run: async (invocation, context) => (await import('./sentinel-command.ts')).setMode(invocation, context),
  },
];

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Approvals and security',
    commands: [
      {
        name: 'sentinel',
        summary: 'inspect nodes that behave unusually, and lift their restrictions',
        examples: [
          ['robonet sentinel status', 'how this node judges each peer'],
          ['robonet sentinel explain attic-pi', 'the evidence about one'],
        ],
        verbs: subcommands,
      },
    ],
  },
];
