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
        summary: 'show the nodes, current problems and how to fix them',
        examples: [
          ['robonet status', 'problems first, then every node'],
          ['robonet status --verbose', 'also every consequence and notice, and a line for each app'],
          ['robonet status --json | jq .problems', 'for scripts'],
        ],
        exits: [
          [EXIT.ok, 'no critical problem, and no app is down or has exited'],
          [EXIT.failed, 'there is a critical problem, or an app is down, waits for its node or cannot return to it'],
          agentSilent,
        ],
        run: async (invocation, context) => (await import('./status-command.ts')).showStatus(invocation, context),
      },
      {
        name: 'nodes',
        summary: 'list the nodes with their hardware, trust and health',
        examples: [['robonet nodes --json | jq -r ".nodes[].name"', 'names only']],
        exits: [agentSilent],
        run: async (invocation, context) => (await import('./status-command.ts')).showNodes(invocation, context),
      },
      {
        name: 'events',
        summary: 'list the recent events that this node recorded',
        description: 'For the events of all nodes, use `robonet timeline`.',
        options: [
          { flags: '-f, --follow', text: 'keep printing new events' },
          { flags: '--limit <count>', text: 'number of past events to show', parse: parseCount, default: 50 },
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
        summary: 'show what each side did during the last network partition, and what was discarded',
        description:
          'Queries every member that was involved. A side could commit changes only if it reached a quorum of voters.',
        examples: [['robonet heal-report', 'after `robonet events` shows SPLIT_HEALED']],
        exits: [agentSilent],
        run: async (invocation, context) =>
          (await import('./heal-report-command.ts')).showHealReport(invocation, context),
      },
      {
        name: 'doctor',
        summary: 'diagnose network, discovery and disk problems',
        description:
          "For the problems of the whole mesh, use `robonet status`. This command checks this machine's network interfaces, multicast in both directions, TCP to each known node or --peer, the public addresses for remote devices, the clock, versions, identity and disk. Fewer checks run when the agent is stopped.",
        options: [peerOption],
        examples: [
          ['robonet doctor', 'takes a few seconds'],
          ['robonet doctor --peer 192.168.1.7', 'find out why a machine is not discovered'],
        ],
        exits: [
          [EXIT.ok, 'no critical problem'],
          [EXIT.failed, 'a critical problem was found'],
        ],
        run: async (invocation, context) => (await import('./doctor-command.ts')).runDoctorVerb(invocation, context),
      },
    ],
  },
];
