/** The check that runs while the network works. It starts no process. */
import { createSocket } from 'node:dgram';
import { readFileSync } from 'node:fs';
import { endianness } from 'node:os';

const DISCARD_PORT = 9;
const ARP_COMPLETE = 0x2;
const IFF_NOARP = 0x80;

function rowsOf(table: string): readonly (readonly string[])[] {
  const lines = readFileSync(`/proc/self/net/${table}`, 'utf8').trim().split('\n');
  return lines.slice(1).map((line) => line.split(/\s+/));
}

function addressOf(hex: string): string {
  const bytes = Buffer.from(hex, 'hex');
  return (endianness() === 'LE' ? bytes.reverse() : bytes).join('.');
}

/**
 * Whether the kernel last found a gateway by ARP. A packet to each gateway makes it check again before the next call.
 * A default route without ARP, as over a modem, cannot be checked and counts as working.
 */
export async function hasGateway(): Promise<boolean> {
  const routes = rowsOf('route')
    .filter(([link, destination, , , , , , mask]) => link !== '*' && destination === '00000000' && mask === destination)
    .map(([link = '', , gateway = '']) => ({ link, gateway: addressOf(gateway) }));
  if (routes.some(({ link, gateway }) => gateway === '0.0.0.0' || lacksArp(link))) return true;
  const resolved = rowsOf('arp').filter(([, , flags]) => (Number(flags) & ARP_COMPLETE) !== 0);
  await Promise.all(routes.map(({ gateway }) => sendPacket(gateway)));
  return routes.some(({ link, gateway }) => resolved.some((row) => row[0] === gateway && row[5] === link));
}

function lacksArp(link: string): boolean {
  return (Number(readFileSync(`/sys/class/net/${link}/flags`, 'utf8')) & IFF_NOARP) !== 0;
}

/**
 * Sends an empty UDP packet, which makes the kernel resolve the host by ARP. A packet that cannot be sent leaves the
 * gateway unresolved, which the next check finds.
 */
function sendPacket(host: string): Promise<void> {
  const socket = createSocket('udp4');
  return new Promise((resolve) => {
    const finish = (): void => void socket.close(resolve);
    socket.once('error', finish);
    socket.send('', DISCARD_PORT, host, finish);
  });
}
