import { expect, it } from 'vitest';
import { TRUST_LEVELS } from './levels.ts';
import { PeerTrust } from './peer-trust.ts';
import { LEVEL_PERMISSIONS } from './permissions.ts';
import { TRUST_PROFILES } from './profiles.ts';
import { hasAccess, permittedActions, type RightsBasis, rightsFrom } from './rights.ts';
import { ADMISSION_KINDS, GRANTS } from '#mesh/wire/access-names.ts';

const VERIFIED: RightsBasis = {
  admission: 'verified',
  grants: GRANTS,
  policy: 'admission',
  suspended: null,
  level: 0,
  earnedLevel: 0,
  levelMax: 4,
};
const held = (basis: Partial<RightsBasis>) =>
  Object.entries(rightsFrom({ ...VERIFIED, ...basis })).flatMap(([right, has]) => (has ? [right] : []));

it('admission never takes away what a trust level permits, and the strict policy adds nothing to it', () => {
  for (const admission of ADMISSION_KINDS)
    for (const level of TRUST_LEVELS) {
      const basis = { ...VERIFIED, admission, level, earnedLevel: level };
      expect(permittedActions(rightsFrom(basis), level)).toEqual(
        expect.arrayContaining([...LEVEL_PERMISSIONS[level].actions]),
      );
      expect(permittedActions(rightsFrom({ ...basis, policy: 'strict' }), level)).toEqual(
        LEVEL_PERMISSIONS[level].actions,
      );
    }
});

it('role and suspension limit what the owner gave', () => {
  expect(held({ levelMax: 1 })).toEqual(['read', 'fullSpeed']);
  expect(held({ levelMax: 0 })).toEqual([]);
  expect(held({ suspended: 'chain-break' })).toEqual([]);
});

it('no admission, grant or trust level widens the rights of a remote device', () => {
  expect(held({ isRemote: true, level: 4, earnedLevel: 4 })).toEqual(['own', 'fullSpeed']);
  expect(held({ isRemote: true, earnedLevel: 4, suspended: 'identity-conflict' })).toEqual([]);
});

it('a vote gives site access but no sensitive data', () => {
  expect(held({ grants: [], level: 2 })).toEqual(['read', 'host', 'own', 'work', 'fullSpeed']);
  const rights = rightsFrom({ ...VERIFIED, admission: 'unattended' });
  expect([hasAccess(rights, 'site', true), hasAccess(rights, 'site', false), hasAccess(rights, 'work', true)]).toEqual([
    true,
    false,
    false,
  ]);
});

it.each([
  ['B0', null],
  ['B1', null],
  ['B2', null],
  ['B3', 'chain-break'],
  ['SELF', 'chain-break'],
  ['B4', 'identity-conflict'],
  ['SENT', 'quarantine'],
] as const)(
  'a break of class %s suspends as %s, through compaction and a restart, until it is settled',
  (breakClass, cause) => {
    const trust = new PeerTrust(TRUST_PROFILES.home);
    trust.record({ kind: 'break', class: breakClass, at: 0, why: '' });
    expect(trust.suspension).toBe(cause);
    for (let flap = 0; flap < 600; flap += 1)
      trust.record({ kind: flap % 2 === 0 ? 'absent' : 'connected', ms: 60_000 });
    const restarted = new PeerTrust(trust.profile, trust.history);
    expect(restarted.suspension).toBe(cause);
    restarted.record({ kind: 'settled', at: 0 });
    for (let flap = 0; flap < 1_200; flap += 1)
      restarted.record({ kind: flap % 2 === 0 ? 'absent' : 'connected', ms: 60_000 });
    expect(restarted.suspension).toBeNull();
  },
);
