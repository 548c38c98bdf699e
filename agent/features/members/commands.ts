/** The members commands. Their handlers load only when they run. */
import { completer, COMPLETION, nodeNames } from '#agent/cli/connection.ts';
import { agentSilent, nodeArgument, noStartOption, parseCount, peerOption, reasonOption, refused } from '#agent/cli/options.ts';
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
  text: 'a machine by all 16 characters of its fingerprint, XXXX-XXXX-XXXX-XXXX; a command by its 8 digits',
  complete: requestNumbers,
};
const cannot = [EXIT.notPermitted, 'it does not wait, was answered here already, or this node has no say in it'] as const;

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Inspect the mesh',
    commands: [
      {
        name: 'node',
        summary: 'one node from close by; take one out of service, forget or bar one',
        arguments: [nodeArgument],
        options: [{ flags: '--ping <count>', text: 'measure the round trip over the link so many times', parse: parseCount }],
        examples: [
          ['robonet node attic-pi', 'machine, skills, conditions with start, end and worst value'],
          ['robonet node attic-pi --ping 20', 'and round-trip times'],
          ['robonet node drain attic-pi', 'before it is unplugged'],
          ['robonet node forget attic-pi', 'remove a member that will not come back'],
          ['robonet node close attic-pi', 'the same for one whose keys are gone, told as such'],
        ],
        exits: [agentSilent, [EXIT.badInput, 'no such node']],
        verbs: [
          {
            name: 'forget',
            summary: 'remove a member that will not come back',
            arguments: [nodeArgument],
            options: [dryRunOption],
            examples: [['robonet node forget attic-pi --dry-run', 'says what would be removed']],
            exits: [agentSilent, refused, [EXIT.badInput, 'no such node']],
            run: async (invocation, context) => (await import('./node-command.ts')).forgetNode(invocation, context),
          },
          {
            name: 'close',
            summary: 'close the identity of a member that lost its keys',
            description: 'Run on a voter. Every node refuses the identity from then on and shows it as closed, with date and successor.',
            arguments: [nodeArgument],
            options: [{ flags: '--replaced-by <node>', text: 'the member that has taken its place' }, dryRunOption],
            examples: [
              ['robonet node close attic-pi --replaced-by attic-pi-2', 'after the machine came back with a new identity'],
              ['robonet approve ABCD-EFGH-IJKL-MNOP --replaces attic-pi', 'the same in one step, when it asks to join'],
            ],
            exits: [agentSilent, refused, [EXIT.badInput, 'no such node']],
            run: async (invocation, context) => (await import('./node-command.ts')).closeNode(invocation, context),
          },
        ],
        run: async (invocation, context) => (await import('./node-command.ts')).showNode(invocation, context),
      },
      {
        name: 'trust',
        summary: 'how far this node trusts others, and why',
        arguments: [{ form: '[peer]', text: 'name, fingerprint or identity of a node', complete: nodeNames }],
        options: [
          { flags: '--explain', text: 'list the events from which the score follows' },
          { flags: '--export <file>', text: 'write the history for the offline check' },
          { flags: '--verify <file>', text: 'recompute an exported history; needs no agent and no network' },
        ],
        examples: [
          ['robonet trust', 'every peer with its score'],
          ['robonet trust attic-pi --explain', 'the events behind one score'],
          ['robonet trust attic-pi --export history.json && robonet trust --verify history.json', 'the same number, recomputed'],
        ],
        exits: [agentSilent, [EXIT.badInput, 'no such node or file; --verify: the document does not hold']],
        run: async (invocation, context) => (await import('./node-command.ts')).showTrust(invocation, context),
      },
    ],
  },
  {
    topic: 'Members',
    commands: [
      {
        name: 'init',
        summary: 'found a mesh with this node as its first member',
        arguments: [{ form: '<name>', text: 'what the mesh is called' }],
        options: [
          {
            flags: '--admission <mode>',
            text: 'who may join: approve (a person confirms), token (invitation only), closed, open',
            choices: ADMISSION_MODES,
            default: 'approve',
          },
          { flags: '--trust-profile <profile>', text: 'how fast trust grows', choices: TRUST_PROFILES, default: 'home' },
          {
            flags: '--timing <profile>',
            text: 'leader failover: about 2 s, longer if disks or links stall (adaptive, the default); 1-2 s (lan); 3-6 s (sdcard)',
            choices: TIMINGS,
          },
          { flags: '--operator <name:key>', text: 'the first admin, with a key from `robonet operator key`; default: you' },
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
        summary: 'become a member of a mesh',
        description:
          'With an invitation (--token-file) this node is admitted at once. Without one it asks a member and waits until a person has compared its fingerprint and approved it.',
        arguments: [{ form: '[mesh]', text: 'name, tag or id of the mesh; default: the only one in sight' }],
        options: [
          { flags: '--token-file <file>', text: 'file with an invitation, - for standard input' },
          { flags: '--request', text: 'ask for approval (the default without an invitation)' },
          { flags: '--expect <fingerprint>', text: 'accept only the member with this fingerprint, seen on its own screen' },
          peerOption,
          { flags: '--wait <duration>', text: 'wait until this node is a member; a bare number counts seconds', parse: parseDuration },
          noStartOption,
          dryRunOption,
        ],
        examples: [
          ['robonet join', 'asks the only mesh in sight; approve on a member'],
          ['ssh attic robonet invite | robonet join --token-file - --wait 30s', 'with an invitation, no questions'],
          ['robonet join home --peer 192.168.1.7 --expect ABCD-EFGH-IJKL-MNOP', 'through one typed address, to one known member'],
        ],
        exits: [agentSilent, refused, [EXIT.tryAgain, 'not a member within --wait'], [EXIT.badInput, 'the invitation cannot be read']],
        run: async (invocation, context) => (await import('./join-command.ts')).joinMesh(invocation, context),
      },
      {
        name: 'leave',
        summary: 'leave the mesh in order',
        options: [
          { flags: '--voters-lost', text: 'most voters are gone for good, and nothing can be decided any more: leave without them, to begin a new mesh' },
          dryRunOption,
        ],
        examples: [
          ['robonet leave', 'the others see an orderly departure'],
          ['robonet leave --voters-lost', 'give up a mesh that lost its quorum; `robonet voters repair` keeps it'],
        ],
        exits: [agentSilent, refused],
        run: async (invocation, context) => (await import('./join-command.ts')).leaveMesh(invocation, context),
      },
      {
        name: 'invite',
        summary: 'make an invitation for a new machine',
        options: [
          { flags: '--role <role>', text: 'what the newcomer may become', choices: ['member', 'voter', 'observer'], default: 'member' },
          { flags: '--uses <count>', text: 'how many machines may use it', parse: parseCount, default: 1 },
          { flags: '--expires <duration>', text: 'how long it is valid', parse: parseDuration, default: 3_600_000, defaultText: '1h' },
          { flags: '--label <text>', text: 'a note for the list, for example the machine it is for' },
          { flags: '--unattended', text: 'for machines you have not chosen: they get rights only as they earn trust' },
          dryRunOption,
        ],
        examples: [
          ['robonet invite > token', 'the invitation alone is on standard output'],
          ['robonet invite --uses 5 --expires 2d --label classroom', 'one invitation for five machines'],
          ['robonet invite revoke 3fa9c2', 'nobody can use it any more'],
        ],
        exits: [agentSilent, refused],
        verbs: [
          {
            name: 'list',
            summary: 'invitations that can still be used, without their secrets',
            examples: [['robonet invite list', 'id, role, uses left, expiry']],
            exits: [agentSilent],
            run: async (invocation, context) => (await import('./admit-command.ts')).listInvitations(invocation, context),
          },
          {
            name: 'revoke',
            summary: 'make an invitation worthless',
            arguments: [{ form: '<id>', text: 'as shown by `robonet invite list`; its beginning is enough' }],
            options: [dryRunOption],
            examples: [['robonet invite revoke 3fa9c2', 'nobody can use it any more']],
            exits: [agentSilent, refused, [EXIT.badInput, 'no such invitation']],
            run: async (invocation, context) => (await import('./admit-command.ts')).revokeInvitation(invocation, context),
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
        name: 'requests',
        summary: 'machines and commands that wait for approval',
        examples: [
          ['robonet requests', "compare each fingerprint with the machine's own screen"],
          ['robonet requests --json | jq ".approvals[].what"', 'commands that wait: who asks for what on which nodes'],
        ],
        exits: [agentSilent],
        run: async (invocation, context) => (await import('./admit-command.ts')).listRequests(invocation, context),
      },
      {
        name: 'approve',
        summary: 'let a waiting machine in, or say yes to a command of another node',
        arguments: [answerArgument],
        options: [
          { flags: '--replaces <node>', text: 'the member whose place a machine takes, because its keys are gone: that identity is closed' },
          reasonOption,
          dryRunOption,
        ],
        examples: [
          ['robonet approve ABCD-EFGH-IJKL-MNOP', "the fingerprint on the machine's own screen"],
          ['robonet approve 3fa9c2d1', 'a command, as `robonet requests` lists it; run this on a voter'],
          ['robonet approve ABCD-EFGH-IJKL-MNOP --replaces attic-pi', 'a reinstalled machine: new identity, trust 0, and the old one is closed'],
        ],
        exits: [agentSilent, cannot, [EXIT.badInput, 'no such request']],
        run: async (invocation, context) => (await import('./admit-command.ts')).approve(invocation, context),
      },
      {
        name: 'deny',
        summary: 'turn a waiting machine away, or end a command before it runs',
        arguments: [answerArgument],
        options: [reasonOption, dryRunOption],
        examples: [
          ['robonet deny ABCD-EFGH-IJKL-MNOP --reason "not ours"', 'the attempt is recorded'],
          ['robonet deny 3fa9c2d1 --reason "not during the party"', 'one no is enough: it runs nowhere'],
        ],
        exits: [agentSilent, cannot, [EXIT.badInput, 'no such request']],
        run: async (invocation, context) => (await import('./admit-command.ts')).deny(invocation, context),
      },
    ],
  },
];
