/** The tasks commands. Their handlers load only when they run. */
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent, notApproved, highRiskOptions } from '#agent/cli/options.ts';
import { grantOf, grantOptions, variablesOf } from '#agent/cli/workload-options.ts';
import type { Outcome } from '#agent/platform/changes/change.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { type ArgumentSpec, dryRunOption, type OptionSpec, under } from '#core/node/command-line/verb.ts';
import { parseDuration } from '#core/terminal/duration.ts';
import { parseBytes } from '#core/terminal/size.ts';
import { PRIORITIES } from '#mesh/queue/job.ts';
import { parseShare } from './public/waves.ts';

const taskArgument: ArgumentSpec = {
  form: '<task>',
  text: 'the task ID; a prefix is enough on the node that submitted or ran it',
};
const followOption: OptionSpec = { flags: '--follow', text: 'with --json: print a document for each chunk of output' };
const skillArgument: ArgumentSpec = { form: '<skill>', text: 'a skill from the setting `skills`' };
const skillNodesOption: OptionSpec = {
  flags: '--on <node>',
  text: 'only on this node (repeatable)',
  repeatable: true,
  complete: nodeNames,
};
const outputOptions: readonly OptionSpec[] = [
  {
    flags: '--output <path>',
    text: 'bring back this file or folder from its working directory (repeatable)',
    repeatable: true,
  },
  {
    flags: '--output-dir <folder>',
    text: 'save them here instead of the current folder; from many nodes, in a subfolder for each',
  },
];
const unknown = [EXIT.unavailable, 'the outcome is unknown, or the agent is not running'] as const;

const skillOnNodes = (invocation: Invocation) => ({
  skill: invocation.argument(0) ?? '',
  on: invocation.texts('on'),
  reason: invocation.text('reason'),
});

/**
 * Returns the exit code `tryAgain` if a change skipped any node. The changes that use this skip only unreachable nodes.
 */
const tryAgainIfSkipped = (outcome: Outcome | undefined): ExitCode | undefined =>
  (outcome?.skipped ?? []).length > 0 ? EXIT.tryAgain : undefined;

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Run work',
    commands: [
      {
        name: 'run',
        summary: 'run a command once, on the best available node or on many',
        description:
          'Standard input is forwarded (with --all, a pipe or file goes to every node), and output, errors and the exit code come back. The command runs unprivileged in a sandbox with resource limits and its own working directory; its child processes end with it. --needs takes minimums (cores=4, memory=2G, disk=10G, trust=0.6), arch=arm64, gpu, a skill such as ai-inference, or a label such as room=attic. Nodes that are not yet trusted get work only if --on names them or --needs sets a trust level.',
        arguments: [
          {
            form: '[command...]',
            text: 'the program and its arguments, after --; no shell is used. With --script or --skill: the arguments',
            isForeign: true,
          },
        ],
        options: [
          ...under('Where', [
            {
              flags: '--needs <list>',
              text: 'requirements for the node (repeatable, or comma-separated)',
              repeatable: true,
            },
            {
              flags: '--federated',
              text: 'if no node meets --needs, use a federated mesh that does',
              conflicts: ['all', 'nodes', 'on'],
            },
            { flags: '--prefer <list>', text: 'like --needs, but only a preference', repeatable: true },
            {
              flags: '--on <node>',
              text: 'run on this node (repeatable with --all), or on this federated mesh',
              repeatable: true,
              complete: nodeNames,
            },
            { flags: '--why', text: 'show the matching nodes, their scores and the deciding factor' },
          ]),
          ...under('On many nodes', [
            {
              flags: '--all',
              text: 'run on every matching node and group identical results',
              conflicts: ['prefer', 'why', 'detach', 'repeatable', 'priority'],
            },
            {
              flags: '--nodes <nodes>',
              text: 'like --all, on this many of the best nodes (3, or 25%)',
              parse: parseShare,
              conflicts: ['all', 'on', 'detach', 'repeatable', 'priority'],
            },
            { flags: '--spread <label>', text: '--nodes: spread evenly over the values of this label, such as room' },
            {
              flags: '--canary <nodes>',
              text: '--all: run on this many first (3, or 10%), and continue only if all succeed',
              parse: parseShare,
            },
            { flags: '--batch <nodes>', text: '--all: run on this many at a time (3, or 25%)', parse: parseShare },
            {
              flags: '--max-failed <nodes>',
              text: '--all: stop after more than this many failures (3, or 10%; default with --canary or --batch: 0)',
              parse: parseShare,
            },
          ]),
          ...under('Input and limits', [
            {
              flags: '--file <path>',
              text: 'copy this local file into its working directory (repeatable)',
              repeatable: true,
            },
            {
              flags: '--from-store <name>',
              text: 'copy this file of the file store into its working directory; nodes that have the file are preferred (repeatable)',
              repeatable: true,
            },
            {
              flags: '--image <image>',
              text: 'run it in this container image, instead of its entry point',
              conflicts: ['skill', 'user', 'device', 'write', 'workdir', 'secret'],
            },
            {
              flags: '--script <path>',
              text: 'run this local script with the interpreter on its first line (default: sh)',
            },
            {
              flags: '--skill <name>',
              text: 'run a skill of a plugin, or one from the setting `skills`',
              conflicts: ['script'],
            },
            { flags: '--env <name=value>', text: 'set an environment variable (repeatable)', repeatable: true },
            { flags: '--no-input', text: 'do not read standard input, for example inside a `while read` loop' },
            { flags: '--memory <size>', text: "memory limit (default: half of the node's memory)", parse: parseBytes },
            {
              flags: '--timeout <duration>',
              text: 'stop it after this time, at most 24h',
              parse: parseDuration,
              default: 3_600_000,
              defaultText: '1h',
            },
          ]),
          ...under('Result files', [
            ...outputOptions,
            {
              flags: '--to-store <folder>',
              text: 'put them into this folder of the file store instead; from many nodes, in a subfolder for each',
              conflicts: ['outputDir'],
            },
          ]),
          ...grantOptions,
          ...under('Queueing and retries', [
            {
              flags: '--priority <level>',
              text: 'queue priority when all nodes are busy (default: normal)',
              choices: PRIORITIES,
            },
            {
              flags: '--repeatable',
              text: 'restart it on another node if its node fails; it cannot use --file or standard input',
            },
            { flags: '--detach', text: 'print the task ID and leave it running' },
          ]),
          { ...followOption, text: `${followOption.text}; on many nodes, print each result as it arrives` },
          dryRunOption,
        ],
        examples: [
          ['robonet run -- uname -a', 'anywhere'],
          ['robonet run --needs cores=4,memory=2G --why -- make -j4', 'pick a node and show why'],
          ['robonet run --on attic-pi -- sh -c "dmesg | tail"', 'use a shell on one node'],
          [
            'robonet run --on door-pi --device /dev/video0 --output door.jpg -- fswebcam door.jpg',
            'use a camera and fetch the picture',
          ],
          ['robonet run --script cleanup.sh --all -- /srv/cache', 'run a local script on every node'],
          ['robonet run --needs ai-inference -- python3 - < classify.py', 'a program from standard input'],
          [
            'robonet run --file model.bin --file classify.py -- python3 classify.py model.bin',
            'send local files with it',
          ],
          [
            'for f in *.wav; do robonet run --detach --repeatable -- convert "$f"; done',
            'submit many; they queue when all nodes are busy, and `robonet tasks` shows the queue',
          ],
          [
            'robonet run --all --timeout 10s -- uname -r',
            'on all nodes at once; identical results are grouped, and unresponsive nodes listed',
          ],
          [
            'robonet run --all --canary 1 --batch 25% --max-failed 10% -- ./convert',
            'on one node first, then a quarter at a time, until more than 10% fail',
          ],
        ],
        exits: [
          [EXIT.ok, "the command's own exit code"],
          [EXIT.failed, 'timed out, exceeded the output limit, or was cancelled'],
          [EXIT.partlyFailed, '--all: some failed'],
          [EXIT.tryAgain, 'no node accepts it, or the queue is full; --all: some nodes did not respond, none failed'],
          [EXIT.unavailable, 'no node meets the requirements, the outcome is unknown, or the agent is not running'],
        ],
        run: async (invocation, context) => (await import('./run-command.ts')).runCommand(invocation, context),
      },
      {
        name: 'task',
        summary: "show a task's output and exit code, from any node, for up to a day",
        arguments: [taskArgument],
        options: [followOption, ...outputOptions],
        examples: [
          ['robonet task 3fa9c2d10b6e77a4', 'replay the output; waits if the task is still running'],
          ['robonet task cancel 3fa9c2d10b6e77a4', 'stop it and its child processes'],
        ],
        exits: [[EXIT.ok, "the command's own exit code"], [EXIT.badInput, 'no such task'], unknown],
        verbs: [
          {
            name: 'cancel',
            summary: 'stop a task on any node; its output so far is kept',
            arguments: [taskArgument],
            options: [dryRunOption],
            examples: [['robonet task cancel 3fa9c2d10b6e77a4', 'from any node']],
            exits: [
              [EXIT.tryAgain, 'a node that may be running it is unreachable; it stops the task when it reconnects'],
              [EXIT.badInput, 'no such task'],
              agentSilent,
            ],
            run: changeCommand(
              async () => (await import('./public/cancel-change.ts')).cancelTask,
              (invocation) => ({ task: invocation.argument(0) ?? '' }),
              { document: 'task', exitCode: tryAgainIfSkipped },
            ),
          },
          {
            name: 'grant',
            summary: 'let a skill use an account, hardware devices, folders or secrets',
            description:
              'It replaces an earlier grant, and applies on the online nodes that have the skill. Whoever may run the skill chooses its arguments.',
            arguments: [skillArgument],
            options: [skillNodesOption, dryRunOption, ...grantOptions],
            examples: [
              [
                'robonet task grant snap --device /dev/video0 --write /srv/clips',
                '`robonet run --skill snap` then needs no approval',
              ],
            ],
            exits: [notApproved, agentSilent],
            run: changeCommand(
              async () => (await import('./changes.ts')).grantSkill,
              (invocation) => ({
                ...skillOnNodes(invocation),
                grant: grantOf(invocation) ?? {},
                secrets: variablesOf(invocation, 'secret'),
              }),
              { asks: 'always', document: 'task-grant' },
            ),
          },
          {
            name: 'revoke',
            summary: 'remove the grant of a skill',
            arguments: [skillArgument],
            options: [skillNodesOption, ...highRiskOptions],
            examples: [['robonet task revoke snap', 'later runs use the default sandbox']],
            exits: [notApproved, agentSilent],
            run: changeCommand(async () => (await import('./changes.ts')).revokeSkill, skillOnNodes, {
              asks: 'always',
              document: 'task-grant',
              exitCode: tryAgainIfSkipped,
            }),
          },
          {
            name: 'grants',
            summary: 'list the grants of skills',
            examples: [['robonet task grants', 'on all nodes']],
            exits: [[EXIT.tryAgain, 'a node did not respond'], agentSilent],
            run: async (invocation, context) => (await import('./grant-command.ts')).listGrants(invocation, context),
          },
        ],
        run: async (invocation, context) => (await import('./run-command.ts')).showTask(invocation, context),
      },
      {
        name: 'tasks',
        summary: "list queued tasks, and the last day's tasks submitted or run on this node",
        examples: [['robonet tasks --json | jq -r ".tasks[] | select(.exitCode != 0) | .id"', 'list failed tasks']],
        exits: [agentSilent],
        run: async (invocation, context) => (await import('./run-command.ts')).listTasks(invocation, context),
      },
    ],
  },
];
