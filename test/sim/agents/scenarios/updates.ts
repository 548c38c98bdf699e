/** Updates of agents and of nodes as operations. A simulated machine has no executable to replace and no apt, so each node has nothing to install. */
import assert from 'node:assert/strict';
import { startOperation } from '#agent/features/cluster/operations/public/client.ts';
import { update } from '#agent/features/maintenance/update/feature.ts';
import { agentUpdate } from '#agent/features/maintenance/update/operations.ts';
import { operatorSigner } from '#mesh/driver/operator-key.ts';
import { interrupted } from '../interruption.ts';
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

async function updateNodes(world: World, nodes: number): Promise<void> {
  await Owner.setUp(world, nodes, 0);
  if (nodes === 2) await world.must('voters add b');
  const confirm = async () => void world.robonet('auto-update nodes --now --yes');

  const { operation } = await interrupted(world, confirm);

  assert.deepEqual([operation.kind, operation.state], ['autoupdate.node', 'done']);
  const updates = async () => (await world.terminal().api('operations.list')).filter(({ state }) => state === 'done');
  assert(await world.until(async () => (await updates()).length === nodes, 300_000, 2_000));
}

export const scenarios: Record<string, Scenario> = {
  'an update of the agents finishes unattended on one node (long)': (world) => updateAgents(world, 1),
  'an update of the agents finishes unattended on two nodes (long)': (world) => updateAgents(world, 2),
  'an update of the agents moves to another node': (world) => updateAgents(world, 3),
  "an update of the packages outlasts its node's power cut": (world) => updateNodes(world, 1),
  'an update of the packages outlasts a power cut on two nodes (long)': (world) => updateNodes(world, 2),
  'an update of the packages outlasts a power cut on three nodes (long)': (world) => updateNodes(world, 3),
};
