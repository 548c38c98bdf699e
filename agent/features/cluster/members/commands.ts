/** The members commands. Their handlers load only when they run. */
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import { completer, COMPLETION, nodeNames } from '#agent/cli/connection.ts';
import { agentSilent, noStartOption, parseCount, peerOption, reasonOption, refused } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { type ArgumentSpec, dryRunOption } from '#core/node/command-line/verb.ts';
import { parseDuration } from '#core/terminal/duration.ts';
import { ADMISSION_MODES, TIMINGS, TRUST_PROFILES } from '#mesh/admission/roles.ts';

const requestNumbers = completer(async (client) => {
  const { approvals, requests } = await client.call('status', {}, COMPLETION);
  return [...approvals.map(({ id }) => id.slice(0, 8)), ...requests.map(({ fingerprint }) => fingerprint)];
});
const answerArgument: ArgumentSpec = {
  form: '<request>',
  text: "a machine's full fingerprint (XXXX-XXXX-XXXX-XXXX) or a command's 8-digit request ID",
  complete: requestNumbers,
};
const cannot = [
  EXIT.notPermitted,
  'the request is not pending, was already answered here, or this node cannot vote on it',
] as const;

export const commands: readonly CommandGroup[] = [
  {
    parent: 'requests',
    commands: [
      {
        name: 'cancel',
        summary: 'cancel a command that is waiting or rolling out',
        description:
          'Works on the node that issued the command, or anywhere as an admin. A step that has already started finishes.',
        arguments: [{ form: '<request>', text: 'its 8-digit ID from `robonet requests`' }],
        options: [dryRunOption],
        examples: [['robonet requests cancel 3fa9c2d1', 'no further node starts it']],
        exits: [agentSilent, [EXIT.notPermitted, 'it has ended, or is not yours'], [EXIT.badInput, 'no such request']],
        run: async (invocation, context) => (await import('./answer-command.ts')).cancelRequest(invocation, context),
      },
    ],
  },
  {
    topic: 'Inspect the mesh',
    commands: [
      {
        name: 'trust',
        summary: 'show how far this node trusts each other node, and why',
        arguments: [{ form: '[peer]', text: 'name, fingerprint or identity of a node', complete: nodeNames }],
        options: [
          { flags: '--explain', text: 'list the events behind the score' },
          { flags: '--export <file>', text: 'export the history for offline verification' },
          { flags: '--verify <file>', text: 'verify an exported history; needs no agent or network' },
        ],
        examples: [
          ['robonet trust', 'every peer with its score'],
          ['robonet trust attic-pi --explain', 'the events behind one score'],
          [
            'robonet trust attic-pi --export history.json && robonet trust --verify history.json',
            'recompute the score offline',
          ],
        ],
        exits: [agentSilent, [EXIT.badInput, 'no such node or file; --verify: the document is invalid']],
        run: async (invocation, context) => (await import('./trust-command.ts')).showTrust(invocation, context),
      },
    ],
  },
  {
    topic: 'Members',
    commands: [
      {
        name: 'init',
        summary: 'create a mesh with this node as its first member',
        arguments: [{ form: '<name>', text: 'the name of the mesh' }],
        options: [
          {
            flags: '--admission <mode>',
            text: 'who may join: approve (a person confirms), token (invitation only), closed, open',
            choices: ADMISSION_MODES,
            default: 'approve',
          },
          {
            flags: '--trust-profile <profile>',
            text: 'how fast trust grows',
            choices: TRUST_PROFILES,
            default: 'home',
          },
          {
            flags: '--timing <profile>',
            text: 'leader failover: about 2 s, longer if disks or links stall (adaptive, the default); 1-2 s (lan); 3-6 s (sdcard)',
            choices: TIMINGS,
          },
          {
            flags: '--operator <name:key>',
            text: 'the first admin, with a key from `robonet operator key`; default: you',
          },
          noStartOption,
          dryRunOption,
        ],
        examples: [
          ['robonet init home', 'a mesh of one; others join by invitation or approval'],
          ['robonet init rack --timing lan', 'all voters will have cables and fast disks'],
          ['robonet init lab --admission token --trust-profile lab', 'for experiments'],
        ],
        exits: [agentSilent, [EXIT.failed, 'this node already belongs to a mesh']],
        run: async (invocation, context) => (await import('./join-command.ts')).initMesh(invocation, context),
      },
      {
        name: 'join',
        summary: 'join this machine to an existing mesh',
        description:
          'With an invitation (--token-file), this node is admitted immediately. Without one, it sends a join request and waits until someone compares its fingerprint and approves it.',
        arguments: [{ form: '[mesh]', text: 'name or ID of the mesh (default: the only one discovered)' }],
        options: [
          { flags: '--token-file <file>', text: 'file with an invitation, - for standard input' },
          { flags: '--expect <fingerprint>', text: 'join only through the member with this fingerprint' },
          peerOption,
          {
            flags: '--wait <duration>',
            text: 'wait this long for membership; a bare number is seconds',
            parse: parseDuration,
          },
          noStartOption,
          dryRunOption,
        ],
        examples: [
          ['robonet join', 'request to join the only mesh on this LAN; approve it on a member'],
          [
            'ssh attic robonet invite | robonet join --token-file - --wait 30s',
            'join with an invitation; no approval is needed',
          ],
          [
            'robonet join home --peer 192.168.1.7 --expect ABCD-EFGH-IJKL-MNOP',
            "join through a given address and check the member's fingerprint",
          ],
        ],
        exits: [
          agentSilent,
          refused,
          [EXIT.tryAgain, 'not a member within --wait'],
          [EXIT.badInput, 'the invitation cannot be read'],
        ],
        run: async (invocation, context) => (await import('./join-command.ts')).joinMesh(invocation, context),
      },
      {
        name: 'invite',
        summary: 'create an invitation, with which a new machine can join',
        description:
          'Give the invitation to `robonet join --token-file` on the new machine. If you can reach that machine over SSH, `provision HOST` does all of this for you.',
        options: [
          {
            flags: '--role <role>',
            text: 'the role of the new member',
            choices: ['member', 'voter', 'observer'],
            default: 'member',
          },
          { flags: '--uses <count>', text: 'how many machines may use it', parse: parseCount, default: 1 },
          {
            flags: '--expires <duration>',
            text: 'how long it is valid',
            parse: parseDuration,
            default: 3_600_000,
            defaultText: '1h',
          },
          { flags: '--label <text>', text: 'a note for the list, for example the machine it is for' },
          { flags: '--remote', text: 'the machine joins as a remote device, which holds only its own apps and data' },
          { flags: '--unattended', text: 'for machines you do not control: they get rights only as they earn trust' },
          dryRunOption,
        ],
        examples: [
          ['robonet invite > token', 'only the invitation goes to standard output'],
          ['robonet invite --uses 5 --expires 2d --label classroom', 'one invitation for five machines'],
          ['robonet invite revoke 3fa9c2', 'it can no longer be used'],
        ],
        exits: [agentSilent, refused],
        verbs: [
          {
            name: 'list',
            summary: 'list usable invitations, without their secrets',
            examples: [['robonet invite list', 'id, role, uses left, expiry']],
            exits: [agentSilent],
            run: async (invocation, context) =>
              (await import('./admit-command.ts')).listInvitations(invocation, context),
          },
          {
            name: 'revoke',
            summary: 'revoke an invitation',
            arguments: [{ form: '<id>', text: 'its ID from `robonet invite list`, or a unique prefix' }],
            options: [dryRunOption],
            examples: [['robonet invite revoke 3fa9c2', 'it can no longer be used']],
            exits: [agentSilent, refused, [EXIT.badInput, 'no such invitation']],
            run: changeCommand(
              async () => (await import('./public/admission-changes.ts')).revokeInvitation,
              (invocation) => ({ tokenId: invocation.argument(0) ?? '' }),
              { document: 'revoked' },
            ),
          },
        ],
        run: async (invocation, context) => (await import('./admit-command.ts')).invite(invocation, context),
      },
    ],
  },
  {
    topic: 'Approvals and security',
    commands: [
      {
        name: 'approve',
        summary: 'approve a command that waits for approval, or admit a waiting machine',
        description:
          "`robonet requests` lists both. For a machine of your own, use `robonet node confirm`, which also gives it your apps' data and passwords.",
        arguments: [answerArgument],
        options: [
          { flags: '--replaces <node>', text: 'the member that this machine replaces; its identity is closed' },
          reasonOption,
          dryRunOption,
        ],
        examples: [
          ['robonet approve ABCD-EFGH-IJKL-MNOP', "the fingerprint on the machine's own screen"],
          ['robonet approve 3fa9c2d1', 'a command from `robonet requests`; run this on a voter'],
          [
            'robonet approve ABCD-EFGH-IJKL-MNOP --replaces attic-pi',
            'a reinstalled machine: new identity, trust 0, and the old one is closed',
          ],
        ],
        exits: [agentSilent, cannot, [EXIT.badInput, 'no such request']],
        run: async (invocation, context) => (await import('./admit-command.ts')).approve(invocation, context),
      },
      {
        name: 'deny',
        summary: 'refuse a command that waits for approval, or a waiting machine',
        arguments: [answerArgument],
        options: [reasonOption, dryRunOption],
        examples: [
          ['robonet deny ABCD-EFGH-IJKL-MNOP --reason "not ours"', 'the attempt is recorded'],
          ['robonet deny 3fa9c2d1 --reason "not during the party"', 'one denial stops the command on all nodes'],
        ],
        exits: [agentSilent, cannot, [EXIT.badInput, 'no such request']],
        run: async (invocation, context) => (await import('./admit-command.ts')).deny(invocation, context),
      },
    ],
  },
];
