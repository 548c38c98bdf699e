/** Relayed links and remote devices, behind simulated routers at 512 kbit/s and 300 ms. */
import { describe, expect, test } from 'vitest';
import { MINUTE } from '#core/time/time.ts';
import { remoteNodeKey } from '#mesh/admission/remote.ts';
import { remoteInvitationWarning } from '#mesh/node/relay/invitation-advice.ts';
import { HOME_NAME, Household, put, seen } from './household.ts';

const ECHO = Uint8Array.of(1);

function withDevice(size, voters, remote, link = {}) {
  const home = new Household(size, voters);
  const { device, site } = home.addDevice(home.invite({ remote }), link);
  home.world.run(15_000);
  return { home, device, site, world: home.world, founder: home.founder, gateway: home.gateway };
}

const livenessOf = (home, device) => [...new Set(home.members.map((member) => seen(member, device).liveness))].join();
const breaks = (home) =>
  home.world.machines.flatMap(
    ({ run }) => run?.view.nodes.flatMap(({ trust }) => Object.keys(trust?.breaks ?? {})) ?? [],
  );

describe.each([
  ['a member', false],
  ['a remote device', true],
])('%s behind NAT', (_, remote) => {
  test.each([
    [1, 1],
    [3, 1],
    [5, 3],
  ])('RL-1, RL-7 joins %i members with %i voters by a name, answers all of them and writes', (size, voters) => {
    const { home, device, gateway } = withDevice(size, voters, remote);
    const large = Uint8Array.from({ length: 20_000 }, (_, index) => index);
    for (const member of home.members) {
      expect(seen(member, device)).toMatchObject({ liveness: 'up', capabilities: { arch: 'x64' } });
      expect(Buffer.compare(home.call(member, device, large), large)).toBe(0);
      expect(seen(member, device).via).toBe(member === gateway ? undefined : gateway.name);
    }
    expect(gateway.run.swarm.linkedHost(device.lineage.text) === null).toBe(remote);
    home.write(device, put(`test/nodes/${device.lineage.text}/key`));
    expect(breaks(home)).toEqual([]);
  });

  test('RL-5 gets a direct link once one works, and keeps its history', () => {
    const { home, device, founder, world, gateway } = withDevice(2, 1, remote);
    world.network.block(founder, device);
    home.sites.bringHome(device);
    world.run(10_000);
    expect(seen(founder, device).via).toBe(gateway.name);
    world.network.heal();
    home.until(() => founder.run.swarm.linkedHost(device.lineage.text) !== null, 2 * MINUTE);
    expect(home.call(founder, device)).toEqual(ECHO);
    expect(breaks(home)).toEqual([]);
  });

  test('RL-8 returns when either address changes, also after a restart during a long outage', () => {
    const { home, device, site, founder, world } = withDevice(2, 1, remote);
    site.changeAddress();
    world.run(MINUTE);
    expect(home.call(founder, device)).toEqual(ECHO);
    home.sites.homeAddress = '198.51.100.2';
    world.cutPower(device);
    world.start(device);
    world.run(12 * MINUTE);
    expect(livenessOf(home, device)).toBe('down');
    home.sites.names.set(HOME_NAME, home.sites.homeAddress);
    world.run(45_000);
    expect(home.call(founder, device)).toEqual(ECHO);
  });

  test.each([
    ['a voter', 1],
    ['a relay', 2],
  ])('RL-8 returns to the last working address of %s after restarts without DNS', (_, size) => {
    const { home, device, founder, world } = withDevice(size, 1, remote);
    home.sites.homeAddress = '198.51.100.2';
    home.sites.names.set(HOME_NAME, home.sites.homeAddress);
    world.run(2 * MINUTE);
    expect(home.call(founder, device)).toEqual(ECHO);
    home.sites.names.delete(HOME_NAME);
    for (let restart = 0; restart < 2; restart += 1) {
      world.cutPower(device);
      world.run(MINUTE);
      world.start(device);
      world.run(30_000);
      expect(livenessOf(home, device)).toBe('up');
      expect(home.call(founder, device)).toEqual(ECHO);
    }
  });

  test('RL-8 uses a second forwarded port when the first member fails', () => {
    const home = new Household(3, 1);
    home.setPublicPorts(7_411, 7_412);
    const { device } = home.addDevice(home.invite({ remote }));
    home.world.run(15_000);
    home.sites.forward(home.members[1], 7_412);
    home.world.cutPower(home.gateway);
    home.until(() => seen(home.founder, device).via === home.members[1].name);
    expect(home.call(home.founder, device)).toEqual(ECHO);
  });
});

test('RL-8 a card keeps trying until its site has a connection', () => {
  const home = new Household(1, 1);
  const device = home.add();
  const site = home.sites.add([device]);
  site.isUp = false;
  home.world.command(device, { kind: 'join', options: { mode: 'token', token: home.invite(), peers: [] } });
  home.world.run(20 * MINUTE);
  site.isUp = true;
  home.world.run(MINUTE);
  expect(device.run.view.state).toBe('member');
});

test('an invitation without a public address comes with a warning', () => {
  const home = new Household(1, 1);
  expect(remoteInvitationWarning(home.invite())).toBeUndefined();
  home.setPublicPorts();
  expect(remoteInvitationWarning(home.invite())).toContain('public_addresses');
});

describe('a remote device', () => {
  test('RL-11 is reported as stopped, up and down, and hears who is absent', () => {
    const { home, device, site, world } = withDevice(3, 1, true);
    world.stop(device);
    world.run(2_000);
    expect(livenessOf(home, device)).toBe('stopped');
    world.start(device);
    world.run(10_000);
    expect(livenessOf(home, device)).toBe('up');
    site.isUp = false;
    world.run(70_000);
    expect([livenessOf(home, device), seen(device, home.members[1]).liveness]).toEqual(['down', 'down']);
    site.isUp = true;
    world.run(45_000);
    expect([livenessOf(home, device), seen(device, home.members[1]).liveness]).toEqual(['up', 'up']);
    world.cutPower(home.members[1]);
    world.run(15_000);
    expect(seen(device, home.members[1]).liveness).toBe('down');
  });

  test('RL-11 is down when its only watcher is', () => {
    const { home, device, gateway, world } = withDevice(5, 3, true);
    world.cutPower(gateway);
    home.members.pop();
    world.run(40_000);
    expect(livenessOf(home, device)).toBe('down');
  });

  test('RL-10 keeps its links through short outages', () => {
    const { founder, site, world } = withDevice(2, 1, true);
    founder.events.length = 0;
    for (let round = 0; round < 30; round += 1) {
      site.isUp = round % 3 !== 0;
      world.run(10_000);
    }
    expect(founder.events.filter(({ code }) => /^MEMBER_|RESUMED/.test(code))).toEqual([]);
  });

  test('RL-10, RL-12 uses under 3 MB a day once it is marked, still signs checkpoints, and is probed again without the mark', () => {
    const { home, device, site, founder, world } = withDevice(3, 1, false, { natTimeoutMs: 30_000 });
    const key = remoteNodeKey(device.lineage.text);
    home.writeApproved(put(key));
    founder.events.length = 0;
    world.run(3 * MINUTE);
    const { lastCheckpointAt } = seen(founder, device).trust;
    expect(home.megabytesPerDay(site, () => world.run(15 * MINUTE))).toBeLessThan(3);
    expect(seen(founder, device).trust.lastCheckpointAt).toBeGreaterThan(lastCheckpointAt);
    expect(seen(home.members[1], device)).toMatchObject({ liveness: 'up', link: 'none' });
    expect(founder.events.filter(({ code }) => code.startsWith('MEMBER_'))).toEqual([]);
    home.writeApproved({ kind: 'delete', key });
    world.run(15_000);
    expect(livenessOf(home, device)).toBe('up');
    site.isUp = false;
    world.run(15_000);
    expect(livenessOf(home, device)).toBe('down');
  });
});
