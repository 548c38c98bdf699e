/**
 * `inside.ts ROUNDS`, in the lab: busybox's wget fetches from a web server on node a. It runs in an app on node b that
 * shares a network with the server, and in turns on a host that is no node, where it uses the published port.
 */
import { stringify } from 'yaml';
import { inTurns } from '#bench/turns.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { tinyImage } from '#test/lan/stage/container-image.ts';
import { adopt, found, waitForMembers } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';
import type { Sample, Way } from './run.ts';

const IMAGE = 'localhost/tiny:1';
const PORT = 8_080;
const JOBS = [
  { what: 'a download of 20 MB', bytes: 20e6, count: 1 },
  { what: 'a download of 200 MB', bytes: 200e6, count: 1 },
  { what: '20 requests for 1 kB, each on a new connection', bytes: 1e3, count: 20 },
  { what: '200 such requests', bytes: 1e3, count: 200 },
];

async function deploy(admin: Host, name: string, node: string, service: object): Promise<void> {
  const stdin = stringify({
    services: { [name]: { image: IMAGE, restart: 'always', networks: ['shared'], ...service } },
    networks: { shared: { name: 'shared' } },
  });
  const script = `mkdir /root/${name}; cd /root/${name}; cat >compose.yaml; robonet app up --yes --on ${node}`;
  await admin.check(['sh', '-ec', script], { stdin, timeoutMs: 5 * MINUTE });
}

/** Returns a script for busybox's shell that fetches a file `count` times, and prints its length and the uptimes. */
function fetching(server: string, bytes: number, count: number): string {
  const urls = Array.from({ length: count }, () => `http://${server}:${PORT}/${bytes}`).join(' ');
  return `read from _ </proc/uptime; bytes=$(busybox wget -qO- ${urls} | busybox wc -c); read to _ </proc/uptime
    echo $bytes $from $to`;
}

const samples: Sample[] = [];
const lab = await Lab.up();
try {
  const programs = { robonet: robonetProgram() };
  const [a, b, outsider] = await Promise.all([
    lab.addHost({ name: 'a', kind: 'full', programs }),
    lab.addHost({ name: 'b', kind: 'full', programs }),
    lab.addHost({ name: 'outsider', programs: { busybox: '/bin/busybox' } }),
  ]);
  await found(a);
  await adopt(a, [b]);
  await waitForMembers(a, ['a', 'b']);
  await a.check(['robonet', 'node', 'verify', 'b']);
  await a.check(['robonet', 'image', 'push', '-'], { stdin: await tinyImage({ name: IMAGE, text: 'hello' }) });
  await deploy(a, 'server', 'a', { ports: [`${PORT}:${PORT}`] });
  await deploy(a, 'client', 'b', {});
  for (const { bytes } of JOBS)
    await a.check([
      'robonet',
      'app',
      'exec',
      'server',
      '--',
      'sh',
      '-c',
      `head -c ${bytes} /dev/urandom >/www/${bytes}`,
    ]);

  const fetchBy = (way: Way, bytes: number, count: number): Promise<string> =>
    way === 'relay'
      ? a.check(['robonet', 'app', 'exec', 'client', '--', 'sh', '-c', fetching('server', bytes, count)])
      : outsider.check(['busybox', 'sh', '-c', fetching(a.address, bytes, count)]);
  const isReached = async (): Promise<boolean> => (await fetchBy('relay', 1e3, 1)).startsWith('1000 ');
  await waitFor('the client reaches the server', { withinMs: MINUTE }, isReached);
  for (const { what, bytes, count } of JOBS)
    for (const way of inTurns<Way>(['relay', 'direct'], Number(process.argv[2]))) {
      const [received, from = NaN, to = NaN] = (await fetchBy(way, bytes, count)).split(' ').map(Number);
      if (received !== bytes * count) throw new Error(`${what}: ${String(received)} bytes arrived`);
      samples.push({ what, way, ms: (to - from) * SECOND });
    }
} catch (error) {
  console.error(error, await lab.evidence());
  process.exitCode = 1;
} finally {
  await lab.down();
}
process.stdout.write(`${JSON.stringify(samples)}\n`);
