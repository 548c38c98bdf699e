/** The nodes feature inside the running agent. */
import { isStoreInUse } from '#agent/features/storage/objects/public/usage.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { Drains } from './drains.ts';

export async function start(platform: Platform): Promise<Service<'nodes'>> {
  const { node, stateDirectory, members, workloads, health, log, announce } = platform;
  const tasks = await platform.use('tasks');
  const drains: Drains = new Drains({
    node,
    stateDirectory,
    handOver: () => tasks.handOver(),
    stored: async () => (isStoreInUse(node) ? (await platform.use('objects')).soleHoldings() : undefined),
    holdings: () => workloads.holdings(members.self().aid),
    health,
    onChange: () => {
      tasks.setDraining(drains.stage !== null);
      announce({ drain: drains.stage ?? undefined });
    },
    log,
  });
  drains.start();
  return { api: drains.handlers, wire: drains.wire, stop: () => drains.stop() };
}
