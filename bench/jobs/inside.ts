/** `inside.ts ROUNDS APPS`, in the lab: one node and one host with Docker, each with its shipped settings. */
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Browser } from 'playwright-core';
import { stringify } from 'yaml';
import { INPUT_HEADER } from '#agent/api/protocol.ts';
import { timeCommand } from '#bench/everyday/timing.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { launchBrowser, openPage, PHONE } from '#test/kit/browser.ts';
import { dockerTree } from '#test/lan/lab/base-tree.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { LAB_DIRECTORY } from '#test/lan/lab/outer-namespace.ts';
import { relay } from '#test/lan/lab/port-forward.ts';
import { tinyImage } from '#test/lan/stage/container-image.ts';
import { found } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';
import { serveUi } from '#test/lan/stage/ui.ts';
import { BACKUP, type Interface, type Job, JOBS, type Sample } from './jobs.ts';

const IMAGE = 'localhost/tiny:1';
const FOLDER = '/root/notes';
const SMALL = { apps: Number(process.argv[3]), files: 200, logLines: 500 };
const SETTLE_MS = 20 * SECOND;
/** A browser script that returns the time from the start of the navigation until the page has content. */
const CONTENT_SHOWN = `new Promise(function look(resolve) {
  if (document.querySelector('.blocks:not(.stale)')) resolve(performance.now());
  else requestAnimationFrame(() => look(resolve));
})`;

const rounds = Number(process.argv[2]);
const samples: Sample[] = [];

const sh = (host: Host, script: string, stdin: Buffer | string = ''): Promise<string> =>
  host.check(['bash', '-ec', `mkdir -p ${FOLDER}; cd ${FOLDER}; ${script}`], { stdin, timeoutMs: 20 * MINUTE });

const composeFile = (port: number): string =>
  stringify({
    services: {
      web: {
        image: IMAGE,
        restart: 'unless-stopped',
        ports: [`${port}:8080`],
        volumes: ['data:/data'],
        environment: { ROUND: '${ROUND:-0}' },
      },
    },
    volumes: { data: {} },
  });

/** Deploys apps beside `notes` until the node has `count`. */
async function deployOthers(node: Host, count: number): Promise<void> {
  const apps: Record<string, { readonly file: readonly string[] }> = {};
  for (let index = 1; index < count; index += 1) {
    const name = `app${index}`;
    await sh(node, `mkdir -p ../${name}; cat >../${name}/compose.yaml`, composeFile(8_100 + index));
    apps[name] = { file: [name] };
  }
  await sh(node, 'cd ..; cat >mesh.yaml; robonet apply mesh.yaml --yes', stringify({ apps }));
}

/** Gives `notes` its files of 1 kB and its lines of log. `exec` is the command that enters its container. */
function fill(host: Host, exec: string, scale: number): Promise<string> {
  const script = `mkdir -p /data/files
    for n in $(busybox seq ${scale * SMALL.files}); do printf %01000d $n >/data/files/$n.log; done
    busybox seq ${scale * SMALL.logLines} >/proc/1/fd/1`;
  return sh(host, `${exec} sh -ec '${script}'`);
}

async function timeOn(host: Host, { prepare = 'true' }: Job, command: string): Promise<number> {
  await sh(host, prepare);
  const { startedAt, endedAt } = await timeCommand(host, FOLDER, `{ ${command}; }`);
  return endedAt - startedAt;
}

function curlCommand([method, input, uploadBytes]: NonNullable<Job['api']>): string {
  const options = `-sS --fail -o /dev/null -H 'robonet-stream-errors: abort' --unix-socket /run/robonet/agent.sock`;
  const json = JSON.stringify(input);
  const request =
    uploadBytes === undefined
      ? `-d '${json}'`
      : `-H '${INPUT_HEADER}: ${Buffer.from(json).toString('base64url')}' -d ${'x'.repeat(uploadBytes)}`;
  return `curl ${options} http://agent/v1/${method} ${request}`;
}

/** Opens a route in a new browser context, which has no cached file. */
async function timePage(browser: Browser, address: URL, route: string): Promise<number> {
  const { page } = await openPage(browser, address.href, PHONE);
  const firstLoadMs = await page.evaluate<number>(CONTENT_SHOWN);
  if (route !== '') {
    await page.goto('about:blank');
    await page.goto(`${address.origin}/#/${route}`);
  }
  const ms = route === '' ? firstLoadMs : await page.evaluate<number>(CONTENT_SHOWN);
  await page.close();
  return ms;
}

async function measureJobs(node: Host, docker: Host, open: (route: string) => Promise<number>): Promise<void> {
  for (const scale of [1, 10]) {
    await deployOthers(node, scale * SMALL.apps);
    await fill(node, 'robonet app exec web --', scale);
    await fill(docker, 'docker compose exec -T web', scale);
    await sh(node, `robonet backup run ${BACKUP} --system-disk`);
    await sleep(SETTLE_MS);
    for (const job of JOBS) {
      const record = (through: Interface, ms: number): void => {
        samples.push({ what: job.what, through, isLarge: scale > 1, ms });
        process.stderr.write(`${scale * SMALL.apps} apps: ${job.what}: ${through}: ${ms.toFixed(0)} ms\n`);
      };
      for (let round = 1; round <= rounds; round += 1) {
        record('terminal', await timeOn(node, job, job.terminal));
        if (job.api !== undefined) record('API', await timeOn(node, job, curlCommand(job.api)));
        if (job.page !== undefined) record('page', await open(job.page));
        if (job.docker !== undefined) record('Docker Compose', await timeOn(docker, job, job.docker));
      }
    }
  }
}

const image = await tinyImage({ name: IMAGE, text: 'hello' });
const lab = await Lab.up();
const browser = await launchBrowser();
try {
  const node = await lab.addHost({ name: 'node', kind: 'full', programs: { robonet: robonetProgram() } });
  const docker = await lab.addHost({ name: 'docker', kind: 'full', base: await dockerTree() });
  await found(node);
  await sh(node, 'robonet image push -', image);
  await sh(node, 'cat >compose.yaml; robonet app up --yes', composeFile(8_100));
  // Docker would otherwise forward unknown names to public servers.
  await sh(docker, `echo nameserver ${docker.address} >/etc/resolv.conf; systemctl start docker; docker load`, image);
  await sh(docker, 'cat >compose.yaml; docker compose up --detach', composeFile(8_100));
  const socket = join(LAB_DIRECTORY, 'ui.sock');
  const { url } = await serveUi(node, 'root', socket);
  const server = (await relay({ host: '127.0.0.1', port: 0 }, { path: socket })).unref();
  url.host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  await measureJobs(node, docker, (route) => timePage(browser, url, route));
} catch (error) {
  console.error(error, await lab.evidence());
  process.exitCode = 1;
} finally {
  await browser.close();
  await lab.down();
}
// The relay to the page's port would keep this process alive.
process.stdout.write(`${JSON.stringify(samples)}\n`, () => process.exit());
