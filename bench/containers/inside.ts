/** Inside the lab: `inside.ts DOCKER_TREE ROUNDS SETTLE_SECONDS`. Each system has a server and two workers, default settings, and the image on every node. */
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { median } from '#bench/statistics.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { tinyImage } from '#test/lan/stage/container-image.ts';
import { adopt, found } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';
import type { Figures, Memory } from './run.ts';

const IMAGE = 'localhost/tiny:1';
const TEN_PORTS = Array.from({ length: 10 }, (_, index) => String(8_100 + index));
const [dockerTree = '', rounds, settleSeconds] = process.argv.slice(2);

type Cluster = readonly [server: Host, one: Host, two: Host];

/**
 * An orchestrator under test, roboNet or Swarm, with the shell scripts that operate it. The scripts run on its server.
 */
interface System {
  readonly hosts: Cluster;
  readonly version: string;
  /** Installs what the containers need. */
  readonly prepare: () => Promise<void>;
  readonly start: (port: string, on: readonly Host[]) => string;
  readonly stop: (port: string) => string;
  readonly isReady: string;
}

const lab = await Lab.up();
const sh = (host: Host, script: string, stdin: Uint8Array | string = ''): Promise<string> =>
  host.check(['sh', '-ec', script], { stdin, timeoutMs: 180_000 });
try {
  const image = await tinyImage({ name: IMAGE, text: 'hello' });
  const measuringRobonet = measure(await startRobonet(image));
  const measuringSwarm = measure(await startSwarm(image));
  const [robonet, swarm] = await Promise.all([measuringRobonet, measuringSwarm]);
  process.stdout.write(`${JSON.stringify({ robonet, swarm })}\n`);
} finally {
  await lab.down();
}

async function measure({
  hosts: [server, one, two],
  version,
  prepare,
  start,
  stop,
  isReady,
}: System): Promise<Figures> {
  const idle = await memoryOf(one);
  await prepare();
  for (const port of TEN_PORTS) await until(server, start(port, [one]));
  for (const port of TEN_PORTS) await until(server, fetchFrom(one, port));
  const withTen = await memoryOf(one);
  process.stderr.write(`${server.name}: ${JSON.stringify({ idle, withTen })}\n`);
  await sh(server, TEN_PORTS.map(stop).join('\n'));

  const failoverMs: number[] = [];
  await until(server, start('8080', [one, two]));
  while (failoverMs.length < Number(rounds)) {
    await until(server, isReady);
    const holder = await until(server, `{ ${fetchFrom(one, '8080')} && echo one; } || ${fetchFrom(two, '8080')}`);
    const [victim, survivor] = holder.includes('one') ? [one, two] : [two, one];
    // This pause lets the nodes settle, and varies the phase of the heartbeats.
    await sleep(3_000 + Math.random() * 5_000);
    const cutAt = performance.now();
    await victim.powerCut();
    await until(server, fetchFrom(survivor, '8080'));
    failoverMs.push(performance.now() - cutAt);
    process.stderr.write(`${server.name}: ${JSON.stringify(failoverMs)}\n`);
    if (failoverMs.length < Number(rounds)) await victim.powerOn();
  }
  return { version, idle, withTen, failoverMs };
}

async function startRobonet(image: Buffer): Promise<System> {
  const programs = { robonet: robonetProgram() };
  const hosts = (await lab.addHosts(
    ['mesh', 'one', 'two'].map((name) => ({ name, kind: 'full', programs })),
  )) as Cluster;
  const [server, ...workers] = hosts;
  await found(server);
  await adopt(server, workers);
  for (const { name } of workers) await until(server, `robonet node verify ${name}`);
  return {
    hosts,
    version: (await sh(server, 'podman --version')).trim(),
    prepare: async () => {
      await sh(server, 'robonet image push -', image);
    },
    start: (port, on) =>
      [
        'robonet service run',
        `web${port} --detach --image ${IMAGE} --port ${port}:8080`,
        ...on.map(({ name }) => `--on ${name}`),
      ].join(' '),
    stop: (port) => `robonet service stop web${port}`,
    isReady: `robonet service list web8080 --check; [ $(robonet nodes --json | grep -o '"liveness": *"up"' | wc -l) = 3 ]`,
  };
}

async function startSwarm(image: Buffer): Promise<System> {
  const hosts = (await lab.addHosts(
    ['swarm', 'first', 'second'].map((name) => ({ name, kind: 'full', base: dockerTree })),
  )) as Cluster;
  const [server, ...workers] = hosts;
  await sh(workers[0], 'systemctl is-system-running --wait || true; systemctl stop docker.socket docker containerd');
  const prepare = async (): Promise<void> => {
    for (const host of hosts) await sh(host, 'systemctl start docker; docker load --quiet', image);
    const token = (
      await sh(
        server,
        `docker swarm init --advertise-addr ${server.address} >/dev/null; docker swarm join-token --quiet worker`,
      )
    ).trim();
    for (const host of workers) await sh(host, `docker swarm join --token ${token} ${server.address}`);
  };
  const constraint = ([only, other]: readonly Host[]): string =>
    other === undefined ? `node.hostname==${only?.name ?? ''}` : 'node.role==worker';
  return {
    hosts,
    version: (await sh(server, 'docker --version')).replace(/[+,][^]*/, ''),
    prepare,
    // The routing mesh needs IPVS, which not every kernel has.
    start: (port, on) =>
      `docker service create --detach --no-resolve-image --name web${port} --publish mode=host,published=${port},target=8080 --constraint ${constraint(on)} ${IMAGE}`,
    stop: (port) => `docker service rm web${port}`,
    isReady: '[ $(docker node ls | grep -c Ready) = 3 ]; docker service ls | grep 1/1',
  };
}

/** Measures the memory of all the host's processes outside its containers, as the median of ten samples. */
async function memoryOf(host: Host): Promise<Memory> {
  const samples: string[] = [];
  await sleep((Number(settleSeconds) * 1_000) / 2);
  while (samples.length < 10) {
    await sleep((Number(settleSeconds) * 1_000) / 20);
    // A process may end meanwhile.
    const texts = (await host.processes()).map(({ pid }) =>
      readFile(`/proc/${String(pid)}/smaps_rollup`, 'utf8').catch(() => ''),
    );
    samples.push((await Promise.all(texts)).join(''));
  }
  const mebibytes = (field: RegExp): number =>
    median(samples.map((text) => [...text.matchAll(field)].reduce((sum, [, kib]) => sum + Number(kib), 0))) / 1_024;
  return { rssMiB: mebibytes(/^Rss: +(\d+)/gm), pssMiB: mebibytes(/^Pss: +(\d+)/gm) };
}

function fetchFrom({ address }: Host, port: string): string {
  return `curl -fsS -m 1 http://${address}:${port}/`;
}

async function until(host: Host, script: string): Promise<string> {
  return (
    await waitFor(
      script,
      { withinMs: 120_000, everyMs: 250, evidence: () => lab.evidence() },
      async () => `${await sh(host, script)} `,
    )
  ).value;
}
