import { expect, test } from 'vitest';
import { DAY, HOUR, MINUTE } from '#core/time/time.ts';
import type { HostRow } from '#provisioner/discover/sighting.ts';
import { MACHINES_MAX } from './limits.ts';
import { adopted, keyOf, type Memory, reasonToWait, refused, seen } from './memory.ts';
import { decide, type WatchPolicy } from './policy.ts';

const row: HostRow = {
  address: '10.0.0.5',
  addresses: ['10.0.0.5', 'fe80::5'],
  standing: 'candidate',
  because: 'answers on SSH',
  name: 'attic.local',
  mac: 'dc:a6:32:00:00:05',
  maker: 'Raspberry Pi',
  os: null,
  arch: null,
  sshPort: 22,
  sshBanner: 'SSH-2.0-OpenSSH_9.2',
  agent: null,
};
const key = keyOf(row);
const welcome = (policy: WatchPolicy, invited: readonly string[] = []) => ({
  policy,
  makers: ['raspberry pi'],
  invited: invited.map((host) => ({ host })),
});

test.each([
  ['never', [], 'leave'],
  ['never', ['attic'], 'leave'],
  ['ask', [], 'ask'],
  ['ask', ['attic'], 'adopt'],
  ['invited', [], 'leave'],
  ['invited', ['ATTIC'], 'adopt'],
  ['invited', ['10.0.0.5'], 'adopt'],
  ['invited', ['10.0.0.55'], 'leave'],
  ['known-vendor', [], 'adopt'],
  ['all', [], 'adopt'],
] as const)('under the policy %s, with %j invited, a Raspberry Pi is for: %s', (policy, invited, kind) => {
  expect(decide(row, welcome(policy, invited)).kind).toBe(kind);
});

test('a machine of another or no known maker is not adopted for its maker', () => {
  expect(decide({ ...row, maker: 'Dell' }, welcome('known-vendor'))).toEqual({
    kind: 'leave',
    why: 'it is made by Dell',
  });
  expect(decide({ ...row, maker: null }, welcome('known-vendor')).kind).toBe('leave');
});

test('a host that refuses is asked ever more rarely, at most for a day; another system on it is asked at once', () => {
  let memory: Memory = seen(new Map(), [row], 0);
  expect(reasonToWait(memory, key, 0)).toBeUndefined();
  const pauses: number[] = [];
  for (let count = 0, now = 0; count < 8; count += 1) {
    memory = refused(memory, key, { retry: 'never', now, spread: 0 });
    const { nextAt } = memory.get(key)!;
    expect(reasonToWait(memory, key, nextAt - 1)).toContain(
      count === 0 ? 'it refused,' : `refused ${String(count + 1)} times`,
    );
    expect(reasonToWait(memory, key, nextAt)).toBeUndefined();
    pauses.push(nextAt - now);
    now = nextAt;
  }
  expect(pauses).toEqual([HOUR, 2 * HOUR, 4 * HOUR, 8 * HOUR, 16 * HOUR, DAY, DAY, DAY]);
  expect(refused(seen(new Map(), [row], 0), key, { retry: 'later', now: 0, spread: 1 }).get(key)?.nextAt).toBe(
    3 * MINUTE,
  );
  const now = 100 * HOUR;
  expect(reasonToWait(refused(memory, key, { retry: 'never', now, spread: 0 }), key, now)).toBeDefined();
  expect(
    reasonToWait(
      seen(
        refused(memory, key, { retry: 'never', now, spread: 0 }),
        [{ ...row, sshBanner: 'SSH-2.0-OpenSSH_10.0' }],
        now,
      ),
      key,
      now,
    ),
  ).toBeUndefined();
});

test('a clock that was set back does not keep a machine out for ever', () => {
  const memory = refused(seen(new Map(), [row], 1_000 * DAY), key, { retry: 'never', now: 1_000 * DAY, spread: 0 });
  expect(reasonToWait(memory, key, 0)).toBeUndefined();
});

test('what was a member and is none was taken out by somebody, whoever had adopted it', () => {
  expect(reasonToWait(adopted(seen(new Map(), [row], 0), key), key, 1)).toContain('was removed from the mesh');
  const member = seen(new Map(), [{ ...row, standing: 'member' }], 0);
  expect(reasonToWait(seen(member, [row], 1), key, 1)).toContain('was removed from the mesh');
  expect(reasonToWait(seen(member, [{ ...row, sshBanner: 'SSH-2.0-dropbear' }], 1), key, 1)).toBeUndefined();
});

test('the memory is bounded, and forgets who was away for longest, but not whom a person took out', () => {
  let memory: Memory = adopted(seen(new Map(), [row], 0), key);
  for (let at = 0; at <= MACHINES_MAX; at += 500)
    memory = seen(
      memory,
      Array.from({ length: 501 }, (_, index) => ({ ...row, mac: `m${String(at + index)}` })),
      at,
    );
  expect(memory.size).toBe(MACHINES_MAX);
  expect([memory.has('m0'), memory.has(`m${String(MACHINES_MAX + 500)}`), memory.has(key)]).toEqual([
    false,
    true,
    true,
  ]);
});
