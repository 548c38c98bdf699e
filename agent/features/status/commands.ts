/** The verbs that look: who is here, how it is, what has happened, and why. */
import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent, nodeArgument, parseCount, peerOption, refused } from '#agent/cli/options.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';

export const lookVerbs: readonly VerbSpec[] = [
  {
    name: 'status',
    summary: 'who is here, what is wrong, what to do',
    examples: [
      ['robonet status', 'problems first, then every node'],
      ['robonet status --json | jq .problems', 'for scripts'],
    ],
    exits: [[EXIT.ok, 'no critical problem'], [EXIT.failed, 'something critical is wrong'], agentSilent],
    run: async (invocation, context) => (await import('#agent/features/status/status-command.ts')).showStatus(invocation, context),
  },
  {
    name: 'nodes',
    summary: 'every node with machine, trust and condition',
    examples: [['robonet nodes --json | jq -r ".nodes[].name"', 'names only']],
    exits: [agentSilent],
    run: async (invocation, context) => (await import('#agent/features/status/status-command.ts')).showNodes(invocation, context),
  },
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
        run: async (invocation, context) => (await import('#agent/features/tasks/drain-command.ts')).drainNode(invocation, context),
      },
      {
        name: 'forget',
        summary: 'remove a member that will not come back',
        arguments: [nodeArgument],
        options: [dryRunOption],
        examples: [['robonet node forget attic-pi --dry-run', 'says what would be removed']],
        exits: [agentSilent, refused, [EXIT.badInput, 'no such node']],
        run: async (invocation, context) => (await import('#agent/features/members/node-command.ts')).forgetNode(invocation, context),
      },
      {
        name: 'bar',
        summary: 'refuse an identity everywhere, for example of a stolen machine',
        arguments: [nodeArgument],
        options: [{ flags: '--reason <text>', text: 'shown wherever it is refused' }, dryRunOption],
        examples: [
          ['robonet node bar attic-pi --reason "stolen from the shed"', 'links are cut; with a TPM or a burnt-in key the machine is barred too'],
          ['robonet node bar attic-pi --dry-run', 'says what would happen'],
        ],
        exits: [agentSilent, refused, [EXIT.badInput, 'no such node']],
        run: async (invocation, context) => (await import('#agent/features/identity/settle-command.ts')).barNode(invocation, context),
      },
      {
        name: 'unbar',
        summary: 'lift a bar; a conviction is never lifted',
        arguments: [{ form: '<node>', text: 'name, fingerprint or identity, as `robonet nodes` shows it' }],
        options: [dryRunOption],
        examples: [['robonet node unbar attic-pi', 'it is a member again, at trust 0']],
        exits: [agentSilent, refused, [EXIT.badInput, 'nobody of that name is barred']],
        run: async (invocation, context) => (await import('#agent/features/identity/settle-command.ts')).unbarNode(invocation, context),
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
        run: async (invocation, context) => (await import('#agent/features/members/node-command.ts')).closeNode(invocation, context),
      },
    ],
    run: async (invocation, context) => (await import('#agent/features/members/node-command.ts')).showNode(invocation, context),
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
    run: async (invocation, context) => (await import('#agent/features/members/node-command.ts')).showTrust(invocation, context),
  },
  {
    name: 'events',
    summary: 'what has happened, with stable codes',
    options: [
      { flags: '-f, --follow', text: 'and what happens from now on' },
      { flags: '--limit <count>', text: 'how many past events', parse: parseCount, default: 50 },
    ],
    examples: [
      ['robonet events --follow', 'until Ctrl-C'],
      ['robonet events --json | jq -c "select(.severity==\\"critical\\")"', 'one JSON document per line'],
    ],
    exits: [agentSilent],
    run: async (invocation, context) => (await import('#agent/features/status/doctor-command.ts')).showEvents(invocation, context),
  },
  {
    name: 'heal-report',
    summary: 'what each side did while the network was split, and what was dropped',
    description: 'Asks all members that took part. Which side could decide follows from the voters it could reach.',
    examples: [['robonet heal-report', 'after `robonet events` shows SPLIT_HEALED']],
    exits: [agentSilent],
    run: async (invocation, context) => (await import('#agent/features/status/heal-report-command.ts')).showHealReport(invocation, context),
  },
  {
    name: 'doctor',
    summary: 'explain what is wrong, first of all silence',
    description:
      'Looks at every network interface, multicast in and out, TCP to each known or typed node, clock, versions, identity and disk. Works, with less to say, when the agent is not running.',
    options: [peerOption],
    examples: [
      ['robonet doctor', 'a few seconds'],
      ['robonet doctor --peer 192.168.1.7', 'why is this machine not found?'],
    ],
    exits: [
      [EXIT.ok, 'nothing critical'],
      [EXIT.failed, 'something critical was found'],
    ],
    run: async (invocation, context) => (await import('#agent/features/status/doctor-command.ts')).runDoctorVerb(invocation, context),
  },
  {
    name: 'explain',
    summary: 'what a code means and what to do',
    arguments: [{ form: '[code]', text: 'RN-…, a refusal code or an event code; without one, all are listed' }],
    examples: [
      ['robonet explain TOKEN_EXPIRED', 'a refusal of the mesh'],
      ['robonet explain RN-AGENT-001', 'an error of a program'],
    ],
    exits: [[EXIT.badInput, 'no such code']],
    run: async (invocation, context) => (await import('#agent/features/status/doctor-command.ts')).explain(invocation, context),
  },
];
