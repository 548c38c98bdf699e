/** Three voters, each the built executable with the environment of its service, on loopback. Use it in a network namespace. */
import { type ChildProcess, spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type AgentClient, createClient } from '#agent/api/client.ts';
import { signalGroup } from '#agent/platform/sandbox/become.ts';
import { MALLOC_ENVIRONMENT } from '#provisioner/plan/unit.ts';
import { runChecked } from '#test/lan/lab/command.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';

export const NODES = ['one', 'two', 'three'];
const FIRST_PORT = 7_500;
const WAIT = { withinMs: 90_000, everyMs: 250 };
const COMMAND_MS_MAX = 600_000;

export class LoopbackMesh {
  readonly #folder: string;
  readonly #program: string;
  readonly #firstPort: number;
  readonly #agents: ChildProcess[] = [];
  readonly #commands: ChildProcess[] = [];

  constructor(folder: string, program = robonetProgram(), firstPort = FIRST_PORT) {
    this.#program = program;
    this.#firstPort = firstPort;
    this.#folder = folder;
  }

  get pids(): readonly number[] {
    return this.#agents.flatMap(({ pid }) => pid ?? []);
  }

  async start(): Promise<void> {
    writeFileSync(join(this.#folder, 'config.yaml'), 'discovery: false\nhardware_binding: none\n');
    await addAddress();
    await Promise.all(NODES.map((_, node) => this.startAgent(node)));
    await this.robonet(0, ['init', 'bench']);
    for (const node of [1, 2]) {
      const { token } = JSON.parse(await this.robonet(0, ['invite', '--json'])) as { readonly token: string };
      await this.robonet(
        node,
        ['join', '--token-file', '-', '--wait', '30', '--peer', `127.0.0.1:${String(this.#firstPort)}`],
        token,
      );
      await waitFor('the member is verified', WAIT, () =>
        this.robonet(0, ['node', 'verify', NODES[node] ?? '']).then(() => true),
      );
    }
    await waitFor(
      'there are three voters',
      WAIT,
      async () => (await this.client(0).call('status', {})).mesh?.voters === NODES.length,
    );
  }

  client(node: number): AgentClient {
    return createClient(join(this.#folder, NODES[node] ?? '', 'agent.sock'));
  }

  stateDirectory(node: number): string {
    return join(this.#folder, NODES[node] ?? '', 'state');
  }

  async startAgent(node: number): Promise<void> {
    const name = NODES[node] ?? '';
    const folders = [
      '--config',
      join(this.#folder, 'config.yaml'),
      '--state-dir',
      this.stateDirectory(node),
      '--run-dir',
      join(this.#folder, name),
    ];
    const words = ['agent', ...folders, '--name', name, '--port', String(this.#firstPort + node)];
    this.#agents[node] = spawn(this.#program, words, {
      stdio: 'ignore',
      env: { ...process.env, ...MALLOC_ENVIRONMENT },
    });
    await waitFor(`${name} answers`, WAIT, () => this.client(node).call('status', {}));
  }

  killAgent(node: number, signal: NodeJS.Signals = 'SIGKILL'): void {
    this.#agents[node]?.kill(signal);
  }

  /** Starts a command that keeps running. Returns a function that kills it. */
  startCommand(node: number, words: readonly string[]): () => void {
    const child = spawn(this.#program, ['--socket', this.client(node).path, ...words], {
      detached: true,
      stdio: 'ignore',
    });
    this.#commands.push(child);
    return () => killGroup(child);
  }

  async robonet(node: number, words: readonly string[], stdin = ''): Promise<string> {
    return (
      await runChecked([this.#program, '--socket', this.client(node).path, ...words], {
        stdin,
        timeoutMs: COMMAND_MS_MAX,
      })
    ).stdout;
  }

  async stop(): Promise<void> {
    for (const command of this.#commands) killGroup(command);
    for (const agent of this.#agents) agent.kill('SIGKILL');
    await waitFor('all have exited', WAIT, () =>
      [...this.#agents, ...this.#commands].every(({ exitCode, signalCode }) => (exitCode ?? signalCode) !== null),
    );
  }
}

/**
 * Gives the network namespace a non-loopback address. Agents do not announce loopback addresses, so they would
 * otherwise link only to the first node.
 */
export async function addAddress(): Promise<void> {
  await runChecked([
    'sh',
    '-ec',
    'ip link show eth0 || ip link add eth0 type veth peer name eth1; ip link set eth1 up; ip address replace 10.79.0.1/24 dev eth0; ip link set eth0 up',
  ]);
}

function killGroup(child: ChildProcess): void {
  if (child.pid !== undefined && child.exitCode === null && child.signalCode === null)
    signalGroup(child.pid, 'SIGKILL');
}
