import { expect, test } from 'vitest';
import { readSource } from '../read-source.ts';

function read(services, network) {
  const withImages = Object.entries(services).map(([name, service]) => [name, { image: 'a', ...service }]);
  const file = { services: Object.fromEntries(withImages), networks: { lan: network } };
  const { app, findings } = readSource('shop', { files: { 'compose.yaml': JSON.stringify(file) } }, []);
  return {
    containers: app?.spec.containers,
    texts: [...findings.errors, ...findings.warnings].map(({ text }) => text),
  };
}
const on = (entry = {}) => ({ networks: { lan: entry } });
const pool = (subnet, more = {}) => ({ ipam: { config: [{ subnet, ...more }] } });

test('a fixed address is applied without a warning, whether or not a value names it', () => {
  const client = { ...on(), dns: '172.20.0.53', environment: { HOST: '172.20.0.1' } };
  const { containers, texts } = read({ dns: on({ ipv4_address: '172.20.0.53' }), client }, pool('172.20.0.0/24'));
  const place = { network: 'shop_lan', subnet: '172.20.0.0/24', gateway: '172.20.0.1' };
  expect(texts).toEqual([]);
  expect(containers.dns.addresses).toEqual([{ ...place, address: '172.20.0.53' }]);
  expect(containers.client.addresses).toMatchObject([{ ...place, isAssigned: true }]);
});

test('each replica gets a free address of the range', () => {
  const network = pool('10.5.0.0/16', { ip_range: '10.5.0.0/29', aux_addresses: { router: '10.5.0.3' } });
  const { containers } = read({ db: on({ ipv4_address: '10.5.0.2' }), web: { ...on(), scale: 4 } }, network);
  const addresses = Object.values(containers).map(({ addresses: [{ address }] }) => address);
  expect(addresses.sort((a, b) => a.localeCompare(b))).toEqual([2, 4, 5, 6, 7].map((number) => `10.5.0.${number}`));
});

test('a network of another project has only the fixed addresses', () => {
  const { containers } = read({ a: on({ ipv4_address: '172.20.0.9' }), b: on() }, { external: true });
  expect([containers.a.addresses, containers.b.addresses]).toEqual([
    [{ network: 'lan', address: '172.20.0.9' }],
    undefined,
  ]);
});

test.each([
  [{ enable_ipv6: true }, true, undefined],
  [{ enable_ipv6: false, enable_ipv4: true, ...pool('fd00:1::/64') }, undefined, undefined],
  [{ enable_ipv6: true, ...pool('FD00:1:0::/64') }, true, [{ subnet: 'fd00:1::/64', gateway: 'fd00:1::1' }]],
])('the network %j has IPv6: %s', (network, hasIpv6, addresses) => {
  const { containers, texts } = read({ a: on(), b: {}, c: { network_mode: 'host' } }, network);
  expect(texts).toEqual([]);
  expect(Object.values(containers).map((each) => each.hasIpv6)).toEqual([hasIpv6, hasIpv6, undefined]);
  expect(containers.a.addresses).toEqual(addresses?.map((each) => expect.objectContaining(each)));
});

test.each([
  [{ a: on({ ipv4_address: '172.21.0.2' }) }, pool('172.20.0.0/24'), 'expected an address in 172.20.0.0/24'],
  [{ a: on({ ipv4_address: '172.20.0.1' }) }, pool('172.20.0.0/24'), 'the gateway has the address'],
  [{ a: { ...on({ ipv4_address: '172.20.0.2' }), scale: 2 } }, pool('172.20.0.0/24'), 'a has the address'],
  [{ a: on({ ipv4_address: '172.20.0.2; flush ruleset' }) }, {}, 'expected an IPv4 address'],
  [{ a: on({ ipv6_address: 'fd00::2%eth0' }) }, {}, 'expected an IPv6 address'],
  [{ a: on({ ipv4_address: '127.0.0.11' }) }, {}, 'are reserved'],
  [{ a: on() }, pool('10.89.3.0/24'), 'are reserved'],
  [{ a: on() }, pool('172.20.0.0/33'), 'subnet: expected a range'],
  [{ a: on() }, pool('172.20.0.0/24', { ip_range: '172.20.0.0/16' }), 'ip_range: expected'],
  [{ a: on() }, pool('172.20.0.0/24', { gateway: '10.0.0.1' }), 'gateway: expected'],
  [{ a: on(), b: on() }, pool('172.20.0.0/30'), 'no free address for b'],
  [{ a: on() }, { enable_ipv4: false }, 'enable_ipv4 is not supported'],
  [{ a: on() }, { ipam: { driver: 'dhcp' } }, 'ipam is not supported'],
])('%j on the network %j is refused', (services, network, text) => {
  expect(read(services, network)).toEqual({ containers: undefined, texts: [expect.stringContaining(text)] });
});
