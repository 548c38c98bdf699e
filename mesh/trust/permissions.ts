/**
 * What each trust level permits, as data. The trust level and the role given at admission each limit a peer's rights,
 * and the lower limit applies.
 */
import type { TrustLevel } from './levels.ts';
import type { Score } from './score.ts';

/** An action that a trust level can permit a peer on this node. */
export type TrustAction =
  | 'heartbeat'
  | 'status'
  | 'see-own-entry'
  | 'see-names'
  | 'see-membership'
  | 'receive-test-jobs'
  | 'receive-workloads'
  | 'gossip-proofs'
  | 'gossip'
  | 'call-read-only'
  | 'call-standard'
  | 'receive-secrets'
  | 'request-high-risk'
  | 'accuse'
  | 'learner'
  | 'voter'
  | 'approve'
  | 'gateway'
  | 'sign-images';

/** The rate limits and permitted actions of one trust level. */
export interface LevelPermissions {
  readonly level: TrustLevel;
  readonly framesPerSecondMax: number;
  readonly bytesPerSecondMax: number;
  readonly actions: readonly TrustAction[];
}

const T0: readonly TrustAction[] = ['heartbeat', 'status', 'see-own-entry'];
const T1: readonly TrustAction[] = [...T0, 'see-names', 'receive-test-jobs', 'gossip-proofs', 'call-read-only'];
const T2: readonly TrustAction[] = [
  ...T1,
  'see-membership',
  'receive-workloads',
  'gossip',
  'call-standard',
  'receive-secrets',
  'request-high-risk',
  'learner',
];
const T3: readonly TrustAction[] = [...T2, 'accuse', 'voter', 'approve'];
const T4: readonly TrustAction[] = [...T3, 'gateway', 'sign-images'];

export const LEVEL_PERMISSIONS: readonly [
  LevelPermissions,
  LevelPermissions,
  LevelPermissions,
  LevelPermissions,
  LevelPermissions,
] = [
  { level: 0, framesPerSecondMax: 6, bytesPerSecondMax: 8_192, actions: T0 },
  { level: 1, framesPerSecondMax: 20, bytesPerSecondMax: 262_144, actions: T1 },
  { level: 2, framesPerSecondMax: 200, bytesPerSecondMax: 4_194_304, actions: T2 },
  { level: 3, framesPerSecondMax: 1_000, bytesPerSecondMax: 33_554_432, actions: T3 },
  { level: 4, framesPerSecondMax: 1_000, bytesPerSecondMax: 33_554_432, actions: T4 },
];

const PERMITTED = LEVEL_PERMISSIONS.map(({ actions }) => new Set(actions));

/** Whether a level permits an action. Approving is special below T4: see {@link mayApprove}. */
export function permits(level: TrustLevel, action: TrustAction): boolean {
  return PERMITTED[level]?.has(action) === true;
}

/**
 * Whether a peer may approve, admit and revoke: always at T4, and otherwise if it is a voter whose score reaches θ_eff
 * for the mesh's age (young-mesh.ts).
 */
export function mayApprove(
  peer: { readonly level: TrustLevel; readonly score: Score; readonly voter: boolean },
  thetaEffective: Score,
): boolean {
  return peer.level === 4 || (peer.voter && peer.score >= thetaEffective);
}
