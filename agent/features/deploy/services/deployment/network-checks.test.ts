import { expect, test } from 'vitest';
import { refuseLanAddresses } from './network-checks.ts';

test('a fixed address of the LAN on an external network is refused, and any other is not', () => {
  const lans = [{ contains: (address) => address.startsWith('192.168.1.') }];
  const check = (address) => () => refuseLanAddresses({ hole: { addresses: [{ network: 'vlan', address }] } }, lans);
  expect(check('192.168.1.53')).toThrow('other machines would not reach it there');
  expect(check('172.20.0.53')).not.toThrow();
});
