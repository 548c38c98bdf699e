/** Admission modes, trust profiles and roles. A role is a ceiling and grants no trust: the effective right is the lower of role and level. */

/** A member's role, which is an upper limit on its rights. */
export type Role = 'quarantine' | 'observer' | 'member' | 'voter';

/** All roles, the lowest first. */
export const ROLES = ['quarantine', 'observer', 'member', 'voter'] as const;

/** How a mesh admits new machines. */
export type AdmissionMode = 'closed' | 'approve' | 'token' | 'open';

/** All admission modes, the default first. */
export const ADMISSION_MODES = ['approve', 'closed', 'token', 'open'] as const;

/** A setting for how fast the trust in a new member grows. */
export type TrustProfile = 'lab' | 'home' | 'fleet';

/** All trust profiles, the default first. */
export const TRUST_PROFILES = ['home', 'lab', 'fleet'] as const;

/** The lower of two roles. */
export function lesserRole(a: Role, b: Role): Role {
  return ROLES.indexOf(a) <= ROLES.indexOf(b) ? a : b;
}

/** The highest trust level that counts for a role. */
export function roleLevelMax(role: Role): 0 | 1 | 2 | 3 | 4 {
  switch (role) {
    case 'quarantine':
      return 0;
    case 'observer':
      return 1;
    case 'member':
    case 'voter':
      return 4;
  }
}

/** The names of the Raft timing profiles, which mesh/consensus defines. */
export const TIMINGS = ['lan', 'sdcard', 'adaptive'] as const;

export type Timing = (typeof TIMINGS)[number];

/** Returns the Raft timing profile of a new mesh whose founder chose none. */
export function defaultTiming(trustProfile: TrustProfile): Timing {
  return trustProfile === 'lab' ? 'lan' : 'adaptive';
}

/** Returns the Raft timing profile of a mesh whose genesis has no timing field. */
export function usualTiming(trustProfile: TrustProfile): Timing {
  return trustProfile === 'lab' ? 'lan' : 'sdcard';
}
