/** A webhook receiver and a Prometheus server on a host's network, and waiting with evidence. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Host } from '../lab/host/host.ts';
import { waitFor } from '../lab/wait-for.ts';

const RECEIVER = `require('node:http').createServer(async (request, response) => {
  console.log(JSON.stringify({ url: request.url, body: await require('node:stream/consumers').text(request) }));
  response.end();
}).listen(8080)`;
const LIFETIME = { timeoutMs: 900_000 };

/** Retries until `check` stops throwing, and returns how long that took. */
export async function until(what: string, check: () => unknown, withinMs = 120_000): Promise<number> {
  const look = async (): Promise<boolean> => (await check(), true);
  return Math.round((await waitFor(what, { withinMs, everyMs: 200 }, look)).elapsedMs);
}

export function startReceiver(host: Host, lifetime = LIFETIME) {
  const server = host.startOnNetwork([process.execPath, '-e', RECEIVER], lifetime);
  const bodies = (path: string): string[] =>
    (server.stdout().match(/.+(?=\n)/g) ?? [])
      .map((line) => JSON.parse(line))
      .flatMap(({ url, body }) => (url.startsWith(path) ? [body] : []));
  return { url: `http://${host.address}:8080`, bodies, stop: () => void server.child.kill() };
}

export function startPrometheus(host: Host, scrapeConfigs: string, certificate: string) {
  const folder = mkdtempSync(join(tmpdir(), 'prometheus-'));
  const often = scrapeConfigs.replace(/^( +)- url: .*$/m, '$&\n$1  refresh_interval: 2s');
  writeFileSync(join(folder, 'prometheus.yml'), `global: {scrape_interval: 3s}\n${often}`);
  writeFileSync(join(folder, 'robonet.pem'), certificate);
  const flags = [
    `--config.file=${folder}/prometheus.yml`,
    `--storage.tsdb.path=${folder}/data`,
    '--web.listen-address=127.0.0.1:9090',
  ];
  const server = host.startOnNetwork(['prometheus', ...flags], LIFETIME);
  return {
    query: async (expression: string): Promise<{ metric: Record<string, string>; value: [number, string] }[]> => {
      const { stdout, stderr } = await host.startOnNetwork([
        'promtool',
        'query',
        'instant',
        '-o',
        'json',
        'http://127.0.0.1:9090',
        expression,
      ]).ended;
      if (stdout === '') throw new Error(stderr + server.stderr().slice(-500));
      return JSON.parse(stdout);
    },
    stop: async () => {
      server.child.kill('SIGKILL');
      await server.ended;
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
