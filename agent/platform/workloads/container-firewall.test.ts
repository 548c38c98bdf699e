import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { encode } from 'dns-packet';
import { expect, onTestFinished, test } from 'vitest';
import { networkFiles } from './container-files.ts';
import { portGroupOf } from './container-firewall.ts';
import { ServiceFolder } from './container-folder.ts';
import { listedNames } from './container-names.ts';
import { bridgeTrafficTableOf, networkScript, trafficTableOf } from './container-network.ts';
import { routesOf } from './container-peers.ts';
import { pauseRulesOf } from './outside-traffic.ts';
import { rulesOf } from './port-hold.ts';

/** The containers of the service `app`, by the last byte of their addresses. */
const NUMBERS = { web: 2, db: 3, both: 4 };
const plan = { containers: Object.entries(NUMBERS).map(([name, hostNumber]) => ({ name, hostNumber })) };
const ISOLATED = {
  apart: [
    ['web', 'db'],
    ['db', 'web'],
  ],
  internal: ['db'],
  ownNames: ['both', 'a-name-of-more-than-sixteen-bytes.test'],
};
const peerAt = (location, clients = ['web']) => ({
  names: ['wiki'],
  ports: [],
  shared: { service: 'other', id: 'wiki', clients, ...location },
});
const [{ virtual }] = routesOf([peerAt({})]);

/** Prints its local address to each client, and with a second argument also the client's. */
const SERVER = `$server = IO::Socket::INET->new(LocalPort => shift, Listen => 9) or die; fork and exit; close STDOUT; close STDERR;
  while ($client = $server->accept) { print $client $client->sockhost, @ARGV ? " " . $client->peerhost : "", "\\n"; close $client }`;
const CLIENT = `$socket = IO::Socket::INET->new(PeerAddr => shift, LocalAddr => shift, Timeout => 1); print $socket ? <$socket> : "no\\n"`;

/**
 * Runs a script on a node with the service's rules, and returns its lines. The node has the namespaces `web`, `db` and
 * `both` on one bridge, `other` on another, and `lan`. Each of them, and the node, serves port 80.
 */
function onNode(network, script) {
  const folder = new ServiceFolder(mkdtempSync(join(tmpdir(), 'firewall-')));
  onTestFinished(() => rmSync(folder.path, { recursive: true }));
  folder.write(networkFiles('app', plan, { peers: [], ...network }));
  folder.writeText('gateway', '10.89.0.1\n');
  folder.writeText('bridge', 'podman0\n');
  const setUp = `PATH=$PATH:/usr/sbin; cd ${folder.path}; mount -t tmpfs none /run
    inside() { name=$1; shift; nsenter --net=/run/netns/$name "$@"; }
    serve() { perl -MIO::Socket::INET -e '${SERVER}' "$@"; }
    get() { inside $1 perl -MIO::Socket::INET -e '${CLIENT}' $2 $3; }
    add_bridge() { ip link add $1 up type bridge; ip address add $2.1/24 dev $1; }
    add_host() {
      ip netns add $1; ip link add $1 up master $2 group $5 type veth peer name eth0 netns $1
      inside $1 sh -c "ip link set eth0 up; ip address add $3.$4/24 dev eth0; ip route add default via $3.1"
      inside $1 perl -MIO::Socket::INET -e '${SERVER}' 80
    }
    ip link set lo up; echo 1 >/proc/sys/net/ipv4/ip_forward; serve 80
    add_bridge podman0 10.89.0; add_bridge podman1 10.89.1; add_bridge eth 192.0.2
    add_host other podman1 10.89.1 2 0; add_host lan eth 192.0.2 2 0; ip route add default via 192.0.2.2
    ${Object.entries(NUMBERS)
      .map(([name, number]) => `add_host ${name} podman0 10.89.0 ${number} ${portGroupOf('app', name)}`)
      .join('\n')}
    ${networkScript('other', 'bridge=podman1; isolate')}
    ${networkScript('app', 'bridge=podman0; isolate')}
    sh ./firewall.sh`;
  const namespaces = ['--map-root-user', '--net', '--mount', '--pid', '--fork', '--mount-proc'];
  const { stdout, stderr } = spawnSync('unshare', [...namespaces, 'sh', '-ec', `${setUp}\n${script}`], {
    encoding: 'utf8',
  });
  expect(stderr).toBe('');
  return stdout.trim().split('\n');
}

const count = (name, hook, match) =>
  `inside ${name} nft 'table ip seen { chain seen { type filter hook ${hook} priority 0; ${match} counter; }; }'`;
const SHOW_COUNT = "nft list table ip seen | grep -o 'packets [0-9]*'";

test('containers that share no network do not reach each other, not even through the gateway', () => {
  const script = `get web 10.89.0.4:80; get db 10.89.0.4:80; get both 10.89.0.3:80; get web 10.89.0.3:80
    ${count('db', 'input', 'tcp dport 80')}
    inside web ip route add 10.89.0.3 via 10.89.0.1; get web 10.89.0.3:80; inside db ${SHOW_COUNT}`;
  expect(onNode(ISOLATED, script)).toEqual(['10.89.0.4', '10.89.0.4', '10.89.0.3', 'no', 'no', 'packets 0']);
});

test('an internal container reaches neither the LAN nor the node, also as a one-off copy or with a forged address', () => {
  const script = `for from in web db; do get $from 192.0.2.2:80; get $from 10.89.0.1:80; done
    ${count('lan', 'input', 'tcp dport 80')}
    inside db ip address add 10.89.0.200/24 dev eth0; get db 192.0.2.2:80 10.89.0.200
    echo 3 >200.copy-of; sh ./firewall.sh; get db 192.0.2.2:80 10.89.0.200; get db 10.89.0.4:80 10.89.0.200
    inside lan ${SHOW_COUNT}`;
  expect(onNode(ISOLATED, script)).toEqual([
    '192.0.2.2',
    '10.89.0.1',
    'no',
    'no',
    'no',
    'no',
    '10.89.0.4',
    'packets 0',
  ]);
});

test("an internal container's DNS queries pass only for the names of containers", () => {
  const names = ['both', 'BoTh.dns.podman', ISOLATED.ownNames[1], 'wiki', 'both.example.com', 'secret.example.com'];
  const ask = (name) => {
    const query = encode({ type: 'query', questions: [{ type: 'A', name }] }).toString('hex');
    const send = `IO::Socket::INET->new(Proto => "udp", PeerAddr => "10.89.0.1:53")->send(pack "H*", "${query}")`;
    return `inside db perl -MIO::Socket::INET -e '${send}'; ${SHOW_COUNT}`;
  };
  const script = `nft 'table ip seen { chain seen { type filter hook input priority 0; udp dport 53 counter; }; }'
    inside db busybox ping -c 1 -W 1 10.89.0.1 >/dev/null || true
    ${names.map(ask).join('\n')}`;
  const lines = onNode({ ...ISOLATED, isShared: true, peers: [peerAt({}, ['db'])] }, script);
  expect(lines).toEqual([1, 2, 3, 4, 4, 4].map((packets) => `packets ${packets}`));
});

test('only the containers on a shared network reach a peer on this node, and an update holds them', () => {
  const network = { ...ISOLATED, isShared: true, peers: [peerAt({ address: '10.89.1.2' }, ['web', 'db'])] };
  const hold = rulesOf('other', { connections: 'all', published: [] }, [], '10.89.1.1');
  const script = `for from in web db both; do get $from ${virtual}:80; done; get web 10.89.1.2:80
    nft '${hold}'; get web ${virtual}:80`;
  expect(onNode(network, script)).toEqual(['10.89.1.2', '10.89.1.2', 'no', 'no', 'no']);
});

test('a route to an address that another service has taken over leads nowhere', () => {
  const network = { isShared: true, peers: [peerAt({ address: '10.89.1.2', service: 'gone' })] };
  expect(onNode(network, `get web ${virtual}:80`)).toEqual(['no']);
});

/** Stands for the relay's UDP listener: replies with the address and port from which it sees the datagram come. */
const UDP_RELAY = `perl -MIO::Socket::INET -e '$socket = IO::Socket::INET->new(Proto => "udp", LocalAddr => "127.0.0.1:$ARGV[0]") or die;
  fork and exit; close STDOUT; close STDERR; $socket->send("$ARGV[0] " . $socket->peerhost . ":" . $socket->peerport . "\\n") while $socket->recv($_, 99)'`;
const TCP_RELAY = `perl -MIO::Socket::INET -e '$server = IO::Socket::INET->new(LocalAddr => "127.0.0.1:$ARGV[0]", Listen => 9) or die;
  fork and exit; close STDOUT; close STDERR; while ($client = $server->accept) { print $client "$ARGV[0] ", $client->peerport, "\\n"; close $client }'`;
/** Sends a datagram from port 258, and prints the reply. */
const ASK = `perl -MIO::Socket::INET -e '$socket = IO::Socket::INET->new(Proto => "udp", LocalPort => 258, PeerAddr => shift);
  $socket->send(1); $SIG{ALRM} = sub { print "no\\n"; exit }; alarm 1; print defined $socket->recv($_, 99) ? $_ : "no\\n"'`;
const fromLoopback = (listener, port) => expect.stringMatching(`^${listener} 127[.\\d]+:${port}$`);
const RELAY = { tcp: 4000, udp: 4001 };

test('the relay learns the port and the client socket of TCP and UDP, and is closed to all but the clients', () => {
  const network = { isShared: true, peers: [peerAt({ isRelayed: true, relay: RELAY }, ['web', 'db'])] };
  const script = `nft list ruleset >saved; nft flush ruleset; nft -f saved; ${TCP_RELAY} 4000; ${UDP_RELAY} 4001
    for port in 1 5432 65535; do get web ${virtual}:$port; done
    for from in web db both; do inside $from ${ASK} ${virtual}:53; done
    get both ${virtual}:1; perl -MIO::Socket::INET -e '${CLIENT}' 127.0.0.1:4000 127.1.2.2:5432; ${ASK} 127.0.0.1:4001`;
  const tcp = ['4000 1', '4000 5432', '4000 65535'];
  const udp = [fromLoopback(4001, 53), fromLoopback(4001, 53)];
  const lines = onNode(network, script);
  expect(lines).toEqual([...tcp, ...udp, 'no', 'no', 'no', 'no']);
  expect(lines[3]).not.toBe(lines[4]);
});

test("another node's published ports lead to the relay, its other ports do not, and an internal container reaches neither", () => {
  const ports = [
    { first: 1_880, count: 5, protocol: 'tcp' },
    { first: 1_883, count: 1, protocol: 'tcp' },
    { first: 1_883, count: 1, protocol: 'tcp' },
    { first: 514, count: 1, protocol: 'udp' },
  ];
  const network = { ...ISOLATED, relayed: [{ address: '192.0.2.2', ports, relay: RELAY }] };
  const script = `${TCP_RELAY} 4000; ${UDP_RELAY} 4001; ${count('lan', 'input', 'th dport { 514, 1883 }')}
    for from in web db; do get $from 192.0.2.2:1883; inside $from ${ASK} 192.0.2.2:514; get $from 192.0.2.2:80; done
    inside lan ${SHOW_COUNT}`;
  const fromWeb = ['4000 1883', fromLoopback(4001, 514), '192.0.2.2'];
  expect(onNode(network, script)).toEqual([...fromWeb, 'no', 'no', 'no', 'packets 0']);
});

test("a connection reaches the relay although another has the same client's address and port", () => {
  const ports = [{ first: 5_432, count: 1, protocol: 'tcp' }];
  const relayed = ['192.0.2.2', '192.0.2.3'].map((address) => ({ address, ports, relay: RELAY }));
  const connectAll = `@all = map { IO::Socket::INET->new(PeerAddr => $_, LocalPort => 258, ReuseAddr => 1, Timeout => 2) || 0 } @ARGV;
    print $_ ? scalar <$_> : "no\\n" for @all`;
  const script = `${TCP_RELAY} 4000; inside web perl -MIO::Socket::INET -e '${connectAll}' 192.0.2.2:5432 192.0.2.3:5432`;
  expect(onNode({ relayed }, script)).toEqual(['4000 5432', '4000 5432']);
});

test('a UDP sender that keeps its port leaves the relay when the floating address arrives on its node', () => {
  const ports = [{ first: 514, count: 1, protocol: 'udp', unlessLocal: true }];
  const script = `${UDP_RELAY} 4001; inside web ${ASK} 192.0.2.50:514
    ip address add 192.0.2.50/32 dev eth; ${UDP_RELAY.replace('127.0.0.1', '192.0.2.50')} 514
    inside web ${ASK} 192.0.2.50:514`;
  const lines = onNode({ relayed: [{ address: '192.0.2.50', ports, relay: RELAY }] }, script);
  expect(lines).toEqual([fromLoopback(4001, 514), '514 10.89.0.2:258']);
});

test("a UDP sender that keeps its port follows the relay to a new listener, as after the agent's restart", () => {
  const network = (udp) => ({ isShared: true, peers: [peerAt({ isRelayed: true, relay: { tcp: 4000, udp } })] });
  const [{ content }] = networkFiles('app', plan, network(4002)).filter(({ path }) => path === 'firewall.nft');
  const script = `${UDP_RELAY} 4001; ${UDP_RELAY} 4002; inside web ${ASK} ${virtual}:514
    echo ${content} | base64 -d >firewall.nft; sh ./firewall.sh; inside web ${ASK} ${virtual}:514`;
  expect(onNode(network(4001), script)).toEqual([fromLoopback(4001, 514), fromLoopback(4002, 514)]);
});

test("an update holds the relay's connections, but not the agent's probes", () => {
  const hold = rulesOf('app', { connections: 'all', published: [] }, [], '10.89.0.1');
  const from = (source) => `perl -MIO::Socket::INET -e '${CLIENT}' 10.89.0.2:80 ${source}`;
  const script = `${from('127.19.0.1')}; nft '${hold}'; ${from('127.19.0.1')}; ${from('10.89.0.1')}`;
  expect(onNode({ isShared: true }, script)).toEqual(['10.89.0.2', 'no', '10.89.0.2']);
});

test("the hold of a group keeps clients from its containers, but not from the app's others", () => {
  const published = [{ protocol: 'tcp', port: 8001 }];
  const hold = rulesOf('app', { connections: 'all', published }, [], '10.89.0.1', ['10.89.0.3']);
  const publish = `table ip ports { chain ports { type nat hook prerouting priority -100;
    tcp dport 8001 dnat to 10.89.0.2:80; tcp dport 8002 dnat to 10.89.0.3:80; }; }`;
  const relayed = (address) => `perl -MIO::Socket::INET -e '${CLIENT}' ${address}:80 127.19.0.1`;
  const script = `nft '${publish}'; get lan 192.0.2.1:8001; nft '${hold}'
    get lan 192.0.2.1:8001; get lan 192.0.2.1:8002; ${relayed('10.89.0.2')}; ${relayed('10.89.0.3')}`;
  expect(onNode({ isShared: true }, script)).toEqual(['10.89.0.2', 'no', '10.89.0.3', 'no', '10.89.0.3']);
});

test("the hold of a group lets another app's containers reach only those outside the group", () => {
  const network = { isShared: true, peers: [peerAt({ address: '10.89.1.2' })] };
  const getWithOpen = (address) =>
    `nft '${rulesOf('other', { connections: 'all', published: [] }, [], '10.89.1.1', [address])}'; get web ${virtual}:80`;
  expect(onNode(network, `${getWithOpen('10.89.1.2')}; ${getWithOpen('10.89.1.3')}`)).toEqual(['10.89.1.2', 'no']);
});

test("a group's trial pauses and counts the data that crosses its boundary, and no other", () => {
  const folder = { read: (name) => ({ bridge: 'podman0', gateway: '10.89.0.1' })[name] };
  const tables = [trafficTableOf('app'), bridgeTrafficTableOf('app')];
  const lists = tables.map((table) => `nft "list counter ${table} $1"`).join('; ');
  const script = `counted() { if { ${lists}; } | grep -q 'packets [1-9]'; then echo $1; else echo none; fi; }
    data() { inside $1 perl -MIO::Socket::INET -e 'alarm 1; $SIG{ALRM} = sub { print "no\\n"; exit }; ${CLIENT}' $2; }
    nft '${pauseRulesOf('app', folder, [NUMBERS.db])}'
    data web 10.89.0.4:80; data db 192.0.2.2:80; data db 10.89.0.1:80; counted exchanged
    data web 192.0.2.2:80; counted exchanged; counted with_others
    data web 10.89.0.3:80; data db 10.89.0.2:80; counted with_others`;
  expect(onNode({}, script)).toEqual([
    ...['10.89.0.4', '192.0.2.2', '10.89.0.1', 'none'],
    ...['no', 'exchanged', 'none'],
    ...['no', 'no', 'with_others'],
  ]);
});

test('with IPv6, containers that share no network do not reach each other through the gateway', () => {
  const withIpv6 = { containers: plan.containers.map((each) => ({ ...each, hasIpv6: true })) };
  const files = networkFiles('app', withIpv6, { peers: [], apart: ISOLATED.apart });
  const { content } = files.find(({ path }) => path === 'firewall.nft');
  const send = `inside web perl -MIO::Socket::IP -e 'IO::Socket::IP->new(Proto => "udp", PeerHost => "fd89::3", PeerPort => 9)->send(1)'`;
  const script = `echo 1 >/proc/sys/net/ipv6/conf/all/forwarding; ip address add fd89::1/64 dev podman0 nodad
    inside web ip address add fd89::2/64 dev eth0 nodad; inside db ip address add fd89::3/64 dev eth0 nodad
    inside web ip route add fd89::3 via fd89::1
    inside web ip neighbour add fd89::1 dev eth0 lladdr $(ip -brief link show podman0 | awk '{ print $3 }')
    nft 'table ip6 seen { chain seen { type filter hook forward priority -100; udp dport 9 counter; }; }'
    show() { nft list table ip6 seen | grep -o 'packets [0-9]*'; }
    ${send}; show; echo fd89:: >prefix6; echo ${content} | base64 -d >firewall.nft; sh ./firewall.sh; ${send}; show`;
  expect(onNode({}, script)).toEqual(['packets 1', 'packets 1']);
});

test('rules that no longer apply are removed', () => {
  const script = ': >firewall.nft; sh ./firewall.sh; get web 10.89.0.3:80; get db 192.0.2.2:80';
  expect(onNode(ISOLATED, script)).toEqual(['10.89.0.3', '192.0.2.2']);
});

test('an alias that two containers have on different networks means the one on the own network', () => {
  const on = (network) => ({ networks: [network], aliases: ['db'] });
  const specs = { old: on('one'), new: on('two'), web: { networks: ['two'] } };
  expect(['old', 'new'].map((sibling) => listedNames('app', specs, specs.web, sibling))).toEqual([[], ['db']]);
});

test('a peer keeps its address when a name that it shares with another changes hands', () => {
  const peer = (id, ...names) => ({ names: [...names, id], ports: [], shared: { id } });
  const records = 'peer 198.19.1.2  web,a-web-1\npeer 198.19.3.4  b-web-1';
  const routes = routesOf([peer('b-web-1', 'web'), peer('a-web-1')], records);
  expect(routes.map((route) => route.virtual)).toEqual(['198.19.3.4', '198.19.1.2']);
});

test('a container of a renamed app keeps its address, unless a peer that was there before has that', () => {
  const peer = (id, ...names) => ({ names: [...names, id], ports: [], shared: { id } });
  const addresses = (...peers) => routesOf(peers, 'peer 198.19.1.2  db,store-db-1').map((route) => route.virtual);
  expect(addresses(peer('vault-db-1', 'db'))).toEqual(['198.19.1.2']);
  expect(addresses(peer('vault-db-1', 'db'), peer('store-db-1'))).toEqual([
    expect.not.stringMatching('198.19.1.2$'),
    '198.19.1.2',
  ]);
});

test('datagrams for a peer that has gone do not leave the node, also after further changes', () => {
  const renew = (records) => networkFiles('app', plan, { peers: [] }, records);
  const contentOf = (files, name) => files.find(({ path }) => path === name).content;
  const former = atob(contentOf(renew('peer 198.19.1.2  sensor.local'), 'peers.former'));
  const ask = `inside web ${ASK} 198.19.1.2:514; inside lan ${SHOW_COUNT}`;
  const script = `${count('lan', 'prerouting', 'udp dport 514')}; ${ask}
    echo ${contentOf(renew(former), 'peers.nft')} | base64 -d | sed s/@node/10.89.0.1/ | inside web nft -f /dev/stdin; ${ask}`;
  expect(onNode({}, script)).toEqual(['no', 'packets 1', 'no', 'packets 1']);
});

test('a UDP sender that has had no reply reaches a renamed app that has the same address on this node', () => {
  const network = (service) => ({ isShared: true, peers: [peerAt({ address: '10.89.1.2', service })] });
  const [{ content }] = networkFiles('app', plan, network('renamed')).filter(({ path }) => path === 'firewall.nft');
  const ask = `inside web ${ASK} ${virtual}:514`;
  const script = `${ask}; inside other ${UDP_RELAY.replace('127.0.0.1', '10.89.1.2')} 514
    nft delete table inet robonet_other; ${networkScript('renamed', 'bridge=podman1; isolate')}
    echo ${content} | base64 -d >firewall.nft; sh ./firewall.sh; ${ask}`;
  expect(onNode(network('other'), script)).toEqual(['no', expect.stringMatching('^514 ')]);
});
