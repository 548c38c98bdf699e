import { expect, onTestFinished, test } from 'vitest';
import { Lab } from './lab.ts';

test('a site reaches only the forwarded port, from its public address, while its link is up', async () => {
  const lab = await Lab.up();
  onTestFinished(() => lab.down());
  const [home, device] = await lab.addHosts([{ name: 'home' }, { name: 'device', ownsKey: true }]);
  const sites = await lab.sites();
  await sites.forward(home, 2222, 22);
  const site = await sites.add([device]);
  const connects = async (from, address, port) =>
    (await from.run(['timeout', '2', 'bash', '-c', `: </dev/tcp/${address}/${port}`])).code === 0;
  const seenAddress = async () => {
    const ssh = ['ssh', '-o', 'StrictHostKeyChecking=accept-new', '-p', '2222', `admin@${sites.homeAddress}`];
    return (await device.check([...ssh, 'echo $SSH_CLIENT'])).split(' ')[0];
  };

  expect(await seenAddress()).toBe('198.51.100.2');
  expect(await site.bytes()).toBeGreaterThan(5_000);
  const closed = [
    connects(device, home.address, 22),
    connects(home, device.address, 22),
    connects(home, site.router.publicAddress, 22),
  ];
  expect(await Promise.all(closed)).toEqual([false, false, false]);

  await site.setUp(false);
  expect(await connects(device, sites.homeAddress, 2222)).toBe(false);
  await site.setUp(true);
  await sites.changeAddress(site);
  await sites.changeAddress('home');
  expect(await seenAddress()).toBe('198.51.100.3');
});
