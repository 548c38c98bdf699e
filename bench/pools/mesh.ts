/** Three voters, each the built executable, on loopback. */
import { type ChildProcess, spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { type AgentClient, createClient } from '#agent/api/client.ts';
import type { JobRequest, JobView } from '#agent/features/pools/contract.ts';
import { jsonLines } from '#agent/features/pools/lines.ts';
import { signalGroup } from '#agent/platform/sandbox/become.ts';
import { runChecked } from '#test/lan/lab/command.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';

export const NODES = ['one', 'two', 'three'];
const FIRST_PORT = 7_500;
const BULK = 1_000;
const WAIT = { withinMs: 90_000, everyMs: 250 };

export class Mesh {
  readonly #folder: string;
  readonly #agents: ChildProcess[] = [];
  readonly #children: ChildProcess[] = [];

  constructor(folder: string) {
    this.#folder = folder;
  }

  async start(): Promise<void> {
    writeFileSync(join(this.#folder, 'config.yaml'), 'discovery: false\nhardware_binding: none\n');
    await Promise.all(NODES.map((_, node) => this.startAgent(node)));
    await this.#robonet(0, ['init', 'bench']);
    for (const node of [1, 2]) {
      const { token } = JSON.parse(await this.#robonet(0, ['invite', '--json'])) as { readonly token: string };
      await this.#robonet(node, ['join', '--token-file', '-', '--wait', '30', '--peer', `127.0.0.1:${String(FIRST_PORT)}`], token);
      await waitFor('the member is verified', WAIT, () => this.#robonet(0, ['node', 'verify', NODES[node] ?? '']).then(() => true));
    }
    await waitFor('there are three voters', WAIT, async () => (await this.client(0).call('status', {})).mesh?.voters === NODES.length);
  }

  client(node: number): AgentClient {
    return createClient(join(this.#folder, NODES[node] ?? '', 'agent.sock'));
  }

  async startAgent(node: number): Promise<void> {
    const name = NODES[node] ?? '';
    const folders = ['--config', join(this.#folder, 'config.yaml'), '--state-dir', join(this.#folder, name, 'state'), '--run-dir', join(this.#folder, name)];
    this.#agents[node] = this.#spawn(['agent', ...folders, '--name', name, '--port', String(FIRST_PORT + node)]);
    await waitFor(`${name} answers`, WAIT, () => this.client(node).call('status', {}));
  }

  killAgent(node: number): void {
    kill(this.#agents[node]);
  }

  /** Returns a function that kills it. */
  startWorker(node: number, pool: string, concurrency: number, delayMs: number): () => void {
    const command = [process.execPath, join(import.meta.dirname, 'worker.ts'), String(delayMs)];
    const child = this.#spawn(['--socket', this.client(node).path, 'worker', 'start', pool, '--json-lines', '-j', String(concurrency), '--', ...command]);
    return () => kill(child);
  }

  /** Submits jobs as fast as the pool takes them, and yields their results. */
  run(node: number, pool: string, prefix: string, count: number): AsyncIterable<readonly JobView[]> {
    return this.client(node).stream('pools.run', { pool }, { body: Readable.from(emptyJobs(prefix, count)).map(jsonLines) });
  }

  async stop(): Promise<void> {
    this.#children.forEach(kill);
    await waitFor('all have exited', WAIT, () => this.#children.every(({ exitCode, signalCode }) => (exitCode ?? signalCode) !== null));
  }

  #spawn(words: readonly string[]): ChildProcess {
    const child = spawn(robonetProgram(), words, { detached: true, stdio: 'ignore' });
    this.#children.push(child);
    return child;
  }

  async #robonet(node: number, words: readonly string[], stdin = ''): Promise<string> {
    return (await runChecked([robonetProgram(), '--socket', this.client(node).path, ...words], { stdin })).stdout;
  }
}

export function* emptyJobs(prefix: string, count: number): Generator<JobRequest[]> {
  for (let at = 0; at < count; at += BULK)
    yield Array.from({ length: Math.min(BULK, count - at) }, (_, index) => ({ id: `${prefix}-${String(at + index)}`, input: {} }));
}

function kill(child: ChildProcess | undefined): void {
  if (child?.pid !== undefined && child.exitCode === null && child.signalCode === null) signalGroup(child.pid, 'SIGKILL');
}
