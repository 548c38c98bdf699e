/** The commands that set a node's name, labels and expected absence. */
import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent, nodeArgument, notApproved, reasonOption } from '#agent/cli/options.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';
import { parseDuration } from '#core/terminal/duration.ts';

const exits: NonNullable<VerbSpec['exits']> = [
  agentSilent,
  notApproved,
  [EXIT.badInput, 'invalid; no node was changed'],
  [EXIT.failed, 'the rollout was reverted'],
];

const away: VerbSpec = {
  name: 'away',
  summary: 'set how long a node may be offline before that is reported',
  description:
    "The time applies to every later absence too. Setting it needs an admin. Without a node's name, the command lists the nodes that may be away.",
  arguments: [{ form: '[node...]', text: 'names of nodes that do not vote', complete: nodeNames }],
  options: [
    { flags: '--for <duration>', text: 'how long the nodes may be offline, such as 7d', parse: parseDuration },
    { flags: '--undo', text: 'end the allowance, so that an absence is reported as usual', conflicts: ['for'] },
    dryRunOption,
  ],
  examples: [['robonet node away van --for 7d', 'alert only after a week without contact']],
  exits: [agentSilent, notApproved],
  run: async (invocation, context) => (await import('./away-command.ts')).runAway(invocation, context),
};

export const settingCommands: readonly VerbSpec[] = [
  {
    name: 'rename',
    summary: 'give a node another name in the mesh',
    arguments: [nodeArgument, { form: '<name>', text: 'letters, digits, - and _' }],
    options: [reasonOption, dryRunOption],
    examples: [['robonet node rename raspberrypi attic-pi', 'its host name stays the same']],
    exits,
    run: async (invocation, context) => (await import('./naming-command.ts')).rename(invocation, context),
  },
  {
    name: 'label',
    summary: 'add, change or remove labels of a node',
    arguments: [nodeArgument, { form: '<labels...>', text: 'KEY=VALUE to set, KEY- to remove' }],
    options: [reasonOption, dryRunOption],
    examples: [
      ['robonet node label attic-pi room=attic role=camera', 'for --needs and --label'],
      ['robonet node label attic-pi role-', 'remove one'],
    ],
    exits,
    run: async (invocation, context) => (await import('./naming-command.ts')).label(invocation, context),
  },
  away,
];
