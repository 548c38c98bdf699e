/** Collects the features' inventories. A feature that does not run has nothing on any node, unless it failed to start. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Holder } from '#agent/platform/authority/dependants.ts';
import type { AnyService, Feature } from '#agent/platform/feature.ts';
import { unknownConsequence } from '#agent/platform/health/consequence.ts';
import { dependantsIn, type Item } from '#agent/platform/inventory/item.ts';
import type { Outlook } from '#agent/platform/inventory/outlook.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { contractOf } from './declarations.ts';

export interface Sources {
  readonly features: readonly Feature[];
  readonly running: ReadonlyMap<Feature, AnyService>;
  /** The names of the features that are still starting, or have failed to. */
  unavailable(): readonly string[];
  start(feature: Feature): Promise<AnyService>;
  /** The name of this node. */
  readonly self: string;
}

/** Never rejects: a feature that cannot answer is an item of its own, so that no plan looks harmless. */
export async function collectInventory(sources: Sources, outlook: Outlook): Promise<readonly Item[]> {
  if (outlook.holder !== undefined) await startOwnersOfDependants(sources);
  const unknown = (feature: string, cause: string): Item & { readonly text: string } => ({
    ...unknownConsequence(
      feature,
      `the ${feature} feature on ${sources.self} cannot say what this affects: ${cause}`,
      'Check `robonet status`.',
    ),
    dependant: { what: `${feature} could not be checked (${cause})`, ends: false, next: 'robonet status' },
  });
  const lists = [...sources.running].map(async ([{ name }, service]) => {
    try {
      return (await service.inventory?.(outlook)) ?? [];
    } catch (error) {
      const text = `what it holds cannot be determined: ${messageOf(error)}`;
      const holding = { kind: 'unknown', name, text, blocks: true, next: 'Run `robonet doctor` there.' };
      return [{ ...unknown(name, messageOf(error)), holding }];
    }
  });
  const unstarted = sources.unavailable().map((name) => unknown(name, 'it has not started'));
  return [...(await Promise.all(lists)).flat(), ...unstarted];
}

/** A feature may keep a key or an invitation without running. */
async function startOwnersOfDependants({ features, start }: Sources): Promise<void> {
  const starts: Promise<unknown>[] = [];
  for (const feature of features) {
    // Loading all features in one event-loop turn would block for so long that other nodes suspect this node has
    // failed.
    await nextTurn();
    if ((await contractOf(feature)).api?.[`${feature.name}.dependants`] === undefined) continue;
    starts.push(start(feature).catch(() => undefined)); // it is then among the unavailable features
  }
  await Promise.all(starts);
}

/** Adds the method `FEATURE.dependants`, which is a view of the service's inventory. */
export function withDependants(
  feature: string,
  service: AnyService,
  outlookFor: (holder: Holder) => Outlook,
): AnyService {
  if (service.inventory === undefined) return service;
  const list = async (holder: Holder): Promise<unknown> =>
    dependantsIn((await service.inventory?.(outlookFor(holder))) ?? []);
  return { ...service, api: { [`${feature}.dependants`]: list, ...service.api } };
}
