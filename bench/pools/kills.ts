/** Runs jobs while workers, the coordinator and the log's leader are killed, and compares every result that a client ever saw. */
import type { JobView } from '#agent/features/work/pools/contract.ts';
import { NODES } from '#bench/loopback-mesh.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import type { KillFigures } from './figures.ts';
import type { Mesh } from './mesh.ts';

const POOL = 'kills';
const CONCURRENCY = 8;
const DELAY_MS = 20;
const VICTIMS = ['worker', 'coordinator', 'worker', 'leader', 'worker'] as const;
const WAIT = { withinMs: 90_000, everyMs: 20 };

export async function measureKills(mesh: Mesh, count: number): Promise<KillFigures> {
  const killWorker = NODES.map((_, node) => mesh.startWorker(node, POOL, CONCURRENCY, DELAY_MS));
  const outputs = new Map<string, unknown>();
  const doubled = new Set<string>();
  const note = (results: readonly JobView[], delivered: Set<string>): void => {
    for (const { id, output } of results.filter(({ state }) => state === 'succeeded')) {
      if (delivered.has(id) || (outputs.get(id) ?? output) !== output) doubled.add(id);
      delivered.add(id);
      outputs.set(id, output);
    }
  };
  const killAgent = async (role: 'coordinator' | 'leader'): Promise<void> => {
    const client = mesh.client(0);
    const holder = async (): Promise<string | undefined> =>
      (role === 'leader'
        ? (await client.call('status', {})).mesh?.leader
        : (await client.call('pools.status', {})).coordinator) ?? undefined;
    const node = NODES.indexOf((await waitFor(`there is a ${role}`, WAIT, holder)).value);
    mesh.killAgent(node);
    await mesh.startAgent(node);
  };
  const killAll = async (): Promise<void> => {
    for (const [index, victim] of VICTIMS.entries()) {
      await waitFor('more jobs are done', WAIT, () => outputs.size >= (count * (index + 1)) / (VICTIMS.length + 3));
      process.stderr.write(`pools: killing a ${victim} after ${String(outputs.size)} results\n`);
      const node = index % NODES.length;
      if (victim !== 'worker') await killAgent(victim);
      else killWorker.splice(node, 1, mesh.startWorker(node, POOL, CONCURRENCY, DELAY_MS))[0]?.();
    }
  };
  /**
   * Runs all jobs through a node's agent. If that agent is killed or finds no coordinator, submits the same ids at the
   * next node.
   */
  const runAll = async (node: number): Promise<void> => {
    const delivered = new Set<string>();
    try {
      for await (const results of mesh.run(node, POOL, 'k', count)) note(results, delivered);
    } catch (error) {
      if (!isFault(error, ERROR_CODE.agentNotRunning) && !isFault(error, ERROR_CODE.noPoolCoordinator)) throw error;
      process.stderr.write(`pools: the client moves on: ${error.message}\n`);
      await runAll((node + 1) % NODES.length);
    }
  };
  await Promise.all([runAll(0), killAll()]);

  // The final count comes from the store, through a coordinator that has just read it.
  await killAgent('coordinator');
  await waitFor('there is a coordinator', WAIT, () => mesh.client(0).call('pools.status', {}));
  const stored = new Set<string>();
  for await (const results of mesh.client(0).stream('pools.jobs', { pool: POOL })) note(results, stored);
  return { killed: VICTIMS, lost: count - stored.size, doubled: doubled.size };
}
