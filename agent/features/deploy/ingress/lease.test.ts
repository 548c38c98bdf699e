import { expect, test } from 'vitest';
import { Claim, LEASE_MS, Promises, RENEW_MS, RESERVATION_MS } from './lease.ts';

const STEP_MS = 100;
const NAMES = ['a', 'b', 'c', 'd', 'e'];

/** Every node wants the address, and the kernel removes it up to a second late. Returns the holders in order. */
function simulate(seed, size) {
  let state = seed * 7_919 + 1;
  const random = () => {
    state = (state * 48_271) % 2_147_483_647;
    return state / 2_147_483_647;
  };
  const voters = NAMES.slice(0, size);
  let now = 0;
  let claims = 0;
  let messages = [];
  const nodes = voters.map((name) => {
    const offset = random() * 1e6;
    const rate = 1 + (random() - 0.5) / 100;
    const clock = () => offset + now * rate;
    return {
      name,
      clock,
      promises: new Promises(clock()),
      claim: new Claim(`${claims++}`),
      rounds: 0,
      askAt: 0,
      side: 0,
      frozenUntil: 0,
      removedAt: -Infinity,
    };
  });
  const send = (from, to, deliver) =>
    from.side === to.side && random() > 0.05 && messages.push({ to, deliver, at: now + random() ** 12 * 4_000 });
  const giveUp = (node) => {
    const { id } = node.claim;
    Object.assign(node, {
      removedAt: -Infinity,
      claim: new Claim(`${claims++}`),
      rounds: 0,
      askAt: now + random() * 3_000,
    });
    for (const voter of nodes) send(node, voter, () => voter.promises.release('ip', node.name, id));
  };
  const holders = [];
  for (; now < 120_000; now += STEP_MS) {
    const victim = nodes[Math.floor(random() * size)];
    const fault = random();
    if (fault < 0.004) for (const node of nodes) node.side = Math.floor(random() * 2);
    else if (fault < 0.01) for (const node of nodes) node.side = 0;
    else if (fault < 0.014) victim.frozenUntil = now + random() * 15_000;
    else if (fault < 0.018)
      Object.assign(victim, { promises: new Promises(victim.clock()), claim: new Claim(`${claims++}`) });
    else if (fault < 0.022 && victim.frozenUntil <= now) giveUp(victim);
    const due = messages.filter(({ at, to }) => at <= now && to.frozenUntil <= now);
    messages = messages.filter((message) => !due.includes(message));
    for (const { deliver } of due) deliver();
    for (const node of nodes.filter(({ frozenUntil }) => frozenUntil <= now)) {
      const { claim } = node;
      const askedAt = node.clock();
      if (claim.expiry(voters) - askedAt >= 1_000)
        Object.assign(node, { removedAt: claim.expiry(voters) + 1_000, rounds: 0 });
      if (now < node.askAt) continue;
      node.askAt = now + RENEW_MS;
      // A restarted agent cannot remove what the last one added.
      node.rounds += 1;
      if (node.rounds > 4 && node.removedAt < askedAt) giveUp(node);
      else
        for (const voter of nodes)
          send(
            node,
            voter,
            () =>
              voter.promises.grant('ip', node.name, claim.id, voter.clock()) &&
              send(voter, node, () => claim.onGranted(voter.name, askedAt)),
          );
    }
    const holding = nodes.filter(({ removedAt, clock }) => removedAt > clock()).map(({ name }) => name);
    if (holding.length > 1) throw new Error(`seed ${seed}: ${holding.join(' and ')} hold the address at ${now} ms`);
    if (holding.length === 1 && holders.at(-1) !== holding[0]) holders.push(holding[0]);
  }
  return holders;
}

test('an address never has two holders, through partitions, frozen agents, restarts and late messages', () => {
  const moves = Array.from({ length: 100 }, (_, seed) => simulate(seed, 2 + (seed % 4))).flat();
  expect(moves.length).toBeGreaterThan(200);
});

test('a reserved address is promised only to its node, also after a restart of the voter', () => {
  const reservation = { address: 'ip', node: 'a', id: 'first' };
  const before = new Promises(-LEASE_MS);
  expect(before.reserve(reservation, 0)).toBe(true);
  expect(before.reserve({ ...reservation, node: 'b' }, LEASE_MS)).toBe(false);
  for (const voter of [before, new Promises(0, before.reservations(0))]) {
    voter.endReservation({ ...reservation, id: 'earlier' });
    voter.endReservation({ ...reservation, node: 'b' });
    expect(voter.grant('ip', 'a', 'second', LEASE_MS)).toBe(true);
    voter.release('ip', 'a', 'second');
    expect(voter.grant('ip', 'b', 'other', RESERVATION_MS - 1)).toBe(false);
    expect(voter.grant('ip', 'b', 'other', RESERVATION_MS)).toBe(true);
  }
});
