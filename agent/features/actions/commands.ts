/** The actions commands. Their handlers load only when they run. */
import { machineFailed, machineOptions, notApproved } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { VerbSpec } from '#core/node/command-line/verb.ts';
import { putVerb } from './file-commands.ts';
import { type Action, type ActionName, ACTIONS } from './registry.ts';

const EXAMPLES: Readonly<Partial<Record<ActionName, NonNullable<VerbSpec['examples']>>>> = {
  reboot: [
    ['robonet reboot --on attic-pi', 'done when it is back'],
    ['robonet reboot --all --dry-run', 'who would be rebooted, in which order, and how many must approve'],
  ],
  shutdown: [['robonet shutdown --on shed-pi --reason "moves to the garage"', 'takes the word of a person at another voter, too']],
  'restart-service': [['robonet restart-service nginx --needs room=kitchen', 'on all with this label that run it']],
  'update-packages': [
    ['robonet update-packages --all', 'everywhere, one after the other; a node that fails stops the rest'],
    ['robonet update-packages openssl --on attic-pi', 'one package'],
  ],
};

const actionVerbs: readonly VerbSpec[] = ACTIONS.filter((action: Action) => action.isPart !== true).map(({ name, summary, input, needs, done }) => ({
  name,
  summary,
  description: `It takes the approval of the mesh (\`robonet policy\`), and each node checks that itself. A node must have: ${needs}. Done means: ${done}. A voter goes only while enough others are there; the first node that fails ends it.`,
  ...(input === null ? {} : { arguments: [{ form: input.form, text: input.text }] }),
  options: machineOptions,
  examples: EXAMPLES[name] ?? [],
  exits: [
    machineFailed,
    notApproved,
    ...(name === 'shutdown' ? [[EXIT.partlyFailed, 'a node said that it goes, and is still there'] as const] : []),
    [EXIT.unavailable, 'a node that was named cannot do it, or the agent is not running'],
    [EXIT.tryAgain, 'too few voters can be reached, or a node has not come back'],
  ],
  run: async (invocation, context) => (await import('./act-command.ts')).actOnNodes(name, invocation, context),
}));

export const commands: readonly CommandGroup[] = [
  { topic: 'Manage machines', commands: actionVerbs },
  { parent: 'file', commands: [putVerb] },
];
