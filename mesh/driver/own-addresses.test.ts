import { expect, test } from 'vitest';
import { fixedInterfaces } from '#core/node/own-interfaces.ts';
import { isDialable } from '#mesh/membership/address-policy.ts';
import { ownAddresses } from './own-addresses.ts';

const info = (cidr) => ({
  cidr,
  address: cidr.split('/')[0],
  netmask: cidr.endsWith('/32') ? '255.255.255.255' : '',
  internal: false,
});

test('a node announces its LAN and VPN addresses, but no floating address or container bridge', () => {
  const interfaces = fixedInterfaces({
    eth0: ['192.168.1.5/24', '192.168.1.53/32', '2001:db8::5/64', 'fe80::1/64'].map(info),
    podman1: [info('10.89.0.1/24')],
    'br-0123456789ab': [info('172.18.0.1/16')],
    tailscale0: ['100.101.1.2/32', 'fd7a:115c:a1e0::2/128'].map(info),
  });
  expect(ownAddresses(undefined, 1, interfaces).map(({ host }) => host)).toEqual([
    '192.168.1.5',
    '100.101.1.2',
    'fd7a:115c:a1e0::2',
    '2001:db8::5',
  ]);
});

test("a member's address is dialled if it is private, on a VPN range, or on one of this node's networks", () => {
  const own = ['25.1.2.3', '2001:db8:0:7::1'].map((host) => ({ host, port: 1 }));
  expect(
    ['100.64.0.1', '100.127.255.1', 'fd00::1', '201:abcd::1', '25.1.2.9', '2001:db8:0:7::2'].filter(
      (host) => !isDialable(host, own),
    ),
  ).toEqual([]);
  expect(
    ['100.63.0.1', '100.128.0.1', '25.1.3.9', '2001:db8:0:8::2', 'example.org'].filter((host) => isDialable(host, own)),
  ).toEqual([]);
});
