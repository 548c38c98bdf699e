/** Temporal's dev server on a database file, with one worker of its TypeScript SDK. Settings are the defaults. */
import { type ChildProcess, fork, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runChecked } from '#test/lan/lab/command.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';

const WORKFLOW = `const { proxyActivities } = require('@temporalio/workflow');
const { empty } = proxyActivities({ startToCloseTimeout: '1h' });
exports.chain = async (steps) => {
  for (let step = 0; step < steps; step += 1) await empty();
};`;

const WORKER = `const { Client, Connection } = require('@temporalio/client');
const { DefaultLogger, NativeConnection, Runtime, Worker } = require('@temporalio/worker');
(async () => {
  Runtime.install({ logger: new DefaultLogger('WARN') });
  const connection = await NativeConnection.connect({ address: '127.0.0.1:7233' });
  const worker = await Worker.create({ connection, taskQueue: 'bench', workflowsPath: require.resolve('./workflow.cjs'), activities: { empty: async () => null } });
  const client = new Client({ connection: await Connection.connect({ address: '127.0.0.1:7233' }) });
  const execute = (steps) => client.workflow.execute('chain', { taskQueue: 'bench', workflowId: crypto.randomUUID(), args: [steps] });
  process.on('message', ({ runs, steps }) => Promise.all(Array.from({ length: runs }, () => execute(steps))).then(() => process.send('done')));
  process.send('ready');
  await worker.run();
})();`;

export class Temporal {
  readonly #children: ChildProcess[] = [];

  async start(program: string, sdk: string, folder: string): Promise<void> {
    const env = { ...process.env, TEMPORAL_VERSION_CHECK_DISABLED: '1', AWS_EC2_METADATA_DISABLED: 'true' };
    this.#children.push(
      spawn(program, ['server', 'start-dev', '--headless', '--ip', '127.0.0.1', '--db-filename', join(folder, 'temporal.db')], { env, stdio: 'ignore' }),
    );
    const describe = [program, 'operator', 'namespace', 'describe', '--address', '127.0.0.1:7233', '--namespace', 'default'];
    await waitFor('Temporal answers', { withinMs: 90_000, everyMs: 1_000 }, () => runChecked(describe).then(() => true));
    writeFileSync(join(sdk, 'workflow.cjs'), WORKFLOW);
    writeFileSync(join(sdk, 'worker.cjs'), WORKER);
    this.#children.push(fork(join(sdk, 'worker.cjs'), { env, stdio: ['ignore', 'ignore', 'inherit', 'ipc'] }));
    await this.#reply();
  }

  /** Resolves when all runs have completed. */
  async execute(runs: number, steps: number): Promise<void> {
    this.#children[1]?.send({ runs, steps });
    await this.#reply();
  }

  stop(): void {
    for (const child of this.#children) child.kill('SIGKILL');
  }

  async #reply(): Promise<void> {
    const [, worker] = this.#children;
    if (worker !== undefined) await once(worker, 'message', { signal: AbortSignal.timeout(600_000) });
  }
}
