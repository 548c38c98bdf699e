/** Finds the feature that a name belongs to, without loading anything. Pure. */
import type { Feature } from './feature.ts';

/** Returns the features that may declare a method, change or operation kind. A name without a prefix may be of any. */
export function featuresFor(features: readonly Feature[], name: string): readonly Feature[] {
  if (!name.includes('.')) return features;
  const borrowers = features.filter(({ borrowedNames }) => borrowedNames?.includes(name));
  return borrowers.length > 0 ? borrowers : features.filter((feature) => name.startsWith(`${feature.name}.`));
}
