/** Runs inside the lab: `inside.ts CALLS`. Calls go through each node's local API, and end when the result has been read. */
import { type AgentClient, createClient } from '#agent/api/client.ts';
import { isOver } from '#agent/features/work/tasks/public/task.ts';
import { median } from '#bench/statistics.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { pluginHosts, preparePluginMesh, putPlugin, shell } from '#test/lan/stage/plugins.ts';
import type { Figures } from './run.ts';

const calls = Number(process.argv[2]);
const STARTS = 3;
const lab = await Lab.up();
try {
  await lab.addHosts(pluginHosts());
  await preparePluginMesh({ lab });
  const [laptop, ...nodes] = lab.hosts.toSorted(
    (a, b) => Number(b.name === 'laptop') - Number(a.name === 'laptop'),
  ) as [Host, ...Host[]];
  const figures: Figures[] = [];
  for (const node of nodes.filter(({ name }) => name !== 'pi')) figures.push(await measure(laptop, node));
  process.stdout.write(`${JSON.stringify(figures)}\n`);
} finally {
  await lab.down();
}

async function measure(laptop: Host, node: Host): Promise<Figures> {
  const client = createClient(node.path('/run/robonet/agent.sock'));
  const tiers: Figures['tiers'][number][] = [];
  const taskMs: number[] = [];
  const callMs: number[] = [];
  const queryMs: number[] = [];
  for (const tier of [1, 2, 3]) {
    const name = `${node.name}${String(tier)}`;
    const startMs: number[] = [];
    for (let round = 0; round < STARTS; round += 1) {
      await putPlugin(laptop, name, '', { tier, queries: { [name]: { columns: { round: 'count' } } } });
      await laptop.writeFile(
        `/srv/${name}/main.ts`,
        `const handlers = { ${name}: () => ({ round: ${String(round)} }) };\nexport default { skills: handlers, queries: handlers };`,
      );
      await shell(laptop, `robonet plugin install ./${name} --on ${node.name} --sign --yes`);
      startMs.push(Number(/(\d+) ms$/.exec(await shell(laptop, `robonet plugin logs ${name} -n 1`))?.[1]));
    }
    await waitFor('one host process', { withinMs: 30_000 }, () =>
      shell(node, '[ $(pgrep -fc "^/robonet/robonet") = 1 ]').then(() => true),
    );
    const memoryMb = await privateMegabytes(node, '^/robonet/robonet');
    for (let call = 0; tier === 2 && call < calls; call += 1) {
      taskMs.push(await timeTask(client, node, ['true'], false));
      callMs.push(await timeTask(client, node, [name], true));
      queryMs.push(await timeQuery(client, node, name));
    }
    tiers.push({ tier, startMs: median(startMs), memoryMb });
    await shell(laptop, `robonet plugin remove ${name}`);
  }
  tiers.push(await measureScript(laptop, node));
  return {
    sandbox: node.name === 'nas' ? 'systemd' : 'bubblewrap',
    taskMs: median(taskMs),
    callMs: median(callMs),
    queryMs: median(queryMs),
    tiers,
  };
}

async function measureScript(laptop: Host, node: Host): Promise<Figures['tiers'][number]> {
  const script = (text: string): Promise<string> =>
    shell(laptop, `echo '${text}' | robonet plugin script --on ${node.name} --json`);
  await shell(laptop, `robonet config set plugins.scripts true --node ${node.name}`);
  const { value: status } = await waitFor('scripts are allowed', { withinMs: 30_000 }, () =>
    script('grep RssAnon /proc/$$/status'),
  );
  const startMs: number[] = [];
  while (startMs.length < STARTS) startMs.push(Number(/"tookMs":(\d+)/.exec(await script('true'))?.[1]));
  return { tier: 4, startMs: median(startMs), memoryMb: Number(/(\d+) kB/.exec(status)?.[1]) / 1_024 };
}

/**
 * Returns the anonymous memory of the process that matches `pattern`. The executable's pages are shared with the agent,
 * so they are not counted.
 */
async function privateMegabytes(node: Host, pattern: string): Promise<number> {
  return Number(/\d+/.exec(await shell(node, `grep RssAnon /proc/$(pgrep -f '${pattern}')/status`))?.[0]) / 1_024;
}

async function timeTask(
  client: AgentClient,
  { name }: Host,
  command: readonly string[],
  isSkill: boolean,
): Promise<number> {
  const startedAt = performance.now();
  const order = {
    command,
    isSkill,
    environment: {},
    timeoutMs: 60_000,
    memoryBytes: null,
    input: false,
    needs: '',
    prefers: '',
    on: name,
  };
  let { task } = await client.call('run', {
    ...order,
    owner: 'bench',
    priority: 'normal',
    repeatable: false,
    dryRun: false,
  });
  while (task !== null && !isOver(task))
    ({ task } = await client.call('task-read', { task: task.id, offset: task.outputBytes, waitMs: 10_000 }));
  if (task?.exitCode !== 0) throw new Error(`a task ended as ${JSON.stringify(task)}`);
  return performance.now() - startedAt;
}

async function timeQuery(client: AgentClient, { name }: Host, question: string): Promise<number> {
  const startedAt = performance.now();
  const [outcome] = await client.call('ask', { question, needs: '', on: [name], deadlineMs: 10_000 });
  if (outcome?.kind !== 'answered') throw new Error(`a query ended as ${JSON.stringify(outcome)}`);
  return performance.now() - startedAt;
}
