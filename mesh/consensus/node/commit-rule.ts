/**
 * What a node believes that is no server of the log. It takes entries from anybody, because they are signed and chained;
 * it believes one when it is committed. With one voter that voter's signature says so: it signs what is on its disk. With
 * several it takes the word of a quorum of those that vote there, each over its own authenticated link, for an index and
 * the digest that the chain has there: one voter alone, and whoever passes on its words, decide nothing.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { type Configuration, decodeConfiguration, isVoter, quorumOf } from '#mesh/consensus/config/configuration.ts';
import type { SealedEntry } from '#mesh/consensus/log.ts';
import { ENTRY_KINDS } from '#mesh/consensus/raft/config-history.ts';

/** What a voter says of itself: so far everything is committed, and the chain has this digest there. */
export interface CommittedNotice {
  readonly commit: number;
  readonly digest: Uint8Array;
}

/** Where the believed part of the log ends, and what holds there. */
export interface Believed {
  /** Of the last believed entry, if known. */
  readonly term?: number;
  readonly index: number;
  readonly digest: Uint8Array;
  readonly config: Configuration;
  /** Where a snapshot of somebody else lies between: whom this node believed before, and the entry that names the snapshot. */
  readonly bridge?: { readonly config: Configuration; readonly named: number };
}

/**
 * How many of the pending entries, which continue the believed ones, are committed. With `alone` nobody can be asked whom this
 * node believed last: then the signatures of those who voted at the time lead to those who vote now, who have to be as many.
 */
export function believable(believed: Believed, pending: readonly SealedEntry[], notices: ReadonlyMap<string, CommittedNotice>, alone = false): number {
  const vouchers = vouchedFor(believed, pending, notices);
  const voicesOf = (by: Configuration, sealed: SealedEntry): number =>
    Math.max(by.voters.filter((voter) => (vouchers.get(voter) ?? 0) >= sealed.entry.index).length, isOnly(by, sealed) ? 1 : 0);
  const trusted = believed.bridge?.config ?? believed.config;
  const voicesMin = alone ? quorumOf(trusted) : 0;
  const named = believed.bridge === undefined ? undefined : pending[believed.bridge.named - believed.index - 1];
  if (believed.bridge !== undefined && !alone && (named === undefined || voicesOf(trusted, named) < quorumOf(trusted))) return 0;
  let [before, config] = [believed.config, believed.config];
  let count = 0;
  for (const [at, sealed] of pending.entries()) {
    const { entry } = sealed;
    const signer = aidText(entry.voter);
    // A leader that is voted out leads until that is committed. What it appended meanwhile counts once the remaining voters vouch for it.
    const isLeftover = entry.term === believed.term && entry.kind !== ENTRY_KINDS.config;
    if (!isVoter(config, signer) && !isVoter(before, signer) && !isLeftover) break;
    if (entry.kind === ENTRY_KINDS.config) {
      [before, config] = [config, decodeConfiguration(entry.body) ?? config];
      // Who votes from here on, those have to say who voted before, or whom this node believed last: what they count as committed, everything
      // before it is, too. Else whoever writes down new voters would be believed for their sake.
      const judges = believed.bridge === undefined && isPromotion(trusted, config) ? [before, trusted, config] : [before, trusted];
      const isSaid = judges.some((by) => voicesOf(by, sealed) >= quorumOf(by));
      if (!isSaid && !alone) break;
    }
    if (voicesOf(config, sealed) >= Math.max(quorumOf(config), voicesMin)) count = at + 1;
  }
  // A snapshot counts with the entry that names it, or not at all.
  return believed.bridge !== undefined && believed.index + count < believed.bridge.named ? 0 : count;
}

/** Whether nothing changes but that one learner gets the vote that it was known to get: then it is no stranger that the leader has brought (C-64). */
function isPromotion(known: Configuration, next: Configuration): boolean {
  const keepsAll = next.quorum === known.quorum && next.voters.length === known.voters.length + 1 && known.voters.every((voter) => isVoter(next, voter));
  return keepsAll && known.learners.some(({ id, promote }) => promote && isVoter(next, id));
}

/** With one voter, an entry of its own is committed by being there. */
function isOnly(config: Configuration, { entry }: SealedEntry): boolean {
  return config.voters.length === 1 && config.voters[0] === aidText(entry.voter);
}

/** Up to which index each voter's notice covers this very chain; a notice about another chain covers nothing. */
function vouchedFor(believed: Believed, pending: readonly SealedEntry[], notices: ReadonlyMap<string, CommittedNotice>): ReadonlyMap<string, number> {
  const out = new Map<string, number>();
  for (const [voter, { commit, digest }] of notices) {
    const own = commit === believed.index ? believed.digest : pending[commit - believed.index - 1]?.digest;
    if (own !== undefined && bytesEqual(own, digest)) out.set(voter, commit);
  }
  return out;
}
