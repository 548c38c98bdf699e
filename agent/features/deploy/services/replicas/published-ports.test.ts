import { expect, test } from 'vitest';
import { includesPort, LingeringPorts, remotePortsOf } from './published-ports.ts';

const nodeAt = (aid, last) => ({ aid, addresses: [`192.0.2.${last}`], isSelf: aid === 'self', isOnline: true });
const self = nodeAt('self', 1);
const b = nodeAt('b', 2);
const c = nodeAt('c', 3);
const FLOATING = '192.0.2.50';
const UDP = { first: 514, count: 1, protocol: 'udp' };
const TCP = { first: 22, count: 1, protocol: 'tcp' };

const logs = (port, hosts, floatingAddress?) => ({
  service: 'logs',
  ports: [port],
  floatingAddress,
  replicas: hosts.map((node) => ({ node, ports: [port] })),
});

/** Returns the node that takes the traffic for the port at the addresses of this node, `b` and `c`. */
function routes(port, hosts, nodes = [self, b, c]) {
  const all = remotePortsOf([logs(port, hosts)], nodes);
  return nodes.map(({ addresses: [address] }) => {
    const found = all.find((each) => each.address === address && includesPort(each, { ...port, port: port.first }));
    return found === undefined ? 'direct' : (found.node ?? 'closed');
  });
}

test.each([
  ['on another node', [b]],
  ['on this node', [self]],
  ['stopped', []],
])('UDP to a published port is relayed at the address of every other node while the app is %s', (_case, hosts) => {
  expect(routes(UDP, hosts)).toEqual(['direct', 'b', 'c']);
});

test('UDP to the address of an offline node stays in the relay, unless an online node has that address', () => {
  const gone = { ...c, aid: 'gone', isOnline: false };
  expect(routes(UDP, [b], [self, b, gone])).toEqual(['direct', 'b', 'gone']);
  expect(routes(UDP, [b], [gone, b, c])).toEqual(['c', 'b', 'c']);
});

test('TCP is relayed at every other node, because the app may move there while this agent is stopped', () => {
  expect(routes(TCP, [b])).toEqual(['direct', 'b', 'c']);
  expect(routes(TCP, [self])).toEqual(['direct', 'b', 'c']);
  expect(routes(TCP, [b], [self, b, { ...c, isOnline: false }])).toEqual(['direct', 'b', 'c']);
});

test('TCP is not relayed at the address of a laptop that is away', () => {
  expect(routes(TCP, [b], [self, b, { ...c, isOnline: false, isOftenAway: true }])).toEqual(['direct', 'b', 'direct']);
});

test.each([
  ['its own TCP port', TCP, ['192.0.2.3']],
  ['a forwarded TCP port', { ...TCP, isForwarded: true }, ['192.0.2.2', '192.0.2.3']],
  ['a forwarded UDP port', { ...UDP, isForwarded: true }, []],
])('the LAN may lead to another program only at the node that is asked, for %s', (_case, port, addresses) => {
  const all = remotePortsOf([logs(port, [b], FLOATING)], [self, b, c]);
  expect(all.filter(({ mayBeOutside }) => mayBeOutside).map(({ address }) => address)).toEqual(addresses);
});

test('a forwarded TCP port is relayed to the node that was addressed, while that is online', () => {
  const port = { ...TCP, isForwarded: true };
  expect(routes(port, [b])).toEqual(['direct', 'b', 'c']);
  expect(routes(port, [b], [self, b, { ...c, isOnline: false }])).toEqual(['direct', 'b', 'direct']);
});

test("a forwarded UDP port is relayed to the replica, past every proxy and also this node's", () => {
  expect(routes({ ...UDP, isForwarded: true }, [b])).toEqual(['b', 'b', 'b']);
});

test('a UDP port that is bound to one address is relayed only there, also while the app is stopped', () => {
  const port = { ...UDP, bound: b.addresses[0] };
  expect(routes(port, [b])).toEqual(['direct', 'b', 'direct']);
  expect(routes(port, [])).toEqual(['direct', 'b', 'direct']);
});

test.each([
  ['on another node', [b], { node: 'b', unlessLocal: false }],
  ['on this node', [self], { node: 'self', unlessLocal: true }],
  ['stopped', [], { node: undefined, unlessLocal: true }],
])('traffic to a floating address on another node is caught while the app is %s', (_case, hosts, expected) => {
  const all = remotePortsOf([logs(UDP, hosts, FLOATING)], [self, b]);
  expect(all.filter(({ address }) => address === FLOATING)).toMatchObject([expected]);
});

test('a port that two apps publish belongs to the one that runs on the node, and is listed once', () => {
  const all = remotePortsOf([{ ...logs(UDP, [c]), service: 'other' }, logs(UDP, [b])], [self, b, c]);
  expect(all.map(({ service, node }) => `${service} ${node}`)).toEqual(['other c', 'logs b']);
});

test('the ports that a service has left stay closed for a while', () => {
  const lingering = new LingeringPorts();
  const on = (node, address) => ({ ...TCP, service: 'logs', node, address });
  lingering.update([on('b', '192.0.2.2')], 0);
  const closed = { ...on(undefined, '192.0.2.2'), unlessLocal: true };
  expect(lingering.update([on('c', '192.0.2.3')], 5_000)).toEqual([on('c', '192.0.2.3'), closed]);
  expect(lingering.update([on('c', '192.0.2.3')], 15_000)).toEqual([on('c', '192.0.2.3')]);
});
