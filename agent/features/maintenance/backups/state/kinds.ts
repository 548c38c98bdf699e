import type { Feature, StateKind } from '#agent/platform/feature.ts';

export interface DeclaredKind {
  readonly feature: Feature;
  readonly state: StateKind;
}

/** Returns the kinds of state that the features back up, by name, in the order in which they are restored. */
export async function kindsOf(features: readonly Feature[]): Promise<Map<string, DeclaredKind>> {
  const declared: DeclaredKind[] = [];
  for (const feature of features)
    if (typeof feature.backup === 'function')
      for (const state of (await feature.backup()).kinds) declared.push({ feature, state });
  const rank = ({ state }: DeclaredKind): number => Number(state.isLast === true) - Number(state.isFirst === true);
  declared.sort((a, b) => rank(a) - rank(b));
  return new Map(declared.map((each) => [each.state.kind, each]));
}
