/** What this node knows of an identity that lives on two machines: plain data, and the words for it. */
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
  /** Identities of those who told of it; our own among them where we saw it. */
  readonly observers: Set<string>;
  /** Pairs of runs that were told of: a machine may start again, and a third one may come. */
  readonly pairs: Set<string>;
  /** We act on it: seen or verified here, told by a voter, or told by two members. */
  believed: boolean;
  /** What stands on the disk of it. */
  kept: Uint8Array | null;
}

/** `4-ab12cd34 at 10.0.0.9 (02:00:…)`. */
export function holderWords(holder: KnownHolder): string {
  const address = holder.address === null ? '' : ` at ${holder.address}`;
  return `${bootName(holder.meaning)}${address}${holder.macs.length === 0 ? '' : ` (${holder.macs.join(', ')})`}`;
}

/** The sentence that everybody shows. */
export function describeConflict(name: string, { holders: [first, second] }: Pick<IdentityConflict, 'holders'>): string {
  return `${name} is one identity on two machines: ${holderWords(first)} was here first, ${holderWords(second)} came later and is refused`;
}

/** The command that settles it, for either answer. */
export function resolveAdvice(name: string, [first, second]: readonly string[]): string {
  return `\`robonet identity settle ${name} --copy ${second ?? 'BOOT'}\` if the second is the copy, \`--copy ${first ?? 'BOOT'}\` if the first is`;
}

/** For views. */
export function conflictView(name: string, text: string, contest: IdentityConflict, nameOf: (aid: string) => string): ConflictView {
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

/** The machine that a person means: by its boot id, address or MAC. `undefined` unless exactly one fits. */
export function findHolder(contest: IdentityConflict, typed: string): KnownHolder | undefined {
  const wanted = typed.trim().toLowerCase();
  const found = contest.holders.filter(
    (holder) => bootName(holder.meaning) === wanted || holder.address?.toLowerCase() === wanted || holder.macs.includes(wanted),
  );
  return found.length === 1 ? found[0] : undefined;
}
