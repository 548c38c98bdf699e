/** Applies entries that are committed and on the local disk, in order and once. Raft's own entries (configurations and state digests) are handled here. */
import { type Configuration, quorumOf } from '../config/configuration.ts';
import { isSnapshotPoint, type SealedEntry, STORE_ENTRY } from '../log.ts';
import { ENTRY_KINDS } from './config-history.ts';
import type { RaftNode } from './node.ts';
import { proposalText } from '#mesh/consensus/proposal-table.ts';
import { onNamed } from './keep-snapshot.ts';

/** Applies all entries that are committed and persisted. */
export function applyCommitted(node: RaftNode): void {
  const through = Math.min(node.commit, node.persisted);
  while (node.applied < through) {
    const sealed = node.log.at(node.applied + 1);
    if (sealed === undefined) return;
    node.applied += 1;
    applyOne(node, sealed);
  }
}

function applyOne(node: RaftNode, sealed: SealedEntry): void {
  const { index, kind, key } = sealed.entry;
  let duplicateOf: number | null = null;
  if (kind === ENTRY_KINDS.config || kind === ENTRY_KINDS.repair) onConfiguration(node, sealed);
  else if (kind === ENTRY_KINDS.digest) onNamed(node, sealed);
  // The store detects repeats itself, and its many entries would push all others out of the table.
  else if (kind === STORE_ENTRY) settle(node, sealed, null);
  else if (kind !== ENTRY_KINDS.noop) {
    duplicateOf = node.proposals.indexOf(key) ?? null;
    if (duplicateOf === null) node.proposals.add(key, index);
    settle(node, sealed, duplicateOf);
  }
  const capture = isSnapshotPoint(sealed.entry, node.limits.captureEntries) && node.storage.fullness === 'ample';
  if (capture) node.taker.ask(index, node.configs.at(index), node.proposals);
  node.commitOut({ sealed, duplicateOf, capture });
}

function settle(node: RaftNode, { entry }: SealedEntry, duplicateOf: number | null): void {
  const text = proposalText(entry.key);
  if (node.leading?.waiting.delete(text) !== true) return;
  const index = duplicateOf ?? entry.index;
  node.answer({ kind: 'settled', key: entry.key, term: entry.term, index });
}

function onConfiguration(node: RaftNode, { entry }: SealedEntry): void {
  const config = node.configs.at(entry.index);
  node.event({ kind: 'configuration', index: entry.index, voters: config.voters, quorum: quorumOf(config) });
  node.book.keep(config.voters);
  forgive(node, config, entry.index);
  const key = node.leading?.changeKey;
  if (key == null || node.leading === null) return;
  node.leading.changeKey = null;
  node.answer({ kind: 'settled', key, term: entry.term, index: entry.index });
}

/** Clears the damaged flag once a committed configuration has made this or a later incarnation a learner (C-22). */
export function forgive(node: RaftNode, config: Configuration, index: number): void {
  const own = config.learners.find(({ id }) => id === node.self);
  if (own === undefined || node.damagedSince === null || own.incarnation < node.damagedSince) return;
  node.clearDamage();
  node.event({ kind: 'restored', index });
}
