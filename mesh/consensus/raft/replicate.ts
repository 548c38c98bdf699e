/** The leader's appends, replication and heartbeats. Nothing here waits for the disk; only the leader's own acknowledgement does. */
import { sealEntry } from '../entry-codec.ts';
import type { ProposalKey, SealedEntry } from '../log.ts';
import { isVoter, serversOf, type ServerId } from '../config/configuration.ts';
import type { Leading, RaftNode } from './node.ts';
import { Progress } from './progress.ts';
import { NO_BASE } from './raft-log.ts';

/** Appends an entry of this term. `key` is null for Raft's internal entries. */
export function appendOwn(node: RaftNode, kind: string, body: Uint8Array, key: ProposalKey | null): SealedEntry {
  const { crypto, self } = node.options;
  const sealed = sealEntry(crypto, self.signKey, {
    index: node.log.lastIndex + 1,
    term: node.term,
    previous: node.log.headDigest,
    kind,
    body,
    key: key ?? { aid: self.aid, incarnation: self.incarnation, request: 0 },
    at: Math.max(0, Math.floor(node.now.wall)),
    voter: self.aid,
  });
  node.append(sealed);
  return sealed;
}

/**
 * Adds and removes progress records to match the servers in the configuration. Until a change is committed, the servers
 * of the previous configuration stay, because they must acknowledge the change and learn of their removal.
 */
export function syncProgress(node: RaftNode): void {
  if (node.leading === null) return;
  const { progress } = node.leading;
  const { newest, previous } = node.configs;
  const servers = new Set([
    ...serversOf(newest.config),
    ...(newest.index > node.commit ? serversOf(previous.config) : []),
  ]);
  for (const id of progress.keys()) if (!servers.has(id)) progress.delete(id);
  for (const id of servers)
    if (id !== node.self && !progress.has(id)) progress.set(id, new Progress(node.log.lastIndex + 1, node.now.mono));
}

/** Sends a heartbeat to every server, with any entries it still needs. */
export function broadcast(node: RaftNode): void {
  if (node.leading === null) return;
  const { leading } = node;
  leading.heartbeatAt = node.now.mono + node.timing.heartbeatMs;
  leading.lease.begin(node.now);
  for (const [id, progress] of leading.progress) {
    progress.forgive();
    sendTo(node, id, progress, true);
  }
}

/** An extra heartbeat round for a read. Voters that are catching up acknowledge it with the next regular heartbeat. */
export function heartbeatVoters(node: RaftNode, leading: Leading): void {
  leading.lease.begin(node.now);
  for (const [id, progress] of leading.progress)
    if (progress.pace === 'stream' && isVoter(node.config, id)) sendTo(node, id, progress, true);
}

/** Sends new entries or a new commit index to every server that can accept them. */
export function spread(node: RaftNode, always = false): void {
  if (node.leading === null) return;
  for (const [id, progress] of node.leading.progress) sendTo(node, id, progress, always && progress.pace === 'stream');
}

/** Sends one server its next entries. With `always`, sends at least an empty message. */
export function sendTo(node: RaftNode, id: ServerId, progress: Progress, always: boolean): void {
  const { log, limits } = node;
  if (progress.pace === 'snapshot' || progress.next <= log.base.index) return sendSnapshot(node, id, progress, always);
  let spoken = !always;
  for (;;) {
    const entries = progress.maySend(limits.inflightMessagesMax)
      ? log.from(progress.next, {
          entriesMax: limits.uncommittedEntriesMax,
          bytesMax: sizeFor(node, id, limits.appendBytesMax),
        })
      : [];
    if (entries.length === 0 && spoken) return;
    const index = progress.next - 1;
    node.tell(id, {
      kind: 'append-request',
      term: node.term,
      previous: { index, term: log.termAt(index) ?? 0 },
      digest: log.digestAt(index) ?? NO_BASE.digest,
      entries: entries.map(({ bytes, signature }) => ({ bytes, signature })),
      commit: node.commit,
      round: node.leading?.lease.round ?? 0,
    });
    spoken = true;
    if (entries.length === 0) return;
    progress.sent();
    if (progress.pace !== 'stream') return;
    progress.next += entries.length;
  }
}

function sizeFor({ options }: RaftNode, id: ServerId, bytesMax: number): number {
  return Math.min(bytesMax, options.linkBytes?.(id) ?? bytesMax);
}

function sendSnapshot(node: RaftNode, id: ServerId, progress: Progress, again: boolean): void {
  const { packedSnapshot, snapshot } = node;
  if (snapshot === null || packedSnapshot.length === 0) return;
  if (progress.pace !== 'snapshot' || progress.snapshot === null) {
    progress.pace = 'snapshot';
    progress.snapshot = { index: snapshot.base.index, offset: 0 };
  } else if (progress.snapshot.index !== snapshot.base.index)
    progress.snapshot = { index: snapshot.base.index, offset: 0 };
  else if (!again && !progress.maySend(node.limits.inflightMessagesMax)) return;
  const { offset } = progress.snapshot;
  const piece = packedSnapshot.subarray(offset, offset + sizeFor(node, id, node.limits.snapshotPieceBytes));
  node.tell(id, {
    kind: 'snapshot-request',
    term: node.term,
    round: node.leading?.lease.round ?? 0,
    index: snapshot.base.index,
    bytes: packedSnapshot.length,
    offset,
    piece,
  });
  progress.sent();
}
