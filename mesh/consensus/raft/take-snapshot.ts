/**
 * Commits a state digest (C-30). Each voter sends the leader its signed digest. When a quorum that includes the leader agrees, the leader appends the digest
 * with their signatures.
 */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import { type Configuration, isVoter, quorumOf, type ServerId } from '../config/configuration.ts';
import type { SealedEntry } from '../log.ts';
import { decodeNamedState, encodeNamedState, isSignedByQuorum } from '../snapshot/named-state.ts';
import { signSnapshot, verifySnapshot } from '../snapshot/snapshot.ts';
import type { CapturedState } from '../snapshot/taker.ts';
import { ENTRY_KINDS } from './config-history.ts';
import { diverged, maybeKeep } from './keep-snapshot.ts';
import type { StateReport } from './messages.ts';
import type { RaftNode } from './node.ts';
import { appendOwn, spread } from './replicate.ts';
import { becomeFollower } from './roles.ts';

/** Handles the captured application state. */
export function onCaptured(node: RaftNode, index: number, captured: CapturedState): void {
  if (!node.taker.captured(node.log.at(index), captured, node.limits.snapshotBytesMax)) return;
  maybeKeep(node);
  node.toldStateAt = Number.NEGATIVE_INFINITY;
  tellState(node);
  nameState(node);
}

/** Sends the leader the digest of a captured state, and repeats it until the digest is committed. */
export function tellState(node: RaftNode): void {
  const { leader, now, self, taker, term, timing } = node;
  const { candidate } = taker;
  if (candidate === null || leader === null || leader === self || now.mono - node.toldStateAt < timing.electionMsMin)
    return;
  if (!isVoter(node.configs.at(candidate.base.index), self) || node.damagedSince !== null) return;
  node.toldStateAt = now.mono;
  const { base, form, digest } = candidate;
  node.tell(leader, {
    kind: 'state-told',
    term,
    index: base.index,
    form,
    digest,
    signature: signatureOf(node, digest),
  });
}

export function onStateTold(node: RaftNode, from: ServerId, message: StateReport): void {
  if (message.term !== node.term) return;
  node.leading?.states.set(from, message);
  nameState(node);
}

/** On the leader, appends the digest that a quorum has reported. */
export function nameState(node: RaftNode): void {
  const { leading, log, options, self, taker } = node;
  const { candidate } = taker;
  if (candidate === null || leading === null || node.commit < leading.firstIndex || isNamed(node, candidate.base.index))
    return;
  const { base, digest, form } = candidate;
  const config = node.configs.at(base.index);
  const uncommitted = log.between(node.commit, log.lastIndex + 1);
  const told = [...leading.states].filter(([voter, state]) => {
    if (state.index !== base.index || state.form !== form || !isVoter(config, voter)) return false;
    return verifySnapshot(
      options.crypto,
      options.keyOf(voter, null, uncommitted),
      options.mesh,
      state.digest,
      state.signature,
    );
  });
  const words = told.flatMap(([voter, state]) =>
    bytesEqual(state.digest, digest) ? [{ voter, signature: state.signature }] : [],
  );
  if (isVoter(config, self)) words.push({ voter: self, signature: signatureOf(node, digest) });
  if (words.length < quorumOf(config)) return maybeDoubt(node, base.index, config, told);
  appendOwn(node, ENTRY_KINDS.digest, encodeNamedState({ index: base.index, form, digest, words }), null);
  spread(node);
}

function signatureOf({ options }: RaftNode, digest: Uint8Array): Uint8Array {
  return signSnapshot(options.crypto, options.self.signKey, options.mesh, digest);
}

function isNamed({ log }: RaftNode, index: number): boolean {
  const entries = log.between(index, log.lastIndex + 1);
  return entries.some(
    ({ entry }) => entry.kind === ENTRY_KINDS.digest && decodeNamedState(entry.body)?.index === index,
  );
}

/** Marks the leader's own state as wrong, and steps down, if a quorum of other voters agrees on a different digest. */
function maybeDoubt(
  node: RaftNode,
  index: number,
  config: Configuration,
  told: readonly (readonly [ServerId, StateReport])[],
): void {
  const counts = new Map<string, number>();
  for (const [, { digest }] of told) counts.set(hex(digest), (counts.get(hex(digest)) ?? 0) + 1);
  if (Math.max(0, ...counts.values()) < quorumOf(config)) return;
  node.taker.forget();
  diverged(node, index);
  becomeFollower(node, node.term, null, 'its state is not the one that a quorum has');
}

/** Whether a digest entry has a quorum's signatures. Followers reject it otherwise. */
export function isProperlyNamed(node: RaftNode, { entry }: SealedEntry, uncommitted: readonly SealedEntry[]): boolean {
  const named = decodeNamedState(entry.body);
  if (named === undefined || named.index >= entry.index) return false;
  const config = node.configs.behind(uncommitted).known(named.index);
  // The configuration at that index is no longer known, and a snapshot that old is never used.
  return (
    config === undefined ||
    isSignedByQuorum(node.options, named, config, (voter) => node.options.keyOf(voter, null, uncommitted))
  );
}
