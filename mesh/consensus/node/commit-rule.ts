/**
 * Decides when an observer treats an entry as committed. Entries are signed and chained, so any peer may supply them. With one voter, its signature is enough,
 * because it signs only what is on its disk. With several, a quorum of voters must each report the index and chain digest over their own authenticated link.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { type Configuration, decodeConfiguration, isVoter, quorumOf } from '#mesh/consensus/config/configuration.ts';
import type { SealedEntry } from '#mesh/consensus/log.ts';
import { ENTRY_KINDS } from '#mesh/consensus/raft/config-history.ts';

/** A voter's commit index, and the chain's digest at that index. */
export interface CommittedNotice {
  readonly commit: number;
  readonly digest: Uint8Array;
}

/** The end of the committed log, and the configuration there. */
export interface CommittedEnd {
  /** The term of the last committed entry, if known. */
  readonly term?: number;
  readonly index: number;
  readonly digest: Uint8Array;
  readonly config: Configuration;
  /**
   * Set if the entries follow a peer's snapshot. Holds the configuration that this node trusted before, and the index
   * of the entry that commits the snapshot's digest.
   */
  readonly bridge?: { readonly config: Configuration; readonly named: number };
}

/**
 * Returns how many of the pending entries are confirmed as committed. `alone` means that the voters this node last
 * trusted are unreachable. The entries' signatures must then lead from those voters to the current voters, of whom at
 * least the old quorum must confirm.
 */
export function countCommitted(
  believed: CommittedEnd,
  pending: readonly SealedEntry[],
  notices: ReadonlyMap<string, CommittedNotice>,
  alone = false,
): number {
  const confirmationsMin = alone ? quorumOf(believed.bridge?.config ?? believed.config) : 0;
  return countConfirmed(believed, pending, notices, { alone, confirmationsMin });
}

/**
 * Returns how many of the pending entries the voters named in them confirm, ignoring the voters that this node trusts.
 * Only the owner may act on this count (C-81).
 */
export function claimed(
  believed: CommittedEnd,
  pending: readonly SealedEntry[],
  notices: ReadonlyMap<string, CommittedNotice>,
): number {
  return countConfirmed(believed, pending, notices, { alone: true, confirmationsMin: 0 });
}

function countConfirmed(
  believed: CommittedEnd,
  pending: readonly SealedEntry[],
  notices: ReadonlyMap<string, CommittedNotice>,
  { alone, confirmationsMin }: { readonly alone: boolean; readonly confirmationsMin: number },
): number {
  const vouchers = vouchedFor(believed, pending, notices);
  const confirmationsOf = (by: Configuration, sealed: SealedEntry): number =>
    Math.max(
      by.voters.filter((voter) => (vouchers.get(voter) ?? 0) >= sealed.entry.index).length,
      isOnly(by, sealed) ? 1 : 0,
    );
  const trusted = believed.bridge?.config ?? believed.config;
  const named = believed.bridge === undefined ? undefined : pending[believed.bridge.named - believed.index - 1];
  if (
    believed.bridge !== undefined &&
    !alone &&
    (named === undefined || confirmationsOf(trusted, named) < quorumOf(trusted))
  )
    return 0;
  let before = believed.config;
  let config = believed.config;
  let count = 0;
  for (const [at, sealed] of pending.entries()) {
    const { entry } = sealed;
    const signer = aidText(entry.voter);
    // A leader that is voted out leads until that is committed. What it appended meanwhile counts once the remaining voters vouch for it.
    const isLeftover = entry.term === believed.term && entry.kind !== ENTRY_KINDS.config;
    if (!isVoter(config, signer) && !isVoter(before, signer) && !isLeftover) break;
    if (entry.kind === ENTRY_KINDS.config) {
      before = config;
      config = decodeConfiguration(entry.body) ?? config;
      // A configuration change must be confirmed by the previous voters, or by those this node last trusted. Otherwise anyone could name new voters and have
      // them confirm it.
      const judges =
        believed.bridge === undefined && isPromotion(trusted, config) ? [before, trusted, config] : [before, trusted];
      const isSaid = judges.some((by) => confirmationsOf(by, sealed) >= quorumOf(by));
      if (!isSaid && !alone) break;
    }
    if (confirmationsOf(config, sealed) >= Math.max(quorumOf(config), confirmationsMin)) count = at + 1;
  }
  // A snapshot is accepted only together with the entry that commits its digest.
  return believed.bridge !== undefined && believed.index + count < believed.bridge.named ? 0 : count;
}

/** Whether the only change is the promotion of a learner that was already marked for it, and so not a voter that the leader chose alone (C-64). */
function isPromotion(known: Configuration, next: Configuration): boolean {
  const keepsAll =
    next.quorum === known.quorum &&
    next.voters.length === known.voters.length + 1 &&
    known.voters.every((voter) => isVoter(next, voter));
  return keepsAll && known.learners.some(({ id, promote }) => promote && isVoter(next, id));
}

/** Whether the sole voter signed the entry, which commits it. */
function isOnly(config: Configuration, { entry }: SealedEntry): boolean {
  return config.voters.length === 1 && config.voters[0] === aidText(entry.voter);
}

/**
 * Returns, for each voter, the index up to which its commit notice confirms this chain of entries. A notice about
 * another chain confirms nothing.
 */
function vouchedFor(
  believed: CommittedEnd,
  pending: readonly SealedEntry[],
  notices: ReadonlyMap<string, CommittedNotice>,
): ReadonlyMap<string, number> {
  const out = new Map<string, number>();
  for (const [voter, { commit, digest }] of notices) {
    const own = commit === believed.index ? believed.digest : pending[commit - believed.index - 1]?.digest;
    if (own !== undefined && bytesEqual(own, digest)) out.set(voter, commit);
  }
  return out;
}
