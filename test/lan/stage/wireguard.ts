/** A VPN like Tailscale's, made with wireguard-go: the device tailscale0, an MTU of 1,280, and a hub that delays every packet. */
import { generateKeyPairSync } from 'node:crypto';
import type { Host } from '../lab/host/host.ts';
import { waitFor } from '../lab/wait-for.ts';

const RELAY_PORT = 51_820;
const HUB_PORT = 51_821;
const RANGES = ['100.64.0.0/10', 'fd7a:115c:a1e0::/48'];
const HOUR_MS = 3_600_000;

/** The kernel may lack netem. A packet between two peers passes this relay twice. */
const RELAY = `const { createSocket } = require('node:dgram');
const later = (send) => (bytes, from) => setTimeout(send, Number(process.argv[1]) / 2, bytes, from);
const [outer, peers] = [createSocket('udp4').bind(${RELAY_PORT}), new Map()];
outer.on('message', later((bytes, { address, port }) => {
  if (!peers.has(address)) peers.set(address, createSocket('udp4').on('message', later((reply) => outer.send(reply, port, address))));
  peers.get(address).send(bytes, ${HUB_PORT}, '127.0.0.1');
}));`;

export interface VpnPeer {
  readonly host: Host;
  /** In Tailscale's ranges. */
  readonly addresses: readonly string[];
  /** It is on another network: nothing but the tunnel passes its LAN card. */
  readonly isRemote?: boolean;
}

/** `delayMs` is one way, between any two peers. */
export async function startVpn(hub: Host, peers: readonly VpnPeer[], delayMs: number): Promise<void> {
  const hubKey = keyPair();
  const keyed = peers.map((peer) => ({ ...peer, key: keyPair() }));
  hub.startOnNetwork([process.execPath, '-e', RELAY, String(delayMs)], { timeoutMs: HOUR_MS });
  const sections = keyed.map(
    ({ key, addresses }) => `[Peer]\nPublicKey=${key.public}\nAllowedIPs=${addresses.join(',')}\n`,
  );
  await hub.startOnNetwork(['sysctl', '-w', 'net.ipv4.ip_forward=1', 'net.ipv6.conf.all.forwarding=1']).ended;
  await startDevice(hub, `[Interface]\nPrivateKey=${hubKey.private}\nListenPort=${HUB_PORT}\n${sections.join('')}`, [
    '100.100.100.100',
  ]);
  for (const { host, addresses, key, isRemote } of keyed) {
    if (isRemote === true) await isolate(host);
    const peer = `[Peer]\nPublicKey=${hubKey.public}\nAllowedIPs=${RANGES.join(',')}\nEndpoint=${hub.address}:${RELAY_PORT}\nPersistentKeepalive=25\n`;
    await startDevice(host, `[Interface]\nPrivateKey=${key.private}\n${peer}`, addresses);
  }
}

/** Each daemon gets a /run of its own for its control socket. */
async function startDevice(host: Host, config: string, addresses: readonly string[]): Promise<void> {
  const script = `mount -t tmpfs run /run; cat >/run/wg.conf
( until wg setconf tailscale0 /run/wg.conf 2>/dev/null; do sleep 0.1; done
  ip link set tailscale0 mtu 1280 up
  for address; do ip address add "$address" dev tailscale0; done
  for range in ${RANGES.join(' ')}; do ip route add "$range" dev tailscale0; done
  echo ready ) &
exec wireguard-go --foreground tailscale0`;
  const daemon = host.startOnNetwork(['unshare', '--mount', 'sh', '-ec', script, 'sh', ...addresses], {
    stdin: config,
    timeoutMs: HOUR_MS,
  });
  await waitFor(`${host.name} is on the VPN`, { withinMs: 30_000, evidence: () => daemon.stderr() }, () =>
    daemon.stdout().includes('ready'),
  );
}

async function isolate(host: Host): Promise<void> {
  const rules = `table inet remote {
  chain in { type filter hook input priority 0; iifname eth0 udp sport ${RELAY_PORT} accept; iifname eth0 drop; }
  chain out { type filter hook output priority 0; oifname eth0 udp dport ${RELAY_PORT} accept; oifname eth0 drop; }
}
`;
  const { code, stderr } = await host.startOnNetwork(['nft', '-f', '-'], { stdin: rules }).ended;
  if (code !== 0) throw new Error(stderr);
}

function keyPair(): { readonly private: string; readonly public: string } {
  const { d = '', x = '' } = generateKeyPairSync('x25519').privateKey.export({ format: 'jwk' });
  return {
    private: Buffer.from(d, 'base64url').toString('base64'),
    public: Buffer.from(x, 'base64url').toString('base64'),
  };
}
