import type { Feature, StateKind } from '#agent/platform/feature.ts';

export interface DeclaredKind {
  readonly feature: Feature;
  readonly state: StateKind;
}

/** By kind, in the order of a restore. */
export async function kindsOf(features: readonly Feature[]): Promise<Map<string, DeclaredKind>> {
  const declared: DeclaredKind[] = [];
  for (const feature of features)
    if (typeof feature.backup === 'function')
      for (const state of (await feature.backup()).kinds) declared.push({ feature, state });
  declared.sort((a, b) => Number(b.state.isFirst === true) - Number(a.state.isFirst === true));
  return new Map(declared.map((each) => [each.state.kind, each]));
}
