/**
 * What an update of packages left out on a node. A request's outcome is only text,
 * so these phrases are written and recognised here. Pure.
 */

export const withoutSources = (outcome: string, sources: readonly string[]): string =>
  `${outcome} (without the failing source ${sources.join(', ')})`;

export const withoutRefused = (outcome: string, packages: readonly string[]): string =>
  `${outcome}, except ${packages.join(', ')}, which this PC's firmware would not start`;

/** A noun phrase for each part that the outcome says was left out. A long outcome may have been cut short. */
export function omissionsIn(outcome: string): readonly string[] {
  const sources = /\(without (the failing source [^)]*)/.exec(outcome)?.[1];
  const packages = /, except (.+), which this PC's firmware/.exec(outcome)?.[1];
  return [sources, packages].filter((part) => part !== undefined);
}
