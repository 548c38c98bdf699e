/** What a member without a vote sees when one of two voters gives up its vote and leaves (C-35, C-81). */
import { describe, expect, test } from 'vitest';
import { World } from '#test/kit/small-world.ts';
import { withoutRelays } from '#test/kit/without-relays.ts';
import { meshOfNodes, refusalTo, valueOf } from '#test/kit/worlds.ts';
import { KeyRegistry } from '#test/sim/crypto/sim-crypto.ts';

const crypto = new KeyRegistry().port();
const invite = { kind: 'invite', options: { role: 'member', uses: 1, expiresInMs: 3_600_000, label: null } };
const view = (node) => node.swarm.status().mesh;
const names = (node) => node.swarm.status().nodes.map(({ name }) => name);

function twoVoters(leaving, options = {}) {
  const world = new World(crypto);
  const [leader, follower, observer] = meshOfNodes(world, 3, 2, options);
  const [leaver, stayer] = leaving === 'leader' ? [leader, follower] : [follower, leader];
  world.run(2_000);
  const leave = () => {
    valueOf(leaver, world.command(leaver, { kind: 'remove-voter', who: leaver.name }), world);
    world.runUntil(() => view(leaver).voters === 1 && view(stayer).voters === 1, 60_000);
    valueOf(leaver, world.command(leaver, { kind: 'leave' }), world);
    world.run(5_000);
  };
  return { world, stayer, observer, leave };
}

function expectFollows(world, observer, voter) {
  valueOf(observer, world.command(observer, invite), world);
  world.run(1_000);
  expect(view(observer)).toMatchObject({ voters: 1, commitIndex: view(voter).commitIndex, repairs: [] });
  expect(names(observer).toSorted()).toEqual(names(voter).toSorted());
}

describe.each(['leader', 'follower'])('the %s of two voters leaves', (leaving) => {
  test('C-35: a member that is online keeps receiving the log', () => {
    const { world, stayer, observer, leave } = twoVoters(leaving);
    leave();
    expectFollows(world, observer, stayer);
  });

  test('C-35: a member that hears the remaining voter only afterwards keeps receiving the log', () => {
    const { world, stayer, observer, leave } = twoVoters(leaving);
    withoutRelays();
    world.breakAfter = (from, to) => [from, to].includes(stayer) && [from, to].includes(observer);
    world.run(5_000);
    leave();
    expect(view(observer).voters).toBe(2);
    world.breakAfter = null;
    world.runUntil(() => view(observer).voters === 1, 120_000);
    expectFollows(world, observer, stayer);
  });

  test.each([0, 30])('C-81: a member that was offline for %i more entries waits for the owner', (entries) => {
    const snapshots = { captureEntries: entries === 0 ? 1_000 : 7, keptEntriesMax: 2 };
    const { world, stayer, observer, leave } = twoVoters(leaving, { snapshots });
    const follow = (plan) => world.command(observer, { kind: 'follow', who: stayer.name, plan });
    expect(refusalTo(world, observer, follow(null))).toMatch(/there is nothing to follow/);
    world.kill(observer);
    leave();
    for (let made = 0; made < entries; made += 1) valueOf(stayer, world.command(stayer, invite), world);
    world.start(observer);
    world.run(700_000);
    expect(view(observer)).toMatchObject({ voters: 2, repairs: [{ kind: 'behind', nodes: [stayer.name] }] });
    expect(view(observer).repairs[0].next).toContain(`robonet voters follow ${stayer.name}`);
    for (let dryRuns = 0; dryRuns < 30; dryRuns += 1) valueOf(observer, follow(null), world);
    const plan = valueOf(observer, follow(null), world);
    valueOf(stayer, world.command(stayer, invite), world);
    expect(plan).toMatchObject({ voters: [stayer.name], done: false });
    valueOf(observer, follow(plan.id), world);
    expectFollows(world, observer, stayer);
  });
});
