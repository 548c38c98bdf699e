/** The workflow commands. Their handlers load only when they run. */
import { completer, COMPLETION } from '#agent/cli/connection.ts';
import { agentSilent, highRiskOptions } from '#agent/cli/options.ts';
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { type ArgumentSpec, dryRunOption, type OptionSpec, type VerbSpec } from '#core/node/command-line/verb.ts';
import { scheduleVerb } from './schedule-commands.ts';

const runNames = completer(async (client) => [
  ...new Set((await client.call('workflows.list', {}, COMPLETION)).runs.flatMap(({ id, workflow }) => [workflow, id])),
]);
const savedNames = completer(async (client) =>
  (await client.call('workflows.list', {}, COMPLETION)).workflows.map(({ name }) => name),
);

const fileArgument: ArgumentSpec = { form: '<file>', text: 'a workflow in YAML' };
const runArgument: ArgumentSpec = {
  form: '<run>',
  text: "its id or the beginning of it, or a workflow's name for its latest run",
  complete: runNames,
};
const inputOption: OptionSpec = { flags: '--input <name=value>', text: 'set an input (repeatable)', repeatable: true };
const detachOption: OptionSpec = { flags: '--detach', text: 'do not wait for the end' };
const invalid = [EXIT.badInput, 'the file has a mistake, or needs what the mesh lacks'] as const;
const unknown = [EXIT.badInput, 'no such run, or it is in the wrong state'] as const;
const failed = [EXIT.failed, 'the run failed or was cancelled'] as const;

const answer = (name: 'approve' | 'reject', summary: string): VerbSpec => ({
  name,
  summary,
  arguments: [runArgument, { form: '[step]', text: 'needed if several steps wait' }],
  options: [dryRunOption],
  examples: [
    [
      name === 'approve' ? 'robonet workflow approve release' : 'robonet workflow reject release',
      '`robonet status` lists the steps that wait',
    ],
  ],
  exits: [unknown, agentSilent],
  run: changeCommand(
    async () => (await import('./changes.ts')).decideStep,
    (invocation) => ({ run: invocation.argument(0) ?? '', step: invocation.argument(1), approved: name === 'approve' }),
    { document: 'workflow-approval' },
  ),
});

const verbs: readonly VerbSpec[] = [
  {
    name: 'check',
    summary: 'report the mistakes in a file by line, and start nothing',
    arguments: [fileArgument],
    options: [inputOption],
    examples: [['robonet workflow check backup.yaml', 'without an agent, nodes and needs are not checked']],
    exits: [invalid],
    run: async (invocation, context) => (await import('./file-command.ts')).checkFile(invocation, context),
  },
  {
    name: 'run',
    summary: 'run a file or a saved workflow, and show its live graph',
    arguments: [{ form: '<workflow>', text: 'a file, or the name of a saved workflow' }],
    options: [inputOption, detachOption, ...highRiskOptions],
    examples: [
      ['robonet workflow run hello.yaml', 'Ctrl-C leaves it running'],
      ['robonet workflow run backup --input folder=/srv/photos --detach', 'a saved workflow; prints the id of the run'],
    ],
    exits: [failed, invalid, agentSilent],
    run: async (invocation, context) => (await import('./file-command.ts')).runWorkflow(invocation, context),
  },
  {
    name: 'apply',
    summary: 'save a workflow in the mesh and enable its triggers',
    arguments: [fileArgument],
    options: highRiskOptions,
    examples: [['robonet workflow apply backup.yaml', 'again after an edit; unfinished runs keep their version']],
    exits: [invalid, agentSilent],
    run: async (invocation, context) => (await import('./file-command.ts')).applyFile(invocation, context),
  },
  {
    name: 'list',
    summary: 'show saved workflows and recent runs',
    arguments: [{ form: '[name]', text: 'only this workflow', complete: savedNames }],
    examples: [['robonet workflow list', 'works without a quorum']],
    exits: [agentSilent],
    run: async (invocation, context) => (await import('./run-command.ts')).listWorkflows(invocation, context),
  },
  {
    name: 'show',
    summary: 'show the graph of a run, its attempts and what was undone',
    arguments: [runArgument],
    options: [{ flags: '--watch', text: 'follow it until it ends' }],
    examples: [['robonet workflow show backup', 'the latest run of backup']],
    exits: [failed, unknown, agentSilent],
    run: async (invocation, context) => (await import('./run-command.ts')).showRun(invocation, context),
  },
  {
    name: 'logs',
    summary: 'print what the steps of a run wrote',
    arguments: [runArgument, { form: '[step]', text: 'only this step' }],
    examples: [['robonet workflow logs backup pack', 'every attempt of the step pack']],
    exits: [unknown, agentSilent],
    run: async (invocation, context) => (await import('./run-command.ts')).printLogs(invocation, context),
  },
  {
    name: 'cancel',
    summary: 'stop a run, then undo its finished steps in reverse order',
    arguments: [runArgument],
    options: [detachOption, dryRunOption],
    examples: [['robonet workflow cancel 3fa9c2d1', 'reports what was undone and what was not']],
    exits: [[EXIT.partlyFailed, 'a compensation failed'], unknown, agentSilent],
    run: async (invocation, context) => (await import('./run-command.ts')).cancel(invocation, context),
  },
  {
    name: 'retry',
    summary: 'run again, reusing the results of unchanged steps',
    arguments: [runArgument],
    options: [
      { flags: '--from <step>', text: 'also repeat this step and those after it' },
      { flags: '--file <file>', text: 'use this edited definition' },
      inputOption,
      detachOption,
      ...highRiskOptions,
    ],
    examples: [
      ['robonet workflow retry backup', 'only the steps that did not succeed'],
      ['robonet workflow retry 3fa9c2d1 --from verify --file backup.yaml', 'after correcting the file'],
    ],
    exits: [failed, unknown, agentSilent],
    run: async (invocation, context) => (await import('./file-command.ts')).retry(invocation, context),
  },
  answer('approve', 'let a waiting step succeed'),
  answer('reject', 'let a waiting step fail'),
  {
    name: 'remove',
    summary: 'remove a saved workflow and its triggers',
    arguments: [{ form: '<name>', text: 'the name of a saved workflow', complete: savedNames }],
    options: [dryRunOption],
    examples: [['robonet workflow remove backup', 'unfinished runs continue']],
    exits: [[EXIT.badInput, 'no such workflow'], agentSilent],
    run: changeCommand(
      async () => (await import('./public/saved-changes.ts')).removeWorkflow,
      (invocation) => ({ name: invocation.argument(0) ?? '' }),
      { document: 'workflow' },
    ),
  },
  {
    name: 'restore',
    summary: 'bring back a removed workflow, or the version before the saved one',
    arguments: [{ form: '<name>', text: 'as in `robonet timeline`', complete: savedNames }],
    options: highRiskOptions,
    examples: [['robonet workflow restore backup', 'you become its author']],
    exits: [[EXIT.badInput, 'this node has no earlier version'], agentSilent],
    run: async (invocation, context) => (await import('./run-command.ts')).takeOver('restore', invocation, context),
  },
  {
    name: 'adopt',
    summary: 'become the author of a saved workflow, so that it runs with your rights',
    arguments: [{ form: '<name>', text: 'the name of a saved workflow', complete: savedNames }],
    options: highRiskOptions,
    examples: [['robonet workflow adopt backup', 'after its author was revoked']],
    exits: [[EXIT.badInput, 'no such workflow'], agentSilent],
    run: async (invocation, context) => (await import('./run-command.ts')).takeOver('adopt', invocation, context),
  },
  {
    name: 'schema',
    summary: 'print the JSON Schema of workflow files',
    examples: [['robonet workflow schema > workflow.schema.json', 'for completion and checks in an editor']],
    run: async (_, context) => (await import('./file-command.ts')).printSchema(context),
  },
];

const workflowVerb: VerbSpec = {
  name: 'workflow',
  summary: 'run graphs of steps that survive the loss of any node',
  description:
    'A workflow is a YAML file with a name and steps. Its progress is kept in the key-value store, so another node continues when the coordinator fails.',
  examples: [
    ['robonet workflow run hello.yaml', 'run a file once'],
    ['robonet workflow apply backup.yaml', 'save it, so that its triggers start it'],
  ],
  verbs,
  run: async (invocation, context) => (await import('./run-command.ts')).listWorkflows(invocation, context),
};

export const commands: readonly CommandGroup[] = [{ topic: 'Run work', commands: [workflowVerb, scheduleVerb] }];
