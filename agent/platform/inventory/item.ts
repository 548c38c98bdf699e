/** The one list in which a feature says what it has on a node (docs/internals/dependencies.md). Pure. */
import type { Dependant, Holder } from '../authority/dependants.ts';
import type { JsonOf } from '../documents/shared.ts';
import type { serviceAvailability } from '../documents/status.ts';
import type { Consequence } from '../health/consequence.ts';
import type { Holding } from '../workloads/workloads.ts';

/** Which node failures an app survives, for `robonet status`. */
export type Availability = JsonOf<typeof serviceAvailability>;

interface Aspects {
  /** With `name`, identifies the thing. A plan has one line for each thing, even if several features list it. */
  readonly kind: string;
  readonly name: string;
  /** Set if a drain of the node waits for the thing, or leaves its data behind. */
  readonly holding?: Holding | undefined;
  /** Set if the thing depends on the rights that end. */
  readonly dependant?: Dependant | undefined;
  /** Set for an app if the outlook changes nothing. */
  readonly availability?: Availability | undefined;
}

/** A thing that a feature has. It has the fields of a consequence if the change affects it. */
export type Item = Aspects & (Consequence | { readonly impact?: undefined });

export const holdingItem = (holding: Holding): Item => ({ kind: holding.kind, name: holding.name, holding });

/** Lists things that depend only on rights, and not on where they are. Empty if nobody's rights end. */
export function dependantItems(
  { holder }: { readonly holder: Holder | undefined },
  list: (holder: Holder) => readonly Dependant[],
): readonly Item[] {
  return holder === undefined
    ? []
    : list(holder).map((dependant) => ({ kind: 'rights', name: dependant.what, dependant }));
}

export const holdingsIn = (items: readonly Item[]): readonly Holding[] => items.flatMap(({ holding }) => holding ?? []);

export const dependantsIn = (items: readonly Item[]): Dependant[] => items.flatMap(({ dependant }) => dependant ?? []);

export function consequencesIn(items: readonly Item[]): readonly Consequence[] {
  return items.flatMap((item) => {
    if (item.impact === undefined) return [];
    const { holding: _holding, dependant: _dependant, availability: _availability, ...consequence } = item;
    return [consequence];
  });
}
