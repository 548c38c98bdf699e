/** Asks the running features what depends on a node. A feature that does not run has nothing there, unless it failed to start. */
import type { AnyService, Feature } from '#agent/platform/feature.ts';
import { type Consequence, type NodeChange, unknownConsequence } from '#agent/platform/health/consequence.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

export interface Answerers {
  readonly running: ReadonlyMap<Feature, AnyService>;
  /** The names of the features that are still starting, or have failed to. */
  readonly unavailable: readonly string[];
  /** The name of this node. */
  readonly self: string;
}

export function askFeatures(
  { running, unavailable, self }: Answerers,
  node: NodeView,
  change: NodeChange,
  alsoOff: readonly string[] = [],
): readonly Consequence[] {
  const unknown = (feature: string, cause: string): Consequence =>
    unknownConsequence(
      feature,
      `the ${feature} feature on ${self} cannot say what depends on ${node.name}: ${cause}`,
      'Check `robonet status`.',
    );
  const answers = [...running].flatMap(([{ name }, service]) => {
    try {
      return service.consequences?.(node, change, alsoOff) ?? [];
    } catch (error) {
      return [unknown(name, messageOf(error))];
    }
  });
  return [...answers, ...unavailable.map((name) => unknown(name, 'it has not started'))];
}
