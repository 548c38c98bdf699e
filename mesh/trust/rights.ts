/** A member's effective rights: those from its admission together with those from its earned trust level. */
import type { AdmissionKind, Grant, RightsPolicy } from '#mesh/wire/access-names.ts';
import type { TrustLevel } from './levels.ts';
import { LEVEL_PERMISSIONS, type TrustAction } from './permissions.ts';

/** Who may call a method: any member, one with the right `read` or `work`, or (`site`) one with `work` or a vote. */
export type Access = 'member' | 'read' | 'work' | 'site';

export interface Rights {
  /** Whether the member may make read-only queries. */
  readonly read: boolean;
  /** Whether the member may run ordinary tasks and hold data. */
  readonly host: boolean;
  /**
   * Whether the member may run work that is assigned specifically to it. A remote device has no other everyday right.
   */
  readonly own: boolean;
  /** Whether the member may start ordinary work on other members. */
  readonly work: boolean;
  /** Whether the member is exempt from the limits on frames and bytes per second. */
  readonly fullSpeed: boolean;
  readonly receivesPrompts: boolean;
  readonly receivesAudio: boolean;
  readonly receivesSecrets: boolean;
}

/** Why rights from admission are suspended. */
export type SuspensionCause = 'token-reused' | 'identity-conflict' | 'chain-break' | 'quarantine';

/** The inputs from which one node determines a member's rights. */
export interface RightsBasis {
  readonly admission: AdmissionKind;
  readonly grants: readonly Grant[];
  readonly policy: RightsPolicy;
  readonly suspended: SuspensionCause | null;
  /**
   * Whether Sentinel has quarantined the member. The member then loses earned rights too, but keeps its link speed, so
   * that the log and the operator still reach it.
   */
  readonly isRestricted?: boolean;
  /**
   * Whether an admin has marked the member as a device at another site. No admission, grant or trust level widens such
   * a device's rights.
   */
  readonly isRemote?: boolean;
  /** The trust level, raised to T2 for a voter. */
  readonly level: TrustLevel;
  /** The trust level from history alone. */
  readonly earnedLevel: TrustLevel;
  /** The highest level that the member's role allows. */
  readonly levelMax: TrustLevel;
}

const ADMISSION_LEVELS: Readonly<Record<AdmissionKind, { readonly calls: TrustLevel; readonly hosts: TrustLevel }>> = {
  verified: { calls: 2, hosts: 2 },
  invited: { calls: 1, hosts: 2 },
  unattended: { calls: 0, hosts: 0 },
};

const NO_RIGHTS: Rights = {
  read: false,
  host: false,
  own: false,
  work: false,
  fullSpeed: false,
  receivesPrompts: false,
  receivesAudio: false,
  receivesSecrets: false,
};

export function rightsFrom({
  admission,
  grants,
  policy,
  suspended,
  level,
  earnedLevel,
  levelMax: roleMax,
  isRestricted,
  isRemote,
}: RightsBasis): Rights {
  const levelMax = isRestricted === true ? 0 : roleMax;
  const isOwnerHeard = policy === 'admission' && suspended === null;
  const given = ADMISSION_LEVELS[isOwnerHeard ? admission : 'unattended'];
  const fullSpeed = roleMax > 0 && given.calls > 0;
  if (isRemote === true) {
    const own = suspended === null && Math.min(levelMax, Math.max(earnedLevel, given.hosts)) >= 2;
    return { ...NO_RIGHTS, own, fullSpeed: fullSpeed || own };
  }
  const host = Math.min(levelMax, Math.max(level, given.hosts)) >= 2;
  const calls = Math.min(levelMax, Math.max(level, given.calls));
  const receives = (grant: Grant): boolean =>
    levelMax >= 2 && suspended === null && (earnedLevel >= 2 || (isOwnerHeard && grants.includes(grant)));
  return {
    read: calls >= 1,
    host,
    own: host,
    work: calls >= 2,
    fullSpeed,
    receivesPrompts: receives('private-prompts'),
    receivesAudio: receives('audio'),
    receivesSecrets: receives('secrets'),
  };
}

/**
 * Whether these rights allow calling a method that needs `access`. A remote device passes the check for `read`; the
 * agent then serves it only the methods that are declared for remote devices.
 */
export function hasAccess(rights: Rights, access: Access, isVoter: boolean): boolean {
  if (access === 'member') return true;
  return access === 'read' ? rights.read || rights.own : rights.work || (access === 'site' && isVoter);
}

const ACTION_RIGHTS: Readonly<Partial<Record<TrustAction, keyof Rights>>> = {
  'see-names': 'read',
  'call-read-only': 'read',
  'receive-test-jobs': 'read',
  'see-membership': 'host',
  'receive-workloads': 'host',
  'call-standard': 'work',
  'request-high-risk': 'work',
  'receive-secrets': 'receivesSecrets',
};

/** Everything a member with these rights may do at this trust level. */
export function permittedActions(rights: Rights, level: TrustLevel): readonly TrustAction[] {
  return LEVEL_PERMISSIONS[4].actions.filter((action) => {
    const right = ACTION_RIGHTS[action];
    return right === undefined ? LEVEL_PERMISSIONS[level].actions.includes(action) : rights[right];
  });
}

/** Why a member lacks an everyday right, and the command that resolves it. */
export function remedyFor(
  { admission, policy, suspended, levelMax, isRestricted, isRemote }: RightsBasis,
  { name, fingerprint }: { readonly name: string; readonly fingerprint: string },
): string {
  if (isRestricted === true)
    return `Sentinel has quarantined it; on another node, read \`robonet sentinel explain ${name}\`, then run \`robonet sentinel release ${name}\``;
  switch (suspended) {
    case 'token-reused':
      return `another machine also used its invitation; if it is yours, run \`robonet approve ${fingerprint}\``;
    case 'identity-conflict':
      return `two machines use its identity; say which is the copy with \`robonet identity settle ${name} --copy MACHINE\``;
    case 'chain-break':
    case 'quarantine':
      return `it is suspended after ${suspended === 'quarantine' ? 'a quarantine' : 'a break in its history'}; read \`robonet trust ${name}\`, then run \`robonet identity settle ${name} --restored\``;
    case null:
      if (isRemote === true) return 'it is a remote device, which runs only what is meant for it; use another node';
      if (levelMax === 1)
        return 'it is an observer; run `robonet leave` on it and join again with a token from `robonet invite --role member`';
      if (policy === 'strict')
        return 'the strict policy ties rights to trust; wait until it reaches T2, or run `robonet policy rights admission`';
      return `it ${admission === 'invited' ? 'joined with an invitation' : 'was admitted unattended'}; run \`robonet node verify ${name}\` on a verified member`;
  }
}
