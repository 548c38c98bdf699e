/** Devices at other sites beside a household of twenty, whose forwarded port leads to a member that does not vote. */
import { expect, test } from 'vitest';
import { MINUTE } from '#core/time/time.ts';
import { Household, seen } from './household.ts';

const ECHO = Uint8Array.of(1);

test('every member of a partial mesh reaches an unmarked member behind NAT', () => {
  const home = new Household(20, 3);
  const { device } = home.addDevice(home.invite());
  home.world.run(4 * MINUTE);
  for (const member of home.members) expect(home.call(member, device), member.name).toEqual(ECHO);
});

/** Every tenth device loses its link once meanwhile. */
function idleTraffic(devices: number): number {
  const home = new Household(20, 3);
  const token = home.invite({ remote: true });
  const fleet = Array.from({ length: devices }, () => home.addDevice(token));
  const { device, site } = fleet.at(-1);
  home.world.run(5 * MINUTE);
  const megabytes = home.megabytesPerDay(site, () => {
    for (const isUp of [false, true]) {
      for (const each of fleet.slice(0, devices / 10)) each.site.isUp = isUp;
      home.world.run(7.5 * MINUTE);
    }
  });
  for (const member of home.members) {
    expect(fleet.filter((each) => seen(member, each.device).liveness !== 'up').length).toBe(0);
    expect(home.call(member, device), member.name).toEqual(ECHO);
  }
  return megabytes;
}

test("RL-12 a device's idle traffic does not grow from a fleet of 10 to one of 100", () => {
  const [few, many] = [10, 100].map(idleTraffic);
  console.info(`MB a day: ${few.toFixed(2)} among 10 devices, ${many.toFixed(2)} among 100`);
  expect(few).toBeLessThan(5);
  expect(many).toBeLessThan(few * 1.05);
});
