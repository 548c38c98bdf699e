/** The failure drills under `robonet drill`. Their handler loads only when it runs. */
import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent, notApproved, highRiskOptions } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { VerbSpec } from '#core/node/command-line/verb.ts';
import type { FaultName } from './contract.ts';

function drill(name: FaultName, summary: string, defaultNode = 'the leader'): VerbSpec {
  return {
    name,
    summary,
    description:
      'Shows what is affected and asks first. Afterwards it compares the promised times with the measured ones.',
    arguments: name === 'kill-leader' ? [] : [{ form: '[node]', text: `default: ${defaultNode}`, complete: nodeNames }],
    options: highRiskOptions,
    examples: [[`robonet drill ${name} --dry-run`, 'only show what is affected']],
    exits: [[EXIT.failed, 'a promised time was missed'], notApproved, agentSilent],
    run: async (invocation, context) => (await import('./drill-command.ts')).runDrill(name, invocation, context),
  };
}

export const commands: readonly CommandGroup[] = [
  {
    parent: 'drill',
    commands: [
      drill('kill-leader', "kill the leader's agent and measure the failover"),
      drill('split', 'cut a node off from the mesh for 15 seconds'),
      drill('slow-disk', "slow down a node's disk for 15 seconds"),
      drill('sentinel', 'let a node misbehave until Sentinel disconnects it', 'a node that Sentinel may restrict'),
      drill('copied-key', "connect with a copy of a node's key, which must be refused", 'the leader'),
    ],
  },
];
