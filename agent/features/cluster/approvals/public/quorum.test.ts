import { expect, test } from 'vitest';
import { missingQuorum, quorumAdvice, requireQuorum } from './quorum.ts';

const statusWith = (shed) => ({
  mesh: { voters: 3, quorum: 2 },
  nodes: [
    { name: 'attic', voter: true, self: true },
    { name: 'laptop', voter: true, liveness: 'down' },
    { name: 'shed', voter: true, liveness: 'up', ...shed },
    { name: 'porch', voter: false, liveness: 'down' },
  ],
});

test('names the voters that cannot approve', () => {
  expect(missingQuorum(statusWith({}), 2)).toBeUndefined();
  const quarantined = statusWith({ access: { suspended: 'quarantine' } });
  expect(missingQuorum(quarantined, 2)).toBe(
    '1 of 3 voters can approve, and 2 must: laptop is offline, shed is quarantined',
  );
  expect(quorumAdvice(quarantined)).toContain('sentinel release shed --local');
  expect(() => requireQuorum(quarantined)).not.toThrow();
  expect(() => requireQuorum(statusWith({ liveness: 'down' }))).toThrow('the mesh has no quorum');
});
