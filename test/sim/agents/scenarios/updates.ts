/** An update of the agents as an operation. A simulated machine has no executable to replace. */
import assert from 'node:assert/strict';
import { startOperation } from '#agent/features/cluster/operations/public/client.ts';
import { update } from '#agent/features/maintenance/update/feature.ts';
import { agentUpdate } from '#agent/features/maintenance/update/operations.ts';
import { operatorSigner } from '#mesh/driver/operator-key.ts';
import { interrupted, onEachSize } from '../interruption.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';

async function updateAgents(world: World, nodes: number): Promise<void> {
  await Owner.setUp(world, nodes, 0);
  if (nodes === 2) await world.must('voters add b');
  const confirm = () =>
    world.terminal().inAgent(async ({ host }) => {
      const { api } = host.platformFor(update);
      const status = await api.call('status', {});
      const release = { version: status.agent.version, build: status.agent.build };
      const input = { release, nodes: status.nodes.map(({ aid }) => aid) };
      await startOperation(api, agentUpdate, input, {}, await operatorSigner({ HOME: SHARED_FOLDER }));
    });

  const { operation, cuts } = await interrupted(world, confirm, { failsOver: nodes === 3 });

  assert.deepEqual([operation.state, operation.error, cuts.length], ['done', null, 1]);
  const { commands } = JSON.parse(await world.must('audit --json'));
  const pushes = commands.filter((each) => each.operation === 'agent-push');
  assert.deepEqual(
    pushes.map(({ phase, outcomes }) => [phase, outcomes.length]),
    [['done', nodes]],
  );
}

export const scenarios: Record<string, Scenario> = onEachSize(agentUpdate.name, updateAgents, { quick: 3 });
