/**
 * Runs agents of HashiCorp's Serf for comparison. Their member lists are polled, because Serf's event stream lags by a
 * second.
 */
import { type RunningCommand, startCommand } from '#test/lan/lab/command.ts';
import type { Cluster } from './cluster.ts';
import type { Port } from './lan.ts';
import { SerfClient } from './serf-rpc.ts';

const RPC_PORT = 7_373;
const START_MS_MAX = 30_000;
const RUN_MS_MAX = 3_600_000;
const POLL_MS = 20;

interface Agent {
  process: RunningCommand;
  client: SerfClient;
  /** The state in which this agent lists each member, and when that state was first seen, by member name. */
  readonly seen: Map<string, { readonly state: 'up' | 'down'; readonly at: number }>;
}

/** Returns a cluster of Serf agents with this timing profile. `lan` is Serf's default. */
export function serfCluster(profile: 'lan' | 'local' = 'lan'): Cluster {
  const agents = new Map<string, Agent>();
  const ports = new Map<string, Port>();
  let first: Port | null = null;
  const polling = new Set<Promise<void>>();
  let isWatching = false;
  const agentOf = (port: Port): Agent => {
    const agent = agents.get(port.name);
    if (agent === undefined) throw new Error(`no agent runs at ${port.name}`);
    return agent;
  };

  const portOf = (name: string): Port => {
    const port = ports.get(name);
    if (port === undefined) throw new Error(`there is no port ${name}`);
    return port;
  };

  const launch = async (port: Port): Promise<void> => {
    const words = [
      'agent',
      `-node=${port.name}`,
      `-bind=${port.address}`,
      `-rpc-addr=${port.address}:${String(RPC_PORT)}`,
      `-profile=${profile}`,
      '-log-level=err',
    ];
    const process = startCommand([...port.inside, 'serf', ...words], { timeoutMs: RUN_MS_MAX });
    const since = Date.now();
    for (;;) {
      try {
        const agent: Agent = { process, client: await SerfClient.open(port.address, RPC_PORT), seen: new Map() };
        agents.set(port.name, agent);
        if (isWatching) follow(port, agent);
        return;
      } catch (error) {
        if (Date.now() - since > START_MS_MAX) throw error;
        await new Promise((later) => setTimeout(later, 20));
      }
    }
  };

  /**
   * Returns the agent's RPC client, and reconnects if it has closed. It uses the measured network, so an unplugged
   * agent cannot be polled.
   */
  const connected = async (port: Port, agent: Agent): Promise<SerfClient> => {
    if (agent.client.isClosed) agent.client = await SerfClient.open(port.address, RPC_PORT);
    return agent.client;
  };

  const look = async (port: Port, agent: Agent): Promise<void> => {
    const members = await (await connected(port, agent)).members();
    for (const { Name: name, Status: status } of members) {
      const state = status === 'alive' ? 'up' : 'down';
      if (agent.seen.get(name)?.state !== state) agent.seen.set(name, { state, at: Date.now() });
    }
  };

  /** Polls one agent's member list in its own loop, so that an unplugged agent does not delay the other agents. */
  const follow = (port: Port, agent: Agent): void => {
    const loop = (async () => {
      while (isWatching && agents.get(port.name) === agent) {
        await look(port, agent).catch(() => undefined);
        await new Promise((later) => setTimeout(later, POLL_MS));
      }
    })();
    polling.add(loop);
    void loop.then(() => polling.delete(loop));
  };

  return {
    async start(port) {
      ports.set(port.name, port);
      first ??= port;
      await launch(port);
    },
    async join(port) {
      if (first !== null) await (await connected(port, agentOf(port))).join(first.address);
    },
    async kill(port) {
      const agent = agentOf(port);
      agents.delete(port.name);
      agent.client.close();
      agent.process.child.kill('SIGKILL');
      await agent.process.ended;
    },
    async restart(port) {
      await launch(port);
      if (first !== null && first !== port) await (await connected(port, agentOf(port))).join(first.address);
    },
    sawAt(observer, subject, state, since) {
      const seen = agentOf(observer).seen.get(subject.name);
      return seen?.state === state && seen.at >= since ? seen.at : undefined;
    },
    async watch(on) {
      isWatching = on;
      if (!on) await Promise.all(polling);
      else for (const [name, agent] of agents) follow(portOf(name), agent);
      if (on) await new Promise((later) => setTimeout(later, 10 * POLL_MS));
    },
    async stop() {
      isWatching = false;
      await Promise.all(polling);
      for (const { client, process } of agents.values()) {
        client.close();
        process.child.kill('SIGKILL');
        await process.ended;
      }
    },
  };
}
