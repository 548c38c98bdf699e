import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { addressCommands } from './container-addresses.ts';
import { networkFiles } from './container-files.ts';
import { ServiceFolder } from './container-folder.ts';
import { routesOf } from './container-peers.ts';
import { ROUTE_FUNCTIONS } from './shell/scripts.ts';

const both = (number) => [
  { network: 'lan', address: `172.20.0.${number}`, subnet: '172.20.0.0/24', gateway: '172.20.0.1' },
  { network: 'lan', address: `fd20::${number}`, subnet: 'fd20::/64', gateway: 'fd20::1' },
];
const CONTAINERS = [
  { name: 'web', hostNumber: 2, hasIpv6: true, addresses: both(10), nameServer: '172.20.0.53' },
  { name: 'dns', hostNumber: 27, hasIpv6: true, addresses: both(53) },
  { name: 'plain', hostNumber: 4, hasIpv6: true },
];
const PEER = {
  names: ['db'],
  ports: [],
  shared: { service: 'other', clients: ['web'], fixedAddresses: ['172.20.0.99'] },
};

/** Each server tells its client the address from which it sees it come. */
const TCP_SERVER = `$server = IO::Socket::IP->new(LocalHost => shift, LocalPort => shift, Listen => 9, V6Only => 0) or die $@;
  fork and exit; close STDOUT; close STDERR; while ($client = $server->accept) { print $client $client->peerhost, "\\n"; close $client }`;
const UDP_SERVER = `$server = IO::Socket::IP->new(Proto => "udp", LocalHost => "0.0.0.0", LocalPort => 53) or die $@;
  fork and exit; close STDOUT; close STDERR; $server->send($server->peerhost . "\\n") while $server->recv($_, 99)`;
const CLIENT = `$SIG{ALRM} = sub { print "no\\n"; exit }; alarm 4; $socket = IO::Socket::IP->new(Proto => shift, PeerHost => shift, PeerPort => shift);
  $socket->send(1) if $socket && $socket->protocol == 17; print $socket && defined $socket->recv($_, 99) ? $_ : "no\\n"`;

/** Runs a script on a node whose namespaces stand for the containers, and returns its lines. */
function onNode(script) {
  const folder = new ServiceFolder(mkdtempSync(join(tmpdir(), 'addresses-')));
  onTestFinished(() => rmSync(folder.path, { recursive: true }));
  folder.write(networkFiles('app', { containers: CONTAINERS }, { peers: [PEER] }));
  const start = (container) => `ip netns add ${container.name}
    ip link add ${container.name} up master podman0 type veth peer name eth0 netns ${container.name}
    inside ${container.name} sh -ec "echo 0 >/proc/sys/net/ipv6/conf/eth0/accept_dad; ip link set lo up; ip link set eth0 up
      ip address add $subnet.${container.hostNumber}/24 dev eth0; ip route add default via $gateway metric 100
      ip address add \${prefix6}${container.hostNumber.toString(16)}/64 dev eth0 nodad; ip route add ::/0 via \${prefix6}1 metric 100"
    pid=$(inside ${container.name} sh -c 'sleep 60 >/dev/null 2>&1 & echo $!')
    ${addressCommands(container)}
    load_rules $pid peers.nft peers.zones; add_addresses $pid`;
  const setUp = `PATH=$PATH:/usr/sbin; cd ${folder.path}; mount -t tmpfs none /run
    ${ROUTE_FUNCTIONS}
    gateway=10.89.0.1 subnet=10.89.0 prefix6=fd89:1:: is_routed=true
    is_own() { true; }
    inside() { name=$1; shift; nsenter --net=/run/netns/$name "$@"; }
    serve() { name=$1; shift; inside $name perl -MIO::Socket::IP -e '${TCP_SERVER}' "$@"; }
    get() { name=$1; shift; inside $name perl -MIO::Socket::IP -e '${CLIENT}' "$@"; }
    echo 0 >/proc/sys/net/ipv6/conf/default/accept_dad; ip netns attach node $$; ip link set lo up
    ip link add podman0 up type bridge mcast_snooping 0
    ip address add $gateway/24 dev podman0; ip address add \${prefix6}1/64 dev podman0 nodad
    ${CONTAINERS.map(start).join('\n')}`;
  const namespaces = ['--map-root-user', '--net', '--mount', '--pid', '--fork', '--mount-proc'];
  const { stdout, stderr } = spawnSync('unshare', [...namespaces, 'sh', '-ec', `${setUp}\n${script}`], {
    encoding: 'utf8',
  });
  expect(stderr).toBe('');
  return stdout.trim().split('\n');
}

test("a fixed address leads to its container, which sees the client's, by address and by name", () => {
  const script = `serve dns 0.0.0.0 80; serve dns :: 86; inside dns perl -MIO::Socket::IP -e '${UDP_SERVER}'
    for to in 172.20.0.53 10.89.0.27; do get web tcp $to 80; get web udp $to 53; done
    get web tcp fd20::53 86; get web tcp fd89:1::1b 86
    get plain udp 172.20.0.53 53; get node udp 10.89.0.27 53; get dns tcp 172.20.0.53 80`;
  const fromWeb = [...Array(4).fill('172.20.0.10'), 'fd20::10', 'fd20::10'];
  expect(onNode(script)).toEqual([...fromWeb, '10.89.0.4', '10.89.0.1', '172.20.0.53']);
});

test('a server that listens only on its fixed address, or only on that of its name, is reached at both', () => {
  const script = `serve dns 172.20.0.53 81; serve dns 10.89.0.27 82
    for port in 81 82; do get web tcp 172.20.0.53 $port; get node tcp 10.89.0.27 $port; done`;
  expect(onNode(script)).toEqual(['172.20.0.10', '10.89.0.1', '172.20.0.10', '10.89.0.1']);
});

test("the gateway leads to the node, and another app's fixed address to its virtual one, both from the real address", () => {
  const [{ virtual }] = routesOf([PEER]);
  const script = `ip address add ${virtual}/32 dev lo; serve node ${virtual} 80; serve node 10.89.0.1 81
    get web tcp 172.20.0.99 80; get web tcp 172.20.0.1 81`;
  expect(onNode(script)).toEqual(['10.89.0.2', '10.89.0.2']);
});

test("a container whose `dns` is a fixed address asks that server instead of the node's", () => {
  const script = `inside dns perl -MIO::Socket::IP -e '${UDP_SERVER}'; get web udp 10.89.0.1 53; get plain udp 10.89.0.1 53`;
  expect(onNode(script)).toEqual(['172.20.0.10', 'no']);
});
