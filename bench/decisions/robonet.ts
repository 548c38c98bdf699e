/** Three voters, each in a process of its own, with the engine set as in the agent. */
import { type ChildProcess, fork } from 'node:child_process';
import { join } from 'node:path';
import { LONG_RUN_FLAGS } from '#agent/runtime/engine-settings.ts';
import { ENGINE_FLAGS } from '#scripts/executable/engine-flags.ts';
import type { Deciders } from './deciders.ts';
import type { Order } from './voter.ts';

const NAMES = ['one', 'two', 'three'] as const;
const VOTES_MS_MAX = 60_000;

interface Voter {
  readonly child: ChildProcess;
  readonly port: number;
}

/** @param folder for their state, on the disk that is measured */
export async function startRobonet(folder: string): Promise<Deciders> {
  const voters = await Promise.all(NAMES.map(async (name) => start(name, join(folder, name))));
  const [one, ...others] = voters;
  if (one === undefined) throw new Error('there is nobody');
  const token = String(await told(one, { do: 'found' }));
  for (const voter of others) await told(voter, { do: 'join', token, port: one.port });
  const since = Date.now();
  for (const name of NAMES.slice(1)) await told(one, { do: 'vote', name });
  while ((await told(one, { do: 'voters' })) !== NAMES.length) {
    if (Date.now() - since > VOTES_MS_MAX) throw new Error('the others got no vote');
    await new Promise((resolve) => setTimeout(resolve, 200));
  }
  return {
    pids: voters.flatMap(({ child }) => child.pid ?? []),
    load: async (inFlight, ms) => Number(await told(one, { do: 'load', inFlight, ms })),
    async loseLeader(signal) {
      const name = await told(one, { do: 'leader' });
      const lost = voters.find((_, at) => NAMES[at] === name);
      if (lost === undefined) throw new Error('nobody leads');
      const at = Date.now();
      lost.child.kill(signal);
      const decidedAt = Number(await told(voters.find((voter) => voter !== lost) ?? one, { do: 'decide-soon' }));
      lost.child.kill('SIGCONT');
      return decidedAt - at;
    },
    stop: async () => {
      for (const { child } of voters) child.kill('SIGKILL');
      await Promise.all(voters.map(async ({ child }) => child.exitCode ?? child.signalCode ?? new Promise((resolve) => child.once('exit', resolve))));
    },
  };
}

async function start(name: string, stateDirectory: string): Promise<Voter> {
  const execArgv = [...process.execArgv, ...ENGINE_FLAGS, ...LONG_RUN_FLAGS];
  const child = fork(join(import.meta.dirname, 'voter.ts'), [name, stateDirectory], { execArgv, stdio: ['ignore', 'ignore', 'inherit', 'ipc'] });
  return { child, port: Number(await answerOf(child)) };
}

async function told({ child }: Voter, order: Order): Promise<unknown> {
  const answer = answerOf(child);
  child.send(order);
  return answer;
}

async function answerOf(child: ChildProcess): Promise<unknown> {
  return new Promise((resolve, reject) => {
    child.once('message', (message: { readonly answer?: unknown; readonly error?: string }) => {
      if (message.error === undefined) resolve(message.answer);
      else reject(new Error(message.error));
    });
  });
}
