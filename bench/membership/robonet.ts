/** Runs built roboNet agents for the membership benchmark, and observes them through their event streams. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { type AgentClient, createClient } from '#agent/api/client.ts';
import { MALLOC_ENVIRONMENT } from '#provisioner/plan/unit.ts';
import { type RunningCommand, startCommand } from '#test/lan/lab/command.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';
import type { Cluster } from './cluster.ts';
import type { Port } from './lan.ts';

const STATES: ReadonlyMap<string, 'up' | 'down'> = new Map([
  ['MEMBER_UP', 'up'],
  ['MEMBER_DOWN', 'down'],
]);
const START_MS_MAX = 30_000;
const RUN_MS_MAX = 3_600_000;

interface Agent {
  process: RunningCommand;
  readonly client: AgentClient;
  aid: string;
  readonly following: AbortController;
  /** The up and down events that this agent reported about other agents, newest first. */
  readonly seen: { readonly aid: string; readonly state: 'up' | 'down'; readonly at: number }[];
}

/** Returns a cluster of roboNet agents, which keep their state in `folder`. */
export function robonetCluster(folder: string): Cluster & { clientOf(port: Port): AgentClient } {
  const agents = new Map<string, Agent>();
  const agentOf = (port: Port): Agent => {
    const agent = agents.get(port.name);
    if (agent === undefined) throw new Error(`no agent runs at ${port.name}`);
    return agent;
  };
  const executable = robonetProgram();
  const environment = Object.entries(MALLOC_ENVIRONMENT).map(([name, value]) => `${name}=${value}`);
  let first: Port | null = null;

  const launch = async (port: Port): Promise<Agent> => {
    const place = join(folder, port.name);
    mkdirSync(place, { recursive: true });
    const words = ['agent', '--state-dir', place, '--run-dir', place, '--name', port.name, '--log-level', 'error'];
    const process = startCommand([...port.inside, 'env', ...environment, executable, ...words], {
      timeoutMs: RUN_MS_MAX,
    });
    const agent: Agent = {
      process,
      client: createClient(join(place, 'agent.sock')),
      aid: '',
      following: new AbortController(),
      seen: [],
    };
    agents.set(port.name, agent);
    const since = Date.now();
    for (;;) {
      try {
        agent.aid = (await agent.client.call('status', {})).self.aid;
        break;
      } catch (error) {
        if (Date.now() - since > START_MS_MAX) throw error;
        await new Promise((later) => setTimeout(later, 20));
      }
    }
    agent.client
      .follow(
        1,
        ({ code, aid, at }) => {
          const state = STATES.get(code);
          if (state !== undefined && aid !== null) agent.seen.unshift({ aid, state, at });
        },
        agent.following.signal,
      )
      .catch(() => undefined); // ends with the agent
    return agent;
  };

  return {
    async start(port) {
      const agent = await launch(port);
      if (first !== null) return;
      first = port;
      await agent.client.call('init', { name: 'bench', admission: 'token', trustProfile: 'home' });
    },
    async join(port) {
      if (first === null) throw new Error('nobody has founded a mesh');
      const { token } = await agentOf(first).client.call('invite', {
        role: 'member',
        uses: 1,
        expiresInMs: 600_000,
        label: null,
      });
      await agentOf(port).client.call('join', { mode: 'token', token, peers: [first.address] }, { timeoutMs: 60_000 });
    },
    async settle(port) {
      const since = Date.now();
      while (
        (await agentOf(port).client.call('status', {})).nodes.some(
          ({ liveness, capabilities }) => liveness !== 'up' || capabilities === null,
        )
      ) {
        if (Date.now() - since > START_MS_MAX) throw new Error(`${port.name} does not know all the others`);
        await new Promise((later) => setTimeout(later, 100));
      }
    },
    async kill(port) {
      const agent = agentOf(port);
      agent.following.abort();
      agent.process.child.kill('SIGKILL');
      await agent.process.ended;
    },
    async restart(port) {
      await launch(port);
    },
    sawAt(observer, subject, state, since) {
      const { aid } = agentOf(subject);
      const newest = agentOf(observer).seen.find((seen) => seen.aid === aid);
      return newest?.state === state && newest.at >= since ? newest.at : undefined;
    },
    clientOf: (port) => agentOf(port).client,
    watch: () => Promise.resolve(),
    async stop() {
      for (const agent of agents.values()) {
        agent.following.abort();
        agent.process.child.kill('SIGKILL');
        await agent.process.ended;
      }
    },
  };
}
