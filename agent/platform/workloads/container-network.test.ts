import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { quoted } from './container-arguments.ts';
import { networkScript } from './container-network.ts';
import { peerFiles, routesOf } from './container-peers.ts';
import { portGuardVariables } from './container-ports.ts';
import { portZoneVariables } from './container-udp.ts';
import { ROUTE_FUNCTIONS } from './shell/scripts.ts';

/** Two new network namespaces with a link between them. `inside` runs a command in the second. */
function inNamespaces(script) {
  const setUp = `PATH=$PATH:/usr/sbin; bridge=podman1
    mount -t tmpfs none /run; cd /run; ip netns add other
    inside() { nsenter --net=/run/netns/other "$@"; }
    ip link add $bridge type veth peer name eth0 netns other
    ip link set lo up; ip link set $bridge up; ip address add 10.89.0.1/24 dev $bridge
    inside ip link set eth0 up; inside ip address add 10.89.0.2/24 dev eth0`;
  const words = ['--map-root-user', '--net', '--mount', 'sh', '-ec', `${setUp}\n${script}`];
  return spawnSync('unshare', words, { encoding: 'utf8' });
}

/** Sends a datagram, always from the same port, to the address and port that follow. */
const SEND = `perl -MIO::Socket::INET -e 'IO::Socket::INET->new(Proto => "udp", LocalPort => 999, PeerAddr => shift)->send(1)'`;
const count = (hook, match) =>
  `nft 'table ip seen { chain seen { type filter hook ${hook} priority 0; ${match} counter; }; }'`;
const SHOW_COUNT = "nft list table ip seen | grep -o 'packets [0-9]*'";

test("a container's packets do not reach the node's loopback addresses", () => {
  const applyRules = networkScript('web', 'isolate');
  // The route sends what a raw socket could.
  const result = inNamespaces(`
    for side in env inside; do $side sh -c 'echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet'; done
    inside ip route add 127.0.0.1 via 10.89.0.1
    reaches() { if inside busybox ping -c 1 -W $2 $1 >/dev/null; then echo yes; else echo no; fi; }
    reaches 127.0.0.1 9; ${applyRules}; reaches 127.0.0.1 1; reaches 10.89.0.1 9`);
  expect(result).toMatchObject({ stdout: 'yes\nno\nyes\n', stderr: '' });
});

test('a UDP sender that keeps its port follows a peer to another node', () => {
  const sendTo = (address) =>
    [
      ...peerFiles(routesOf([{ names: ['logs.local'], address }])).map(
        ({ path, content }) => `echo ${quoted([content])} | base64 -d >${path}`,
      ),
      `route_peers $$; ${SEND} $(cut -f 1 peers.virtual):514; ${SHOW_COUNT}`,
    ].join('\n');
  const result = inNamespaces(`${ROUTE_FUNCTIONS}
    gateway=10.89.0.2; ip route add default via 10.89.0.2
    ${count('postrouting', 'ip daddr 10.89.0.4')}
    ${sendTo('10.89.0.3')}
    ${sendTo('10.89.0.4')}`);
  expect(result).toMatchObject({ stdout: 'packets 0\npackets 1\n', stderr: '' });
});

test('a UDP sender reaches a port that was published after its first packet', () => {
  const applyRules = networkScript('web', 'isolate');
  const result =
    inNamespaces(`${ROUTE_FUNCTIONS}${portZoneVariables('web', { ports: [{ host: 514, container: 515, protocol: 'udp' }] })}
    number=2; ${applyRules}; ${count('input', 'udp dport 515')}
    send() { inside ${SEND} 10.89.0.1:514; ${SHOW_COUNT}; }
    nft 'table ip podman { chain ports { type nat hook prerouting priority -100; }; }'; send
    nft add rule ip podman ports udp dport 514 dnat to 10.89.0.1:515; send
    add_zone; send
    remove_zone; ! nft list ruleset | grep zone`);
  expect(result).toMatchObject({ stdout: 'packets 0\npackets 0\npackets 1\n', stderr: '' });
});

test('a connection to a published port is refused until it is translated, although a socket listens there', () => {
  const ports = [
    { host: 5_000, container: 80, count: 2 },
    { host: 6_000, container: 80, address: '127.0.0.1' },
    { host: 7_000, container: 80, address: '::' },
  ];
  // Like conmon, it never accepts.
  const listen = `perl -MIO::Socket::INET -e '@all = map { IO::Socket::INET->new(LocalAddr => $_, Listen => 9) } @ARGV;
    fork and exit; close STDOUT; close STDERR; sleep 5'`;
  const result = inNamespaces(`${ROUTE_FUNCTIONS}${portZoneVariables('web', {})}${portGuardVariables({ ports })}
    number=2; ${listen} 0.0.0.0:5001 10.89.0.1:6000 0.0.0.0:80
    try() { inside perl -MIO::Socket::INET -e 'print IO::Socket::INET->new(PeerAddr => shift, Timeout => 1) ? "open" : $!, "\\n"' 10.89.0.1:$1; }
    guard_ports; try 5001; try 6000
    nft 'table ip podman { chain ports { type nat hook prerouting priority -100; tcp dport 5001 dnat to 10.89.0.1:80; }; }'; try 5001
    nft delete table ip podman; unguard_ports; try 5001`);
  expect(result).toMatchObject({ stdout: 'Connection refused\nopen\nopen\nopen\n', stderr: '' });
});
