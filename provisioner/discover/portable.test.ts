import { expect, it } from 'vitest';
import { sessionHere } from '#provisioner/ssh/here.ts';
import { judgeInterfaces } from '#provisioner/network/interfaces.ts';
import { portableFacts } from '#provisioner/network/local-interfaces.ts';
import { parseNeighbours, readNeighbours } from './neighbours.ts';

it.each([
  ['ip', '10.0.0.5 dev eth0 lladdr dc:a6:32:00:0a:01 STALE\n10.0.0.6 dev eth0 FAILED\n'],
  [
    'procfs',
    'IP address HW type Flags HW address Mask Device\n10.0.0.5 0x1 0x2 dc:a6:32:00:0a:01 * eth0\n10.0.0.6 0x1 0x0 dc:a6:32:00:0a:02 * eth0\n',
  ],
  [
    'macOS',
    '? (10.0.0.5) at dc:a6:32:0:a:1 on en0 ifscope [ethernet]\n? (10.0.0.6) at (incomplete) on en0\n? (224.0.0.251) at 1:0:5e:0:0:fb on en0\n',
  ],
  [
    'Windows',
    'Schnittstelle: 10.0.0.2 --- 0xb\r\n  10.0.0.5   dc-a6-32-00-0a-01   dynamisch\r\n  10.0.0.255   ff-ff-ff-ff-ff-ff   statisch\r\n',
  ],
])('reads the live unicast neighbours from %s', (_source, text) => {
  expect(parseNeighbours(text)).toEqual([{ kind: 'neighbour', address: '10.0.0.5', mac: 'dc:a6:32:00:0a:01' }]);
});

it('finds no neighbours where no tool can list them', async () => {
  expect(await readNeighbours(sessionHere({ PATH: '/nonexistent' }))).toEqual([]);
});

it.each([
  ['en0', '', null],
  ['Wi-Fi', 'Intel(R) Wi-Fi 6 AX201', null],
  ['vEthernet (External)', 'Hyper-V Virtual Ethernet Adapter', null],
  ['utun3', '', 'tunnel'],
  ['Ethernet 2', 'TAP-Windows Adapter V9', 'tunnel'],
  ['bridge100', '', 'bridge'],
  ['vEthernet (WSL)', 'Hyper-V Virtual Ethernet Adapter', 'bridge'],
  ['Ethernet 3', 'VirtualBox Host-Only Ethernet Adapter', 'bridge'],
])('classifies the interface %s without sysfs', (iface, ifaceName, reason) => {
  const address = {
    family: 'IPv4',
    address: '10.0.0.2',
    netmask: '255.255.255.0',
    cidr: '10.0.0.2/24',
    mac: '02:00:00:00:00:01',
    internal: false,
  } as const;
  expect(judgeInterfaces(portableFacts({ [iface]: [address] }, [{ iface, ifaceName }]))).toMatchObject([{ reason }]);
});
