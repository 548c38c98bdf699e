/** The data and messages of an identity conflict: one identity on two machines. */
import type { Aid } from '#mesh/hcth/identity-text.ts';
import { bootName, type KnownHolder } from '#mesh/hcth/conflict-notice.ts';
import type { EstablishmentEvent } from '#mesh/hcth/establishment-events.ts';
import type { Millis } from '#core/time/time.ts';
import type { ConflictView } from '#mesh/node/state/views.ts';

/** One identity seen on two machines. `IdentityConflicts` owns its mutable fields. */
export interface IdentityConflict {
  readonly aid: Aid;
  readonly establishment: readonly EstablishmentEvent[];
  holders: readonly [KnownHolder, KnownHolder];
  readonly since: Millis;
  /** The identities that reported the conflict, including this node if it saw both machines. */
  readonly observers: Set<string>;
  /**
   * The pairs of boots reported so far. There can be several, because a machine may restart or a third machine may
   * appear.
   */
  readonly pairs: Set<string>;
  /** Whether this node acts on the conflict: this node saw or verified it, or a voter or two members reported it. */
  believed: boolean;
  kept: Uint8Array | null;
}

/** Describes a machine by boot id, address and MAC addresses, such as `4-ab12cd34 at 10.0.0.9 (02:00:…)`. */
export function holderWords(holder: KnownHolder): string {
  const address = holder.address === null ? '' : ` at ${holder.address}`;
  return `${bootName(holder.meaning)}${address}${holder.macs.length === 0 ? '' : ` (${holder.macs.join(', ')})`}`;
}

/** Returns the sentence that describes a conflict in status and events. */
export function describeConflict(
  name: string,
  { holders: [first, second] }: Pick<IdentityConflict, 'holders'>,
): string {
  return `${name} is one identity on two machines: ${holderWords(first)} was here first, ${holderWords(second)} came later and is refused`;
}

/** Returns the two commands that resolve a conflict, one for each machine that could be the copy. */
export function resolveAdvice(name: string, [first, second]: readonly string[]): string {
  return `\`robonet identity settle ${name} --copy ${second ?? 'BOOT'}\` if the second is the copy, \`--copy ${first ?? 'BOOT'}\` if the first is`;
}

export function conflictView(
  name: string,
  text: string,
  contest: IdentityConflict,
  nameOf: (aid: string) => string,
): ConflictView {
  return {
    aid: text,
    name,
    since: contest.since,
    believed: contest.believed,
    observers: [...contest.observers].map(nameOf),
    holders: contest.holders.map((holder) => ({
      boot: bootName(holder.meaning),
      incarnation: holder.meaning.incarnation,
      address: holder.address,
      macs: holder.macs,
    })),
    text: describeConflict(name, contest),
  };
}

/**
 * Finds one of the two machines in a conflict by boot id, address or MAC. Returns undefined unless exactly one matches.
 */
export function findHolder(contest: IdentityConflict, typed: string): KnownHolder | undefined {
  const wanted = typed.trim().toLowerCase();
  const found = contest.holders.filter(
    (holder) =>
      bootName(holder.meaning) === wanted || holder.address?.toLowerCase() === wanted || holder.macs.includes(wanted),
  );
  return found.length === 1 ? found[0] : undefined;
}
