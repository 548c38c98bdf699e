/** The actions commands. Their handlers load only when they run. */
import { machineFailed, machineOptions, notApproved } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { VerbSpec } from '#core/node/command-line/verb.ts';
import { putVerb } from './file-commands.ts';
import { type Action, type ActionName, ACTIONS } from './public/registry.ts';

const EXAMPLES: Readonly<Partial<Record<ActionName, NonNullable<VerbSpec['examples']>>>> = {
  reboot: [
    ['robonet reboot --on attic-pi', 'returns when the node is back'],
    ['robonet reboot --all --dry-run', 'show the nodes, their order and the approvals needed'],
  ],
  shutdown: [
    [
      'robonet shutdown --on shed-pi --reason "moves to the garage"',
      'an admin, or a person on another voter, must approve it',
    ],
  ],
  'restart-service': [
    ['robonet restart-service nginx --needs room=kitchen', 'on every node with this label that runs nginx'],
  ],
  'update-packages': [
    ['robonet update-packages --all', 'one node at a time; stops at the first failure'],
    ['robonet update-packages openssl --on attic-pi', 'one package'],
  ],
};

/** Sentences for an action's help that name the commands for similar jobs. */
const ALTERNATIVES: Readonly<Partial<Record<ActionName, string>>> = {
  reboot:
    ' A command that runs on the rebooting node itself ends with that node, so run it on another machine to learn the result.',
  shutdown: ' To move the apps and data off a node first, use `robonet node drain`.',
  'restart-service': ' To restart an app, use `robonet app restart`.',
  'update-packages':
    ' To update on a schedule, use `robonet auto-update nodes`. To update roboNet itself, use `robonet update start`.',
};

const actionVerbs: readonly VerbSpec[] = ACTIONS.filter((action: Action) => action.isPart !== true).map(
  ({ name, summary, input, needs, done }) => ({
    name,
    summary,
    description: `Needs approval (see \`robonet policy\`), which each node verifies. A node needs ${needs}. It succeeds when ${done}. A voter is taken down only while the others keep quorum. The rollout stops at the first failure.${ALTERNATIVES[name] ?? ''}`,
    ...(input === null ? {} : { arguments: [{ form: input.form, text: input.text }] }),
    options: machineOptions,
    examples: EXAMPLES[name] ?? [],
    exits: [
      machineFailed,
      notApproved,
      [
        EXIT.partlyFailed,
        `an offline node was left out${name === 'shutdown' ? ', or a node accepted the shutdown but is still online' : ''}`,
      ],
      [EXIT.unavailable, 'a named node cannot run it, or the agent is not running'],
      [EXIT.tryAgain, 'too few voters are reachable, or a node has not come back'],
    ],
    run: async (invocation, context) => (await import('./act-command.ts')).runAction(name, invocation, context),
  }),
);

export const commands: readonly CommandGroup[] = [
  { topic: 'Manage machines', commands: actionVerbs },
  { parent: 'file', commands: [putVerb] },
];
