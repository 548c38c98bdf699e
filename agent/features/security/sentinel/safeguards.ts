/**
 * The safeguards that keep Sentinel from restricting nodes by mistake, breaking the quorum or locking out the owner.
 * Pure.
 */
import type { MemberSample, MeshSample } from '#mesh/node/links/peer-monitor.ts';
import { pointsFor } from './ladder.ts';
import { SENTINEL_LIMITS as LIMITS } from './limits.ts';
import type { PeerState, Safeguard } from './peer-state.ts';

export type Doubt = 'links' | 'suspects' | 'stall';

/** A window that lasts more than this many times its nominal length means that this node itself stalled. */
const STALL_LENGTH = 2;

/** Why this node should distrust its own findings, if it should. */
export function doubtOf(peers: readonly PeerState[], index: number, windowLength: number): Doubt | null {
  if (windowLength > STALL_LENGTH) return 'stall';
  let present = 0;
  let degraded = 0;
  let suspects = 0;
  for (const { sample, record, degradedUntil, isRestricted } of peers) {
    if (isRestricted) continue;
    if (degradedUntil > index) degraded += 1;
    if (degradedUntil > index || sample.linkAgeMs !== null) present += 1;
    if (
      record.ladder.stage === 'alert' &&
      pointsFor(record.ladder.finding) > 0 &&
      record.ladder.quietWindows < LIMITS.minute
    )
      suspects += 1;
  }
  if (degraded > Math.max(1, present / 2)) return 'links';
  return suspects > Math.max(1, present / 4) ? 'suspects' : null;
}

/** Returns the safeguard that forbids restricting this peer, or null if it may be restricted. */
export function safeguardFor(
  target: PeerState,
  peers: readonly PeerState[],
  { self, quorum }: MeshSample,
): Safeguard | null {
  if (target.sample.voter) {
    const own = self.voter ? 1 : 0;
    const others = peers.filter((peer) => peer !== target && peer.sample.voter);
    if (own + others.filter(({ sample, isRestricted }) => sample.liveness === 'up' && !isRestricted).length < quorum)
      return 'quorum';
    if (others.filter(({ isRestricted }) => isRestricted).length >= Math.max(1, Math.floor((own + others.length) / 3)))
      return 'voters';
  }
  return target.sample.isConsole ? 'console' : null;
}

/** Whether the mesh has enough observers, apart from the peer itself, to disconnect that peer. */
export function canDisconnect(mesh: MeshSample, target: string): boolean {
  const { observers, needed } = electorateOf(mesh);
  return observers.filter(({ aid }) => aid !== target).length >= needed;
}

/**
 * Returns the observers whose reports count, and how many must agree. They are the voters or, with fewer than three
 * voters, also all nodes that the owner admitted.
 */
export function electorateOf({ self, peers }: MeshSample): {
  readonly observers: readonly MemberSample[];
  readonly needed: number;
} {
  const members = [self, ...peers];
  const voters = members.filter(({ voter }) => voter);
  const observers =
    voters.length >= 3 ? voters : members.filter(({ voter, isOwnerAdmitted }) => voter || isOwnerAdmitted);
  return { observers, needed: Math.max(2, Math.floor(observers.length / 2) + 1) };
}
