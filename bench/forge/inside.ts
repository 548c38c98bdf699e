/**
 * `inside.ts ROUNDS`, in the lab, with two built agents. The client calls the endpoint of the first, and the model
 * servers (strikers) are registered on the second.
 */
import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { streamChat, type Server } from '#agent/features/work/forge/public/server-client.ts';
import { makeSwitch, plug } from '#bench/membership/lan.ts';
import { robonetCluster } from '#bench/membership/robonet.ts';
import { median } from '#bench/statistics.ts';
import { type RunningCommand, startCommand } from '#test/lan/lab/command.ts';
import { LAB_DIRECTORY } from '#test/lan/lab/outer-namespace.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import type { Figures } from './run.ts';

/** The switch's own address, where the servers and this client run. */
const HOST = '10.78.0.254';
const textOf = (words: number): string => Array.from({ length: words }, (_, at) => `w${String(at)}`).join(' ');

await makeSwitch();
const front = await plug(0);
const back = await plug(1);
const cluster = robonetCluster(`${LAB_DIRECTORY}/forge`);
await cluster.start(front);
await cluster.start(back);
await cluster.join(back);
await cluster.settle?.(front);
const client = cluster.clientOf(front);
const { key } = await client.call('forge.endpoint', { listen: { host: front.address, port: 7480 } });
const endpoint = { url: `http://${front.address}:7480/v1`, key: key ?? '' };
const servers: RunningCommand[] = [];
try {
  const figures: Figures = { ...(await overhead()), ...(await failover()), ...(await batch()) };
  process.stdout.write(`${JSON.stringify(figures)}\n`);
} finally {
  for (const { child } of servers) child.kill('SIGKILL');
  await cluster.stop();
}

async function addStriker(port: number, options: object): Promise<RunningCommand> {
  const server = startCommand(
    [process.execPath, resolve('test/kit/model-server.ts'), String(port), JSON.stringify({ ...options, host: HOST })],
    {
      timeoutMs: 600_000,
    },
  );
  servers.push(server);
  await waitFor('the server listens', { withinMs: 30_000 }, () => server.stdout() !== '');
  const config = { name: `s${String(port)}`, url: `http://${HOST}:${String(port)}/v1` };
  await client.call('forge.add', { node: back.name, config });
  await waitFor('it is listed', { withinMs: 30_000 }, async () =>
    (await client.call('forge.list', {})).strikers.some(({ name }) => name === config.name),
  );
  return server;
}

async function ask(
  server: Server,
  model: string,
  tokens?: number,
): Promise<{ text: string; firstMs: number; streamMs: number }> {
  const beganAt = performance.now();
  let text = '';
  let firstAt = 0;
  let lastAt = 0;
  for await (const part of streamChat(
    server,
    { model, messages: [{ role: 'user', content: 'Hello' }], max_tokens: tokens },
    AbortSignal.timeout(60_000),
  )) {
    if (part.kind !== 'text') continue;
    lastAt = performance.now();
    firstAt ||= lastAt;
    text += part.text;
  }
  return { text, firstMs: firstAt - beganAt, streamMs: lastAt - firstAt };
}

async function overhead(): Promise<Pick<Figures, 'addedMs' | 'rateShare'>> {
  await addStriker(8000, { model: 'paced', text: textOf(100), msPerToken: 10 });
  const both = async (
    tokens: number,
  ): Promise<readonly [Awaited<ReturnType<typeof ask>>, Awaited<ReturnType<typeof ask>>]> => [
    await ask({ url: `http://${HOST}:8000/v1` }, 'paced', tokens),
    await ask(endpoint, 'paced', tokens),
  ];
  const added: number[] = [];
  const shares: number[] = [];
  for (let round = 0; round < Number(process.argv[2]); round += 1) {
    shares.push(await both(100).then(([direct, routed]) => direct.streamMs / routed.streamMs));
    for (let count = 0; count < 10; count += 1)
      added.push(await both(2).then(([direct, routed]) => routed.firstMs - direct.firstMs));
  }
  return { addedMs: median(added), rateShare: median(shares) };
}

async function failover(): Promise<Pick<Figures, 'completed' | 'failovers'>> {
  const options = { model: 'triple', text: textOf(20), msPerToken: 10, slots: 4 };
  const victim = await addStriker(8001, options);
  await addStriker(8002, options);
  await addStriker(8003, options);
  let left = 200;
  let completed = 0;
  let failovers = 0;
  const work = async (): Promise<void> => {
    while (left-- > 0) {
      const answer = await client.call('forge.ask', { model: 'triple', prompt: 'Hello' }).catch(() => null);
      completed += Number(answer?.text === options.text);
      failovers += answer?.failovers ?? 0;
      if (completed === 60) void sleep(50).then(() => victim.child.kill('SIGKILL'));
    }
  };
  await Promise.all(Array.from({ length: 12 }, work));
  return { completed, failovers };
}

async function batch(): Promise<Pick<Figures, 'batchMs' | 'nginxMs'>> {
  const paces = [10, 20, 80];
  for (const [at, msPerToken] of paces.entries())
    await addStriker(8010 + at, { model: 'unequal', text: textOf(10), msPerToken });
  const upstream = paces.map((_, at) => `server ${HOST}:${String(8010 + at)};`).join(' ');
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
    .map((kind) => `${kind}_temp_path ${LAB_DIRECTORY}/nginx-${kind};`)
    .join(' ');
  const http = `access_log off; ${temporary} upstream models { ${upstream} } server { listen ${HOST}:8020; location / { proxy_pass http://models; proxy_buffering off; } }`;
  writeFileSync(
    `${LAB_DIRECTORY}/nginx.conf`,
    `daemon off; master_process off; pid ${LAB_DIRECTORY}/nginx.pid; events {} http { ${http} }`,
  );
  servers.push(startCommand(['nginx', '-e', 'stderr', '-c', `${LAB_DIRECTORY}/nginx.conf`], { timeoutMs: 600_000 }));
  const nginx = { url: `http://${HOST}:8020/v1` };
  await waitFor('nginx answers', { withinMs: 30_000 }, () => ask(nginx, 'unequal', 1));
  const prompts = Array.from({ length: 60 }, (_, at) => JSON.stringify(String(at)));
  let beganAt = performance.now();
  await Promise.all(prompts.map(() => ask(nginx, 'unequal')));
  const nginxMs = performance.now() - beganAt;
  beganAt = performance.now();
  for await (const { error } of client.stream(
    'forge.batch',
    { id: '0000beef', model: 'unequal' },
    { body: Readable.from([Buffer.from(prompts.join('\n'))]) },
  ))
    if (error !== null) throw new Error(error);
  return { batchMs: performance.now() - beganAt, nginxMs };
}
