/** The tasks commands. Their handlers load only when they run. */
import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent, nodeArgument, notApproved, operationOptions, refused } from '#agent/cli/options.ts';
import { grantOptions } from '#agent/cli/workload-options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { type ArgumentSpec, dryRunOption, type OptionSpec, under } from '#core/node/command-line/verb.ts';
import { parseDuration } from '#core/terminal/duration.ts';
import { parseBytes } from '#core/terminal/size.ts';
import { PRIORITIES } from '#mesh/queue/job.ts';
import { parseShare } from './waves.ts';

const taskArgument: ArgumentSpec = { form: '<task>', text: 'its number; on the node that asked or ran it the first digits are enough' };
const followOption: OptionSpec = { flags: '--follow', text: 'with --json: a document for each piece of output as it comes' };
const skillArgument: ArgumentSpec = { form: '<skill>', text: 'a skill from the setting `skills`' };
const skillNodesOption: OptionSpec = { flags: '--on <node>', text: 'only on this node (repeatable)', repeatable: true, complete: nodeNames };
const outputOptions: readonly OptionSpec[] = [
  { flags: '--output <path>', text: 'bring back this file or folder from its working directory (repeatable)', repeatable: true },
  { flags: '--output-dir <folder>', text: 'save them here instead of the current folder; from many nodes, in a subfolder for each' },
];
const unknown = [EXIT.unavailable, 'the outcome is unknown, or the agent is not running'] as const;

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Run work',
    commands: [
      {
        name: 'run',
        summary: 'run a command on the node that fits best',
        description:
          'Standard input goes in (with --all, a pipe or file goes to every node); output, errors and exit code come back as if it had run here. It runs without rights, within limits, in a folder of its own, and everything that it starts ends with it. Needs: cores=4, memory=2G, disk=10G, trust=0.6 (at least), arch=arm64, gpu, a skill such as ai-inference, or a label such as room=attic. Nodes that are not trusted yet get work only where --on names them or the needs say how much trust is enough.',
        arguments: [
          { form: '[command...]', text: 'after --, the program first; no shell reads it. With --script or --skill: what that is given', isForeign: true },
        ],
        options: [
          ...under('Where', [
            { flags: '--needs <list>', text: 'what the node must have (repeatable, or separated by commas)', repeatable: true },
            { flags: '--prefer <list>', text: 'the same, where there is a choice', repeatable: true },
            { flags: '--on <node>', text: 'this very node (with --all: repeatable)', repeatable: true, complete: nodeNames },
            { flags: '--why', text: 'say which nodes fit, their points, and what decided' },
          ]),
          ...under('On many nodes', [
            {
              flags: '--all',
              text: 'on every node that has what is needed, equal results together',
              conflicts: ['prefer', 'why', 'detach', 'repeatable', 'priority'],
            },
            {
              flags: '--nodes <nodes>',
              text: 'like --all, on the best so many of them (3, or 25%)',
              parse: parseShare,
              conflicts: ['all', 'on', 'detach', 'repeatable', 'priority'],
            },
            { flags: '--spread <label>', text: '--nodes: evenly over the values of this label, such as room' },
            { flags: '--canary <nodes>', text: '--all: on so many first (3, or 10%), and on the others only where all of these did well', parse: parseShare },
            { flags: '--batch <nodes>', text: '--all: on so many at one time (3, or 25%)', parse: parseShare },
            {
              flags: '--max-failed <nodes>',
              text: '--all: go no further where it fails on more (3, or 10%; default with --canary or --batch: 0)',
              parse: parseShare,
            },
          ]),
          ...under('What it gets', [
            { flags: '--file <path>', text: 'a file of this machine that it finds in its folder (repeatable)', repeatable: true },
            {
              flags: '--from-store <name>',
              text: 'a stored object that it finds in its folder; nodes that hold it are preferred (repeatable)',
              repeatable: true,
            },
            { flags: '--script <path>', text: 'run this file of this machine, by the interpreter that its first line names (default: sh)' },
            { flags: '--skill <name>', text: 'run a skill of a plugin, or one from the setting `skills`', conflicts: ['script'] },
            { flags: '--env <name=value>', text: 'a variable for it (repeatable)', repeatable: true },
            { flags: '--no-input', text: 'leave standard input alone, for example in a loop that reads it' },
            { flags: '--memory <size>', text: "the most that it may take (default: half of the node's)", parse: parseBytes },
            { flags: '--timeout <duration>', text: 'stop it after this time, at most 24h', parse: parseDuration, default: 3_600_000, defaultText: '1h' },
          ]),
          ...under('Result files', [
            ...outputOptions,
            {
              flags: '--to-store <folder>',
              text: 'put them into this folder of the store instead; from many nodes, in a subfolder for each',
              conflicts: ['outputDir'],
            },
          ]),
          ...grantOptions,
          ...under('When it has to wait, or its node is lost', [
            { flags: '--priority <level>', text: 'who goes first where there is no room for all (default: normal)', choices: PRIORITIES },
            { flags: '--repeatable', text: 'begin it again on another node where its own is lost; it gets neither files nor standard input' },
            { flags: '--detach', text: 'print the number of the task and leave it running' },
          ]),
          { ...followOption, text: `${followOption.text}; on many nodes: each result as it comes` },
          dryRunOption,
        ],
        examples: [
          ['robonet run -- uname -a', 'anywhere'],
          ['robonet run --needs cores=4,memory=2G --why -- make -j4', 'where it fits, and why there'],
          ['robonet run --on attic-pi -- sh -c "dmesg | tail"', 'one node; a shell where one is wanted'],
          ['robonet run --on door-pi --device /dev/video0 --output door.jpg -- fswebcam door.jpg', 'use a camera and fetch the picture'],
          ['robonet run --script cleanup.sh --all -- /srv/cache', 'a script from here, everywhere'],
          ['robonet run --needs ai-inference -- python3 - < classify.py', 'a program from standard input'],
          ['robonet run --file model.bin --file classify.py -- python3 classify.py model.bin', 'with files from here'],
          [
            'for f in *.wav; do robonet run --detach --repeatable -- convert "$f"; done',
            'many at once: those that find no room wait, and `robonet tasks` shows their places',
          ],
          ['robonet run --all --timeout 10s -- uname -r', 'everywhere at once; equal results stand together, silent nodes are named'],
          ['robonet run --all --canary 1 --batch 25% --max-failed 10% -- ./convert', 'on one, then on a quarter at a time, as long as it does well'],
        ],
        exits: [
          [EXIT.ok, 'the exit code of the command, whatever it is'],
          [EXIT.failed, 'ended: by its time, its output, or a person'],
          [EXIT.partlyFailed, '--all: some failed'],
          [EXIT.tryAgain, 'no node takes it, or the queue is full; --all: some were silent, none failed'],
          [EXIT.unavailable, 'no node has what is needed, the outcome is unknown, or the agent is not running'],
        ],
        run: async (invocation, context) => (await import('./run-command.ts')).runCommand(invocation, context),
      },
      {
        name: 'task',
        summary: 'the output and exit code of a task, from any node, for a day',
        arguments: [taskArgument],
        options: [followOption, ...outputOptions],
        examples: [
          ['robonet task 3fa9c2d10b6e77a4', 'again what `robonet run` showed; waits where it still runs'],
          ['robonet task cancel 3fa9c2d10b6e77a4', 'end it, with everything that it has started'],
        ],
        exits: [[EXIT.ok, 'the exit code of the command, whatever it is'], [EXIT.badInput, 'no such task'], unknown],
        verbs: [
          {
            name: 'cancel',
            summary: 'end a task wherever it runs; what it has written is kept',
            arguments: [taskArgument],
            options: [dryRunOption],
            examples: [['robonet task cancel 3fa9c2d10b6e77a4', 'from any node']],
            exits: [[EXIT.tryAgain, 'a node that may run it could not be reached: it ends it when it is back'], [EXIT.badInput, 'no such task'], agentSilent],
            run: async (invocation, context) => (await import('./run-command.ts')).cancelTask(invocation, context),
          },
          {
            name: 'grant',
            summary: 'give a skill a user, devices, folders or secrets',
            description: 'It replaces an earlier grant, and applies on the online nodes that have the skill. Whoever may run the skill chooses its arguments.',
            arguments: [skillArgument],
            options: [skillNodesOption, dryRunOption, ...grantOptions],
            examples: [['robonet task grant snap --device /dev/video0 --write /srv/clips', '`robonet run --skill snap` then needs no approval']],
            exits: [notApproved, agentSilent],
            run: async (invocation, context) => (await import('./grant-command.ts')).grantSkill(invocation, context),
          },
          {
            name: 'revoke',
            summary: 'remove the grant of a skill',
            arguments: [skillArgument],
            options: [skillNodesOption, ...operationOptions],
            examples: [['robonet task revoke snap', 'later runs use the default sandbox']],
            exits: [notApproved, agentSilent],
            run: async (invocation, context) => (await import('./grant-command.ts')).revokeSkill(invocation, context),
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
        summary: 'what waits here, and what was run from here or on this node in the last day',
        examples: [['robonet tasks --json | jq -r ".tasks[] | select(.exitCode != 0) | .id"', 'those that failed']],
        exits: [agentSilent],
        run: async (invocation, context) => (await import('./run-command.ts')).listTasks(invocation, context),
      },
    ],
  },
  {
    parent: 'node',
    commands: [
      {
        name: 'drain',
        summary: 'take a node out of service, and say when it is safe to unplug',
        description:
          'Nothing new begins there, what runs comes to its end, results that no other node has are copied, and the mesh gives its vote to another one. From another node this takes the approval of the voters, which they give by themselves.',
        arguments: [nodeArgument],
        options: [{ flags: '--undo', text: 'back into service' }, { flags: '--no-wait', text: 'only begin; run it again to see how far it is' }, dryRunOption],
        examples: [
          ['robonet node drain attic-pi', 'waits until it is safe to unplug; Ctrl-C ends the waiting only'],
          ['robonet node drain attic-pi --undo', 'it works again'],
          ['robonet approve ABCD-EFGH-IJKL-MNOP --replaces attic-pi', 'its replacement takes its name and role'],
        ],
        exits: [
          [EXIT.ok, 'safe to unplug; with --no-wait: it has begun'],
          [EXIT.failed, 'it went off too early; what was put at risk is listed'],
          [EXIT.badInput, 'no such node'],
          [EXIT.unavailable, 'it cannot be reached, or the agent is not running'],
          refused,
        ],
        run: async (invocation, context) => (await import('./drain-command.ts')).drainNode(invocation, context),
      },
    ],
  },
];
