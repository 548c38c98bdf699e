/**
 * Merges the members' records of a network partition into a report: who was on each side, and what each side decided, refused and dropped. The driver collects
 * the records.
 */
import type { Millis } from '#core/time/time.ts';
import type { AidText } from '#mesh/hcth/identity-text.ts';
import type { PartitionAction, SplitAccount } from './split-account.ts';

/** A member and its record of the partition. `account` is null if the member sent no record. */
export interface Witness {
  readonly aid: AidText;
  readonly name: string;
  readonly account: SplitAccount | null;
}

export interface ReportedAction extends PartitionAction {
  readonly node: string;
}

export interface HealedSide {
  /** The names of the members on this side of the partition. */
  readonly members: readonly string[];
  readonly term: number | null;
  readonly leader: string | null;
  /** The voters that this side could reach; null if none of its members reported. */
  readonly voters: SplitAccount['voters'] | null;
  readonly decided: readonly PartitionAction[];
  readonly refused: readonly ReportedAction[];
  /** The uncommitted entries that this side dropped. An entry that several members held is listed once. */
  readonly dropped: readonly PartitionAction[];
}

export interface HealReport {
  readonly from: Millis;
  readonly until: Millis;
  readonly sides: readonly HealedSide[];
  /** The names of the members that had no record of this partition or could not be reached. */
  readonly silent: readonly string[];
}

/**
 * Merges the members' records of one partition into a report.
 * @param self the node whose record defines the partition
 * @param others all members named in that record
 */
export function healReport(self: Witness & { readonly account: SplitAccount }, others: readonly Witness[]): HealReport {
  const { apart, from, until } = self.account;
  // Match records by their members, because clocks may differ by any amount.
  const fits = ({ aid, account }: Witness): boolean =>
    account !== null &&
    (apart.includes(aid) ? account.apart.includes(self.aid) : account.apart.some((text) => apart.includes(text)));
  const told = others.filter(fits);
  const names = new Map([self, ...others].map(({ aid, name }) => [aid, name]));
  const sides: Witness[][] = [];
  for (const witness of [self, ...told]) {
    const side = sides.find(([first]) => first?.account?.together.includes(witness.aid) === true);
    if (side === undefined) sides.push([witness]);
    else side.push(witness);
  }
  const silent = others.filter((witness) => !told.includes(witness));
  return { from, until, sides: sides.map((side) => sideOf(side, names)), silent: silent.map(({ name }) => name) };
}

function sideOf(witnesses: readonly Witness[], names: ReadonlyMap<AidText, string>): HealedSide {
  const accounts = witnesses.flatMap(({ name, account }) => (account === null ? [] : [{ name, ...account }]));
  const newest = accounts.reduce<(typeof accounts)[number] | null>(
    (best, account) => (best === null || account.term > best.term ? account : best),
    null,
  );
  const entries = (of: 'decided' | 'dropped'): readonly PartitionAction[] => {
    const known = new Map(
      accounts.flatMap((account) => account[of].newest.map((deed) => [`${deed.index} ${deed.at}`, deed])),
    );
    return [...known.values()].toSorted((a, b) => (a.index ?? 0) - (b.index ?? 0));
  };
  const refused = accounts.flatMap((account) =>
    account.refused.newest.map((deed) => ({ ...deed, node: account.name })),
  );
  return {
    members: newest === null ? witnesses.map(({ name }) => name) : newest.together.map((aid) => names.get(aid) ?? aid),
    term: newest?.term ?? null,
    leader: newest?.leader == null ? null : (names.get(newest.leader) ?? newest.leader),
    voters: newest?.voters ?? null,
    decided: entries('decided'),
    refused: refused.toSorted((a, b) => a.at - b.at),
    dropped: entries('dropped'),
  };
}
