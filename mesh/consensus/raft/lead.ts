/**
 * The leader: commits entries, releases reads and steps down without a quorum. Only entries of its own term are committed by counting replicas (Raft §5.4.2);
 * earlier ones commit with them.
 */
import { NEVER } from '#core/time/time.ts';
import { changeConfiguration, type ConfigChange } from '../config/change.ts';
import {
  type Configuration,
  encodeConfiguration,
  isVoter,
  isWitness,
  quorumOf,
  type ServerId,
} from '../config/configuration.ts';
import { CONFIG_LIMITS } from '../config/limits.ts';
import type { ProposalKey } from '../log.ts';
import { applyCommitted } from './apply.ts';
import { ENTRY_KINDS } from './config-history.ts';
import type { HeldLease, Present } from './inputs.ts';
import type { AppendReply, SnapshotReply } from './messages.ts';
import type { Leading, RaftNode } from './node.ts';
import type { Progress } from './progress.ts';
import { appendOwn, broadcast, sendTo, spread, syncProgress } from './replicate.ts';
import { becomeFollower } from './roles.ts';
import { nameState } from './take-snapshot.ts';
import { reachedBy } from './tally.ts';

/**
 * Returns one progress value per voter: `own` for this server, 0 for a voter that is damaged or not tracked, and
 * otherwise the result of `of`.
 */
function valuesOf(
  node: RaftNode,
  leading: Leading,
  config: Configuration,
  own: number,
  of: (progress: Progress) => number,
): readonly number[] {
  return config.voters.map((voter) => {
    if (voter === node.self) return own;
    const progress = leading.progress.get(voter);
    return progress === undefined || progress.damaged ? 0 : of(progress);
  });
}

/** Commits what a quorum has persisted. The leader counts only for what it has persisted itself (C-1, C-9). */
export function maybeCommit(node: RaftNode): void {
  const { leading } = node;
  if (leading === null) return;
  const reached = (config: Configuration): number =>
    reachedBy(
      quorumOf(config),
      valuesOf(node, leading, config, node.persisted, ({ match }) => match),
    );
  const { newest, previous } = node.configs;
  // One of two voters cannot remove the other alone: until that change commits, both must have the entry.
  const needsBoth =
    newest.index > node.commit && previous.config.voters.length === 2 && newest.config.voters.length === 1;
  const index = needsBoth ? Math.min(reached(newest.config), reached(previous.config)) : reached(newest.config);
  if (index <= node.commit || node.log.termAt(index) !== node.term) return;
  const wasReady = isReady(node);
  node.commit = index;
  applyCommitted(node);
  if (!wasReady) nameState(node);
  spread(node, true);
  syncProgress(node);
  if (!node.isVoter && newest.index <= node.commit) stepDown(node, 'it is no longer a voter');
}

/** Whether an entry of the leader's term is committed. Reads, configuration changes and the lease require it (C-10). */
export function isReady(node: RaftNode): boolean {
  return node.leading !== null && node.commit >= node.leading.firstIndex;
}

/** The newest heartbeat that a quorum has answered. */
function quorumRound(node: RaftNode, leading: Leading): number {
  return reachedBy(
    node.quorum,
    valuesOf(node, leading, node.config, leading.lease.round, ({ round }) => round),
  );
}

/** Whether the local disk has confirmed a write recently. */
function isStorageFresh(node: RaftNode, now: Present['mono']): boolean {
  return now - node.storage.freshAt <= node.timing.probeMs + node.timing.electionMsMin;
}

/** Returns the leader's lease at the time `now`, or null if it holds no valid lease. */
export function leaseAt(node: RaftNode, now: Pick<Present, 'mono' | 'wall'>): HeldLease | null {
  const { leading } = node;
  if (leading === null || !isReady(node) || !isStorageFresh(node, now.mono)) return null;
  const round = quorumRound(node, leading);
  const left = leading.lease.leftMs(round, now);
  return left > 0 ? { until: now.mono + left, fence: { term: node.term, index: node.commit } } : null;
}

/** Answers the pending reads whose heartbeat a quorum has acknowledged and whose index is applied. */
export function releaseReads(node: RaftNode): void {
  const { leading } = node;
  if (leading === null || leading.reads.length === 0 || !isReady(node)) return;
  const round = quorumRound(node, leading);
  const isReadable = (read: Leading['reads'][number]): boolean => read.round <= round && read.index <= node.applied;
  for (const read of leading.reads)
    if (isReadable(read)) node.answer({ kind: 'readable', id: read.id, index: read.index });
  leading.reads = leading.reads.filter((read) => !isReadable(read));
}

/** Handles the fields common to all follower replies. Returns the follower's progress if the reply is current. */
function heard(node: RaftNode, from: ServerId, message: AppendReply | SnapshotReply): Progress | undefined {
  if (message.term > node.term) becomeFollower(node, message.term, null, `${from} is in term ${message.term}`);
  const progress = message.term === node.term ? node.leading?.progress.get(from) : undefined;
  if (progress === undefined || message.incarnation < progress.incarnation) return undefined;
  if (message.incarnation > progress.incarnation) progress.begin(message.incarnation, node.log.lastIndex + 1);
  else if (isVoter(node.config, from)) node.stalls.heard(from, node.term, node.now.mono);
  progress.heardAt = node.now.mono;
  progress.damaged = message.damaged;
  // Ignore a round that this leader has not sent.
  if (message.round <= (node.leading?.lease.round ?? 0)) progress.round = Math.max(progress.round, message.round);
  progress.answered();
  return progress;
}

export function onAppendReply(node: RaftNode, from: ServerId, message: AppendReply): void {
  const progress = heard(node, from, message);
  if (progress === undefined) return;
  if (!message.accepted) {
    const hint = node.log.lastWithTermAtMost(message.hint.index, message.hint.term);
    if (progress.refuse(message.match, hint.index)) sendTo(node, from, progress, true);
  } else if (message.match <= node.log.lastIndex) {
    if (progress.pace === 'snapshot' && message.match >= node.log.base.index) progress.pace = 'probe';
    progress.accept(message.match);
    maybeCommit(node);
    if (node.leading !== null) sendTo(node, from, progress, false);
  }
  releaseReads(node);
  maybeHandOver(node);
}

export function onSnapshotReply(node: RaftNode, from: ServerId, message: SnapshotReply): void {
  const progress = heard(node, from, message);
  const sent = node.snapshot;
  if (progress?.snapshot == null || sent === null || message.index !== progress.snapshot.index) return;
  // A duplicate reply sends nothing, which prevents a request loop. The next heartbeat resends what is missing.
  const isNews = message.offset !== progress.snapshot.offset;
  progress.snapshot.offset = message.offset;
  if (progress.snapshot.index === sent.base.index && progress.snapshot.offset >= node.packedSnapshot.length) {
    progress.pace = 'probe';
    progress.snapshot = null;
    progress.next = sent.base.index + sent.proof.length + 1;
  }
  if (isNews) sendTo(node, from, progress, true);
  releaseReads(node);
}

// ---- periodic work ----

export function tickLeader(node: RaftNode): void {
  const { leading, timing } = node;
  if (leading === null) return;
  const { mono } = node.now;
  const timeoutMs = timing.electionMsMin + node.stalls.slackMs(mono);
  if (mono - node.storage.waitingSince >= timeoutMs) return stepDown(node, 'its disk has not confirmed a write');
  const heardOf = valuesOf(node, leading, node.config, mono, ({ heardAt }) => heardAt);
  const since = mono - (reachedBy(node.quorum, heardOf) || Number.NEGATIVE_INFINITY);
  if (since === Number.POSITIVE_INFINITY) return stepDown(node, 'too few voters are eligible for a quorum');
  if (since >= timeoutMs) return stepDown(node, `no quorum responded for ${Math.round(since)} ms`);
  if (leading.transfer !== null && mono >= leading.transfer.until) endTransfer(node, leading);
  if (node.storage.fullness === 'full' && leading.transfer === null && !maybeTransferAway(node, leading))
    return stepDown(node, 'its disk is full');
  if (mono >= leading.heartbeatAt) {
    // Probe the disk periodically, even with nothing to write.
    if (node.storage.waitingSince === NEVER && mono - node.storage.freshAt >= timing.probeMs) node.probe();
    maybeChangeByItself(node, leading);
    maybeYield(node, leading);
    broadcast(node);
  }
}

export function stepDown(node: RaftNode, why: string): void {
  becomeFollower(node, node.term, null, why);
}

/** Appends a configuration change under the requester's key, or returns why that is not possible now (C-14, C-15, C-16). */
export function changeNow(
  node: RaftNode,
  change: ConfigChange,
  key: ProposalKey | null = null,
): { readonly code: 'not-ready' | 'change-pending' | 'bad-change'; readonly why: string } | undefined {
  const { leading } = node;
  if (leading === null || !isReady(node))
    return { code: 'not-ready', why: 'the leader has not committed an entry in its term yet' };
  if (node.configs.newest.index > node.commit)
    return { code: 'change-pending', why: `the change at entry ${node.configs.newest.index} is not committed yet` };
  const id = change.kind === 'set-quorum' ? null : change.id;
  const progress = id === null ? undefined : leading.progress.get(id);
  if (change.kind === 'promote' && !hasCaughtUp(node, progress))
    return { code: 'bad-change', why: `${change.id} has not caught up with the log yet` };
  const verdict = changeConfiguration(node.config, change, progress?.incarnation ?? 0);
  if (verdict.kind === 'bad') return { code: 'bad-change', why: verdict.why };
  const present = valuesOf(node, leading, verdict.config, 1, ({ heardAt }) =>
    node.now.mono - heardAt < node.timing.electionMsMin ? 1 : 0,
  );
  if (reachedBy(quorumOf(verdict.config), present) === 0)
    return { code: 'bad-change', why: 'the remaining voters would have no reachable quorum' };
  appendOwn(node, ENTRY_KINDS.config, encodeConfiguration(verdict.config), key);
  syncProgress(node);
  spread(node);
  return undefined;
}

function hasCaughtUp(node: RaftNode, progress: Progress | undefined): boolean {
  return (
    progress !== undefined &&
    !progress.damaged &&
    progress.caughtUpSince !== null &&
    node.now.mono - progress.caughtUpSince >= CONFIG_LIMITS.promoteMs
  );
}

/** Returns the learners that have caught up with the leader and could be promoted now. */
export function caughtUp(node: RaftNode): readonly ServerId[] {
  const { leading } = node;
  return leading === null
    ? []
    : node.config.learners.map(({ id }) => id).filter((id) => hasCaughtUp(node, leading.progress.get(id)));
}

/** Demotes a damaged voter, or promotes a learner that has caught up. One change at a time. */
function maybeChangeByItself(node: RaftNode, leading: Leading): void {
  for (const progress of leading.progress.values()) {
    const isNear =
      node.log.lastIndex - progress.match <= CONFIG_LIMITS.promoteEntriesMax &&
      node.now.mono - progress.heardAt < node.timing.electionMsMin;
    // In a short log, even a server that has accepted nothing or refuses the snapshot is only a few entries behind.
    if (!isNear || progress.match === 0 || progress.pace === 'snapshot') progress.caughtUpSince = null;
    else progress.caughtUpSince ??= node.now.mono;
  }
  if (!isReady(node) || node.configs.newest.index > node.commit || leading.transfer !== null) return;
  for (const [id, progress] of leading.progress) {
    const learner = node.config.learners.find((known) => known.id === id);
    const isForgiven = learner !== undefined && learner.incarnation >= progress.incarnation;
    const change: ConfigChange | null =
      progress.damaged && !isForgiven
        ? { kind: 'demote', id, promote: learner?.promote ?? isVoter(node.config, id) }
        : learner?.promote === true && hasCaughtUp(node, progress)
          ? { kind: 'promote', id }
          : null;
    if (change === null) continue;
    const fault = changeNow(node, change);
    if (fault === undefined) return;
    if (leading.waitsFor !== fault.why) node.event({ kind: 'change-waits', id, why: fault.why });
    leading.waitsFor = fault.why;
  }
}

// ---- leadership transfer ----

/**
 * Starts a leadership transfer. The leader accepts no proposals, and gives up its lease for the rest of the term because followers will vote despite it (C-11).
 */
export function beginTransfer(node: RaftNode, leading: Leading, to: ServerId): void {
  leading.lease.forfeit();
  leading.transfer = { to, until: node.now.mono + node.timing.electionMsMax, sent: false };
  const progress = leading.progress.get(to);
  if (progress !== undefined) sendTo(node, to, progress, true);
  maybeHandOver(node);
}

/** Tells the successor to start an election once it has caught up. */
function maybeHandOver(node: RaftNode): void {
  const transfer = node.leading?.transfer;
  if (transfer == null || transfer.sent || (node.leading?.progress.get(transfer.to)?.match ?? 0) < node.log.lastIndex)
    return;
  transfer.sent = true;
  node.tell(transfer.to, { kind: 'timeout-now', term: node.term });
}

function endTransfer(node: RaftNode, leading: Leading): void {
  if (leading.transfer === null) return;
  node.event({ kind: 'transfer-ended', to: leading.transfer.to, done: false });
  leading.transfer = null;
  if (node.storage.fullness === 'full') stepDown(node, 'its disk is full');
}

/** Transfers leadership before a planned stop, if the others have a quorum without this server (C-61). */
export function giveWay(node: RaftNode): void {
  const { leading } = node;
  if (leading === null || leading.transfer !== null) return;
  const present = valuesOf(node, leading, node.config, 0, ({ heardAt }) =>
    node.now.mono - heardAt < node.timing.electionMsMin ? 1 : 0,
  );
  if (reachedBy(node.quorum, present) > 0) maybeTransferAway(node, leading);
}

/** A witness transfers leadership as soon as another voter has caught up (C-42). */
function maybeYield(node: RaftNode, leading: Leading): void {
  if (
    !isWitness(node.config, node.self) ||
    leading.transfer !== null ||
    !isReady(node) ||
    node.now.mono < leading.yieldAt
  )
    return;
  // If the successor loses, leave time to commit entries before the next attempt.
  leading.yieldAt = node.now.mono + 4 * node.timing.electionMsMax;
  maybeTransferAway(node, leading);
}

/** Transfers leadership to the most up-to-date voter that is not a witness. Returns false if there is none. */
function maybeTransferAway(node: RaftNode, leading: Leading): boolean {
  const heirs = [...leading.progress].filter(
    ([id, { heardAt, damaged }]) =>
      isVoter(node.config, id) &&
      !isWitness(node.config, id) &&
      !damaged &&
      node.now.mono - heardAt < node.timing.electionMsMin,
  );
  const [best] = heirs.sort(([, a], [, b]) => b.match - a.match);
  if (best === undefined) return false;
  beginTransfer(node, leading, best[0]);
  return true;
}
