import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent, notApproved, reasonOption } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type OptionSpec, type VerbSpec } from '#core/node/command-line/verb.ts';
import { rolloutOptions } from './public/options.ts';

const keyArgument = { form: '<key>', text: 'a setting such as log_level, or a map entry such as folders.clips' };
const nodeOption: OptionSpec = { flags: '--node <node>', text: 'only this node', complete: nodeNames };
const changeOptions = [...rolloutOptions, reasonOption, dryRunOption];
const layerOptions: readonly OptionSpec[] = [
  nodeOption,
  { flags: '--label <key=value>', text: 'all nodes with this label', conflicts: ['node'] },
  ...changeOptions,
];
const exits: NonNullable<VerbSpec['exits']> = [
  agentSilent,
  notApproved,
  [EXIT.badInput, 'invalid; no node was changed'],
  [EXIT.failed, 'the rollout was reverted'],
];

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Data and configuration',
    commands: [
      {
        name: 'config',
        summary: 'change settings for the mesh, a label or a node, without a restart',
        examples: [['robonet config set log_level debug', 'on every node']],
        verbs: [
          {
            name: 'set',
            summary: 'change a setting',
            description:
              'A value for one node overrides a value for a label, which overrides the value for the whole mesh. Network settings are always staged, and a node that they cut off reverts by itself.',
            arguments: [
              keyArgument,
              { form: '<value>', text: 'text, a number, true or false, a,b or YAML such as [a, b]' },
            ],
            options: layerOptions,
            examples: [
              ['robonet config set log_level debug', 'on every node'],
              ['robonet config set folders.clips /srv/clips --label role=camera', 'on nodes with a label'],
              ['robonet config set tasks_per_user 8 --canary attic-pi', 'in stages'],
            ],
            exits,
            run: async (invocation, context) => (await import('./change-command.ts')).setOrUnset(invocation, context),
          },
          {
            name: 'get',
            summary: 'show one setting on all nodes, or all settings of one node',
            arguments: [{ ...keyArgument, form: '[key]' }],
            options: [nodeOption],
            examples: [
              ['robonet config get', 'every setting of this node'],
              ['robonet config get log_level --node attic-pi', 'only the value'],
            ],
            exits: [agentSilent],
            run: async (invocation, context) => (await import('./show-command.ts')).get(invocation, context),
          },
          {
            name: 'unset',
            summary:
              'remove the value of a setting for a node, a label or the mesh, so that the more general value applies',
            arguments: [keyArgument],
            options: layerOptions,
            examples: [
              ['robonet config unset log_level --node attic-pi', 'back to the value of its label or the mesh'],
            ],
            exits,
            run: async (invocation, context) => (await import('./change-command.ts')).setOrUnset(invocation, context),
          },
          {
            name: 'explain',
            summary: 'show where a setting is set (mesh, label or node), and which value applies',
            arguments: [keyArgument],
            options: [nodeOption],
            examples: [['robonet config explain log_level --node attic-pi', 'why it has this value']],
            exits: [agentSilent],
            run: async (invocation, context) => (await import('./show-command.ts')).explain(invocation, context),
          },
          {
            name: 'history',
            summary: 'show who changed what, and when',
            arguments: [{ ...keyArgument, form: '[key]' }],
            examples: [['robonet config history', 'newest first']],
            exits: [agentSilent],
            run: async (invocation, context) => (await import('./show-command.ts')).history(invocation, context),
          },
          {
            name: 'rollback',
            summary: 'return to an earlier version, or cancel a rollout',
            arguments: [
              { form: '[version]', text: 'from `robonet config history`; default: the one before the last change' },
            ],
            options: changeOptions,
            examples: [
              ['robonet config rollback', 'undo the last change'],
              ['robonet config rollback 12 --dry-run', 'what differs from version 12'],
            ],
            exits,
            run: async (invocation, context) => (await import('./change-command.ts')).rollback(invocation, context),
          },
        ],
      },
    ],
  },
];
