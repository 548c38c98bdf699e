/** Inside the lab: `inside.ts CADDY ROUNDS PART...`. Prints the `Figures` of those parts. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describeResult, type RunningCommand } from '#test/lan/lab/command.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { robonetOk } from '#test/lan/stage/documents.ts';
import { Publisher } from '#test/lan/stage/releases.ts';
import type { Attempt } from './client.ts';
import { FLOATING, REPLICA_PORT, startLan } from './lan.ts';

export interface Figures {
  readonly requestsPerSecond: Record<'robonet' | 'caddy', number[]>;
  /** The requests that were sent during each disruption, such as an update or a drain, by its name. */
  readonly load: Record<
    string,
    { readonly sent: number; readonly failures: readonly string[]; readonly slowestMs: number }
  >;
  /** The longest time without a served request, in each update of an agent. */
  readonly agentUpdateMs: number[];
  readonly takeoverMs: Record<keyof typeof URLS, number[]>;
}

const VRRP_ADDRESS = '10.77.0.201';
const URLS = {
  name: 'http://web.local/',
  address: `http://${FLOATING}/`,
  keepalived: `http://${VRRP_ADDRESS}:82/os-release`,
};
const REQUESTS_MIN = 1_000;

const [caddy = '', rounds = '', ...parts] = process.argv.slice(2);
const figures: Figures = {
  requestsPerSecond: { robonet: [], caddy: [] },
  load: {},
  agentUpdateMs: [],
  takeoverMs: { name: [], address: [], keepalived: [] },
};
const { lab, nodes, client, until, holder, replicasSeenBy, settled } = await startLan({ caddy });
try {
  await client.writeFile('/root/client.ts', readFileSync(join(import.meta.dirname, 'client.ts')));
  if (parts.includes('throughput')) await measureThroughput();
  if (parts.includes('load')) await measureLoad();
  if (parts.includes('takeover')) await measureTakeovers();
  if (parts.includes('agent-update')) await measureAgentUpdates();
  process.stdout.write(`${JSON.stringify(figures)}\n`);
} finally {
  await lab.down();
}

/**
 * Measures the requests per second of roboNet's proxy and of Caddy. Both run on the node that serves the name, and
 * alternate between the same two replicas.
 */
async function measureThroughput(): Promise<void> {
  const replicas = await settled();
  const node = await answering();
  const upstreams = replicas.map((each) => `${each === node ? '127.0.0.1' : each.address}:${REPLICA_PORT}`).join(' ');
  await node.writeFile(
    '/etc/Caddyfile',
    `{\nadmin off\nauto_https off\n}\nhttp://web.local:81 {\nreverse_proxy ${upstreams} {\nlb_policy round_robin\n}\n}\n`,
  );
  await node.check([
    'systemd-run',
    '--unit=caddy',
    '--setenv=HOME=/root',
    'caddy',
    'run',
    '--config',
    '/etc/Caddyfile',
  ]);
  await until('Caddy forwards', () => client.check(['curl', '-fsS', 'http://web.local:81']));
  const rate = async (port: number): Promise<number> => {
    const result = await client.startOnNetwork([
      'wrk',
      '-t1',
      '-c32',
      '-d3s',
      '--timeout',
      '30s',
      '-H',
      'Host: web.local',
      `http://${node.address}:${String(port)}/`,
    ]).ended;
    if (result.code !== 0 || /Non-2xx|Socket errors/.test(result.stdout)) throw new Error(describeResult(result));
    return Number(/Requests\/sec: *(\S+)/.exec(result.stdout)?.[1]);
  };
  for (const port of [80, 81]) await rate(port);
  for (let round = 0; round < Number(rounds); round += 1) {
    figures.requestsPerSecond.robonet.push(await rate(80));
    figures.requestsPerSecond.caddy.push(await rate(81));
  }
  await node.check(['systemctl', 'stop', 'caddy']);
  say(figures.requestsPerSecond);
}

async function measureLoad(): Promise<void> {
  const [first] = nodes;
  await underLoad('an update', () => first.check(['robonet', 'service', 'update', 'web', '--env', 'VERSION=2']));
  const drained = await answering();
  await underLoad('a drain', () => first.check(['robonet', 'node', 'drain', drained.name]));
  await first.check(['robonet', 'node', 'drain', drained.name, '--undo']);
  await first.run(['robonet', 'voters', 'add', drained.name]);
  const replicas = await settled();
  const proxy = await answering();
  const backend = replicas.find((each) => each !== proxy);
  if (backend === undefined) throw new Error('no replica runs on another node than the proxy');
  await underLoad("a backend's power cut", async () => {
    await backend.powerCut();
    await until('the replica is replaced', async () => (await replicasSeenBy(proxy))?.includes(backend) === false);
  });
  await backend.powerOn();
}

/** Sends 100 GETs a second from before `cause` until after it, and records the failures under the name `event`. */
async function underLoad(event: string, cause: () => Promise<unknown>): Promise<void> {
  await settled();
  const load = await startClient(10, 10_000, [URLS.name]);
  await cause();
  await sleep(1_000);
  await until('enough requests were sent', () => Promise.resolve(attemptsOf(load).length >= REQUESTS_MIN));
  load.child.stdin?.end();
  await load.ended;
  const attempts = attemptsOf(load);
  figures.load[event] = {
    sent: attempts.length,
    failures: attempts.flatMap(({ failure }) => failure ?? []),
    slowestMs: Math.max(...attempts.map(({ sentAt, endedAt }) => endedAt - sentAt)),
  };
  say({ [event]: figures.load[event] });
}

/**
 * Measures the longest interruption while the agent is updated on the node that has the name and its only replica,
 * beside four busy loops. Later rounds alternate between the two releases.
 */
async function measureAgentUpdates(): Promise<void> {
  const [node = nodes[0]] = await settled();
  await node.check(['robonet', 'service', 'update', 'web', '--replicas', '1', '--on', node.name]);
  await until('its node answers for the name', async () => (await answering()) === node);
  const agent = await robonetOk<{ build: string }>(node, ['version']);
  const publisher = await Publisher.at(() => node.path('/var/tmp/releases'));
  await publisher.publish('next', [[agent.build, 'a'.repeat(agent.build.length)]]);
  const release = ['--file', '/var/tmp/releases/next', '--key', '/var/tmp/releases/release.pub'];
  for (let round = 0; round < Number(rounds); round += 1) {
    const load = await startClient(50, 10_000, [URLS.name]);
    await node.check(['systemd-run', '--unit=busy', 'sh', '-c', 'for n in 1 2 3 4; do yes >/dev/null & done; wait']);
    await node.check(['robonet', 'update', ...(round === 0 ? release : ['--rollback'])], { timeoutMs: 300_000 });
    await until('the new agent serves alone', () =>
      node.check(['sh', '-c', '! systemctl is-active robonet-interim-proxy']),
    );
    await node.check(['systemctl', 'stop', 'busy']);
    await sleep(6_000);
    const endedAt = Date.now();
    load.child.stdin?.end();
    await load.ended;
    const attempts = attemptsOf(load);
    const served = [...attempts.flatMap((each) => (each.failure === null ? each.endedAt : [])), endedAt];
    figures.agentUpdateMs.push(Math.max(...served.map((at, index) => at - (served[index - 1] ?? at))));
    say({
      gapsMs: figures.agentUpdateMs,
      sent: attempts.length,
      failures: attempts.flatMap(({ failure }) => failure ?? []),
    });
  }
}

/**
 * Measures how soon the name, the floating address and keepalived's address are served again after a power cut. The
 * name and the address can be on different nodes, so each cut counts for what its node had, and for keepalived.
 */
async function measureTakeovers(): Promise<void> {
  const { takeoverMs } = figures;
  while (Math.min(takeoverMs.name.length, takeoverMs.address.length) < Number(rounds)) {
    await settled();
    const owners = { name: await answering(), address: await holder() };
    const victim = takeoverMs.name.length <= takeoverMs.address.length ? owners.name : owners.address;
    const daemons = await Promise.all(nodes.map((node) => startKeepalived(node, node === victim ? 200 : 100)));
    await until("keepalived's address is on that node", async () =>
      (await victim.check(['ip', '-4', 'address'])).includes(VRRP_ADDRESS),
    );
    const kinds = (['name', 'address', 'keepalived'] as const).filter(
      (kind) => kind === 'keepalived' || owners[kind] === victim,
    );
    const load = await startClient(
      100,
      2_000,
      kinds.map((kind) => URLS[kind]),
    );
    const cutAt = Date.now();
    await victim.powerCut();
    const offAt = Date.now();
    for (const kind of kinds) {
      const isServed = ({ url, sentAt, failure }: Attempt): boolean =>
        url === URLS[kind] && sentAt > offAt && failure === null;
      const { endedAt } = await until(`${URLS[kind]} is served again`, () =>
        Promise.resolve(attemptsOf(load).find(isServed)),
      );
      takeoverMs[kind].push(endedAt - cutAt);
    }
    load.child.kill('SIGKILL');
    for (const daemon of daemons) daemon.child.kill('SIGTERM');
    await Promise.all([victim.powerOn(), ...daemons.map(({ ended }) => ended)]);
    say(takeoverMs);
  }
}

/** Starts keepalived with its default timing, on the node's network and with its own /run. */
async function startKeepalived(node: Host, priority: number): Promise<RunningCommand> {
  await node.check([
    'sh',
    '-c',
    'systemctl is-active vrrp-web || systemd-run --unit=vrrp-web busybox httpd -f -p 82 -h /etc',
  ]);
  const config = `vrrp_instance web {\ninterface eth0\nvirtual_router_id 51\npriority ${String(priority)}\nvirtual_ipaddress {\n${VRRP_ADDRESS}\n}\n}\n`;
  const script =
    'mount -t tmpfs run /run && cat >/run/vrrp.conf && exec keepalived --dont-fork --vrrp --use-file /run/vrrp.conf';
  return node.startOnNetwork(['unshare', '--mount', 'sh', '-c', script], { stdin: config });
}

/** Starts the client that requests the URLs at an interval, once every URL has been served. */
async function startClient(intervalMs: number, timeoutMs: number, urls: readonly string[]): Promise<RunningCommand> {
  for (const url of urls) await until(`${url} is served`, () => client.check(['curl', '-fsS', '-m', '2', url]));
  const argv = ['node', '/root/client.ts', String(intervalMs), String(timeoutMs), ...urls];
  const load = await client.start(argv, { keepInputOpen: true, env: { UV_THREADPOOL_SIZE: '64' } });
  await until('the client has started', () => Promise.resolve(attemptsOf(load).length > 0));
  return load;
}

function attemptsOf(load: RunningCommand): Attempt[] {
  const lines = load.stdout().split('\n').slice(0, -1);
  return lines.map((line) => JSON.parse(line) as Attempt);
}

function answering(): Promise<Host> {
  return until('the client and the mesh agree on the node of web.local', async () => {
    const [address, list] = await Promise.all([
      client.check(['getent', 'ahostsv4', 'web.local']),
      nodes[0].check(['robonet', 'name', 'list']),
    ]);
    return nodes.find(
      (node) => address.startsWith(`${node.address} `) && new RegExp(`^web +web +${node.name} `, 'm').test(list),
    );
  });
}

function say(progress: unknown): void {
  process.stderr.write(`ingress: ${JSON.stringify(progress).slice(0, 400)}\n`);
}
