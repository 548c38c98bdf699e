/** The commands that move a node's work to other nodes. */
import { clientOfOtherMember } from '#agent/cli/other-member.ts';
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import { nodeArgument, refused } from '#agent/cli/options.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';

export const drainCommands: readonly VerbSpec[] = [
  {
    name: 'drain',
    summary: 'move work and data off a node, so that you can unplug it for a while',
    description:
      "The node stays a member; to remove it for good, use `robonet node retire`. It accepts no new work, finishes its tasks and pool jobs, waits for its services to move, copies results that no other node has, and hands over its vote. The command names the folders whose data stays behind, and says when the node is safe to unplug. Draining from another node needs the voters' approval, which is automatic.",
    arguments: [nodeArgument],
    options: [
      { flags: '--undo', text: 'return the node to service' },
      { flags: '--no-wait', text: 'start draining and return; run it again to see progress' },
      dryRunOption,
    ],
    examples: [
      ['robonet node drain attic-pi', 'waits until it is safe to unplug; Ctrl-C stops waiting, not the drain'],
      ['robonet node drain attic-pi --undo', 'it accepts tasks again'],
      ['robonet approve ABCD-EFGH-IJKL-MNOP --replaces attic-pi', 'its replacement takes its name and role'],
    ],
    exits: [
      [EXIT.ok, 'safe to unplug; with --no-wait: the drain has started'],
      [EXIT.failed, 'the node went offline too early; the affected work is listed'],
      [EXIT.badInput, 'no such node'],
      [EXIT.unavailable, 'the node is unreachable, or the agent is not running'],
      refused,
    ],
    run: changeCommand(
      async () => (await import('./public/drain-changes.ts')).drainNode,
      (invocation) => ({
        node: invocation.argument(0) ?? '',
        isOver: invocation.flag('undo'),
        waits: invocation.flag('wait'),
      }),
      { document: 'drain' },
    ),
  },
  {
    name: 'remote',
    summary: 'make a node a remote device, which holds only its own apps and data',
    description:
      "Use this before you take a node to a place where it could be stolen. The node first hands over its vote, its stored files and the apps that are not meant for it. The command lists the keys that the node knew, which you should replace. It needs an admin's key. After Ctrl-C, the mesh still finishes the change.",
    arguments: [nodeArgument],
    options: [
      { flags: '--undo', text: 'make it an ordinary member again' },
      { flags: '-y, --yes', text: 'do not ask for confirmation' },
      dryRunOption,
    ],
    examples: [
      ['robonet node remote cabin', 'before you take it away'],
      ['robonet node remote cabin --undo', 'once it is back for good'],
    ],
    exits: [[EXIT.badInput, 'no such node'], [EXIT.unavailable, 'the agent is not running'], refused],
    run: changeCommand(
      async () => (await import('./public/drain-changes.ts')).markRemote,
      (invocation) => ({ node: invocation.argument(0) ?? '', remote: !invocation.flag('undo') }),
      { asks: 'always', connect: clientOfOtherMember, document: 'node-remote' },
    ),
  },
  {
    name: 'retire',
    summary: 'remove a working node for good, after moving its work and data away',
    description:
      'The command refuses if the node has data that cannot move. After Ctrl-C, the mesh still finishes the removal. To unplug a node only for a while, use `robonet node drain`. For a dead node, use `robonet node forget`, and for a stolen one `robonet node bar`. roboNet stays installed on the machine.',
    arguments: [nodeArgument],
    options: [{ flags: '-y, --yes', text: 'do not ask for confirmation' }, dryRunOption],
    examples: [['robonet node retire attic-pi', 'ends when it is safe to unplug']],
    exits: [
      [EXIT.badInput, 'no such node'],
      [EXIT.unavailable, 'the node is unreachable, or the agent is not running'],
      [EXIT.notPermitted, 'the node has data that cannot move, or the mesh or an operator refused it'],
    ],
    run: changeCommand(
      async () => (await import('./public/drain-changes.ts')).retireNode,
      (invocation) => ({ node: invocation.argument(0) ?? '' }),
      { asks: 'always', connect: clientOfOtherMember, document: 'node' },
    ),
  },
];
