/** The status commands. Their handlers load only when they run. */
import { agentSilent, parseCount, peerOption } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Inspect the mesh',
    commands: [
      {
        name: 'status',
        summary: 'who is here, what is wrong, what to do',
        examples: [
          ['robonet status', 'problems first, then every node'],
          ['robonet status --json | jq .problems', 'for scripts'],
        ],
        exits: [[EXIT.ok, 'no critical problem'], [EXIT.failed, 'something critical is wrong'], agentSilent],
        run: async (invocation, context) => (await import('./status-command.ts')).showStatus(invocation, context),
      },
      {
        name: 'nodes',
        summary: 'every node with machine, trust and condition',
        examples: [['robonet nodes --json | jq -r ".nodes[].name"', 'names only']],
        exits: [agentSilent],
        run: async (invocation, context) => (await import('./status-command.ts')).showNodes(invocation, context),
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
        run: async (invocation, context) => (await import('./events-command.ts')).showEvents(invocation, context),
      },
      {
        name: 'heal-report',
        summary: 'what each side did while the network was split, and what was dropped',
        description: 'Asks all members that took part. Which side could decide follows from the voters it could reach.',
        examples: [['robonet heal-report', 'after `robonet events` shows SPLIT_HEALED']],
        exits: [agentSilent],
        run: async (invocation, context) => (await import('./heal-report-command.ts')).showHealReport(invocation, context),
      },
      {
        name: 'doctor',
        summary: 'diagnose network, discovery and disk problems',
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
        run: async (invocation, context) => (await import('./doctor-command.ts')).runDoctorVerb(invocation, context),
      },
    ],
  },
];
