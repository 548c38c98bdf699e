/**
 * The dispatch benchmark, run in the lab: `inside.ts HOSTS ROUNDS`. One laptop runs the same command on the same
 * machines with `robonet run`, ssh and Ansible in turns. Each has its default settings, and is started as a separate
 * program, as a person would.
 */
import { createClient } from '#agent/api/client.ts';
import { isOver } from '#agent/features/work/tasks/public/task.ts';
import type { RunRequest } from '#agent/features/work/tasks/tasks.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { adopt, found, waitForMembers } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';
import { ansibleOf } from '../ansible.ts';
import { median } from '../statistics.ts';
import type { DispatchRow } from './dispatch.ts';

const COMMANDS = 50;
const AT_ONE_TIME = 16;
/** The ssh options that reuse a connection, as speed-conscious users configure it. Ansible does so by itself. */
const KEPT = ['-o', 'ControlMaster=auto', '-o', 'ControlPath=/run/ssh-%C', '-o', 'ControlPersist=600'];

/** One way to run a batch of commands, and how many times it is measured. */
interface Way extends Omit<DispatchRow, 'ms'> {
  readonly times: number;
  readonly run: () => Promise<void>;
}

const [, , hostCount = '5', roundCount = '5'] = process.argv;
const lab = await Lab.up((text) => void process.stderr.write(`${text}\n`));

try {
  const programs = { robonet: robonetProgram() };
  const laptop = await lab.addHost({ name: 'laptop', maker: 'intel', ownsKey: true, programs });
  const boards = await lab.addHosts(
    Array.from({ length: Number(hostCount) }, (_, at) => ({ name: `board-${String(at + 1)}`, programs })),
  );
  const names = boards.map(({ name }) => name);
  for (const host of [laptop, ...boards])
    await host.writeFile(
      '/etc/robonet/config.yaml',
      `labels: { kind: ${host === laptop ? 'laptop' : 'board'} }\nhardware_binding: none\n`,
    );
  await found(laptop, { admission: 'token' });
  await adopt(laptop, boards);
  await waitForMembers(laptop, ['laptop', ...names], () => lab.evidence());
  const rows = await measure(laptop, boards, Number(roundCount));
  process.stdout.write(`${JSON.stringify(rows)}\n`);
} catch (error) {
  process.stderr.write(`${await lab.evidence()}\n`);
  throw error;
} finally {
  await lab.down();
}

async function measure(laptop: Host, boards: readonly Host[], rounds: number): Promise<readonly DispatchRow[]> {
  const [first] = boards;
  if (first === undefined) throw new Error('there are no boards');
  const ssh = ['ssh', '-o', 'StrictHostKeyChecking=accept-new', '-o', 'BatchMode=yes', '-q'];
  const addresses = boards.map(({ address }) => `admin@${address}`);
  const onLaptop = async (argv: readonly string[]): Promise<void> => {
    await laptop.check(argv, { timeoutMs: 600_000 });
  };
  const ansible = await ansibleOf(laptop, boards);
  const loop = (command: string): readonly string[] => [
    'sh',
    '-ec',
    `i=0; while [ $i -lt ${String(COMMANDS)} ]; do ${command}; i=$((i+1)); done`,
  ];
  const inTurn = (command: readonly string[]): string => {
    const turns = addresses.map((address, at) => `${String(at)}) ${command.join(' ')} ${address} true </dev/null;;`);
    return `case $((i % ${String(boards.length)})) in ${turns.join(' ')} esac`;
  };
  const ways: Way[] = [];
  const add = (what: string, how: string, commands: number, times: number, run: () => Promise<void>): void =>
    void ways.push({ what, how, commands, times, run });
  const all = boards.length;
  add('one host', 'robonet run --on', 1, 3 * rounds, () =>
    onLaptop(['robonet', 'run', '--on', first.name, '--', 'true']),
  );
  add('one host', 'ssh', 1, 3 * rounds, () => onLaptop([...ssh, `admin@${first.address}`, 'true']));
  add('one host', 'ssh over a kept connection', 1, 3 * rounds, () =>
    onLaptop([...ssh, ...KEPT, `admin@${first.address}`, 'true']),
  );
  add('one host', 'ansible', 1, rounds, () => ansible(first.name, 'command', 'true'));
  add('all hosts', 'robonet run --all', all, rounds, () =>
    onLaptop(['robonet', 'run', '--all', '--needs', 'kind=board', '--', 'true']),
  );
  add('all hosts', 'ssh in a loop', all, rounds, () =>
    onLaptop(['sh', '-ec', addresses.map((address) => `${ssh.join(' ')} ${address} true`).join('; ')]),
  );
  const atOnceBySsh = `${addresses.map((address) => `${[...ssh, ...KEPT].join(' ')} ${address} true &`).join(' ')} wait`;
  add('all hosts', 'ssh over kept connections, all at once', all, rounds, () => onLaptop(['sh', '-ec', atOnceBySsh]));
  add('all hosts', 'ansible', all, rounds, () => ansible('all', 'command', 'true'));
  add('any host', 'robonet run in a loop', COMMANDS, 1, () =>
    onLaptop(loop('robonet run --no-input --needs kind=board -- true')),
  );
  add('any host', `robonet, ${String(AT_ONE_TIME)} asked for at one time`, COMMANDS, rounds, () => atOnce(laptop));
  add('hosts in turn', 'ssh in a loop', COMMANDS, 1, () => onLaptop(loop(inTurn(ssh))));
  add('hosts in turn', 'ssh in a loop over kept connections', COMMANDS, 1, () =>
    onLaptop(loop(inTurn([...ssh, ...KEPT]))),
  );
  for (const { run } of ways.filter(({ commands }) => commands < COMMANDS)) await run(); // keys are learnt, files are in memory
  const took = new Map(ways.map((way) => [way, [] as number[]]));
  for (let round = 0; round < 3 * rounds; round += 1)
    for (const way of ways) {
      if (round >= way.times) continue;
      const beganAt = performance.now();
      await way.run();
      took.get(way)?.push(performance.now() - beganAt);
    }
  return ways.map((way) => ({ what: way.what, how: way.how, commands: way.commands, ms: median(took.get(way) ?? []) }));
}

/**
 * Runs the commands through the local API, as a program would, `AT_ONE_TIME` at once, and waits until all have ended.
 */
async function atOnce(laptop: Host): Promise<void> {
  const client = createClient(laptop.path('/run/robonet/agent.sock'));
  const order: RunRequest = {
    command: ['true'], environment: {}, timeoutMs: 60_000, memoryBytes: null, input: false, needs: 'kind=board', prefers: '', on: null, owner: 'bench',
    priority: 'normal', repeatable: false, dryRun: false,
  }; // oxfmt-ignore
  let left = COMMANDS;
  const one = async (): Promise<void> => {
    while (left > 0) {
      left -= 1;
      let { task } = await client.call('run', order);
      while (task !== null && !isOver(task))
        ({ task } = await client.call('task-read', { task: task.id, offset: task.outputBytes, waitMs: 10_000 }));
      if (task?.exitCode !== 0) throw new Error(`a task ended as ${JSON.stringify(task)}`);
    }
  };
  await Promise.all(Array.from({ length: AT_ONE_TIME }, one));
}
