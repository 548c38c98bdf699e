/** The interfaces to which roboNet has given a fixed address. Only these interfaces return to DHCP by themselves. */
import type { FeatureState } from '#agent/platform/state/state.ts';

const FILE = { name: 'fixed.json', isCache: true };

export function fixedLinks(state: FeatureState): readonly string[] {
  const file = state.file(FILE);
  return file.isInUse ? (file.readJson((json) => [...(json as string[])]).value ?? []) : [];
}

export function noteFixed(state: FeatureState, link: string, isFixed: boolean): void {
  const others = fixedLinks(state).filter((each) => each !== link);
  state.file(FILE).writeJson(isFixed ? [...others, link] : others);
}
