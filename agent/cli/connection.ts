/** Connects commands to the agent. */
import { type AgentClient, createClient, type Endpoint, SOCKET_PATH } from '#agent/api/client.ts';
import { UNKNOWN_METHOD } from '#agent/api/protocol.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { afterEarlierSteps, Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { OptionSpec } from '#core/node/command-line/verb.ts';
import { type Environment, hasContexts } from '#mesh/driver/operator/user-folder.ts';
import { sessionSource } from './session.ts';

/** The global `--socket` option. */
export const socketOption: OptionSpec = {
  flags: '--socket <path>',
  text: `the agent's socket (default: ${SOCKET_PATH})`,
  env: 'ROBONET_SOCKET',
};

export const contextOption: OptionSpec = {
  flags: '--context <name>',
  text: 'a mesh saved with `robonet context add`, or `local`',
  env: 'ROBONET_CONTEXT',
};

const clients = new WeakMap<Invocation, AgentClient>();
const localClients = new WeakMap<Invocation, AgentClient>();
/** The clients of a running command, by its environment, which it shares with the commands that it stands for. */
const trackedClients = new WeakMap<Environment, AgentClient[]>();

/** Returns a function that tells whether a client that is created with this environment from now on has made a change. */
export function trackChanges(env: Environment): () => boolean {
  const created: AgentClient[] = [];
  trackedClients.set(env, created);
  return () => created.some((client) => client.hasChanged());
}

export function socketPath(invocation: Invocation): string {
  return invocation.text('socket') ?? SOCKET_PATH;
}

/** Returns the command's API client, for the local agent or a node of the selected context. */
export function clientFor(invocation: Invocation): AgentClient {
  const client =
    clients.get(invocation) ?? selectClient(invocation.text('socket'), invocation.text('context'), invocation.env);
  clients.set(invocation, client);
  return client;
}

/** Reconnects a remote command to any node except `aid`, for the rest of the command. */
export function reconnectAvoiding(invocation: Invocation, aid: string): AgentClient {
  const client = selectClient(invocation.text('socket'), invocation.text('context'), invocation.env, aid);
  clients.set(invocation, client);
  return client;
}

/**
 * Returns a client of the local agent, for commands that concern this computer itself. Throws if `--context` names
 * another mesh.
 */
export function localClient(invocation: Invocation): AgentClient {
  if ((invocation.text('context') || 'local') !== 'local')
    throw new Fault(ERROR_CODE.invalidCommandLine, 'this command works only on the node itself', {
      next: 'Run it there, without --context.',
    });
  const client = localClients.get(invocation) ?? selectClient(socketPath(invocation), 'local', invocation.env);
  localClients.set(invocation, client);
  return client;
}

/** Corrects a fault that says "Nothing was changed" if earlier steps of the same command did change something. */
export function withEarlierSteps(error: unknown, invocation: Invocation): unknown {
  const hasChanged = [clients, localClients].some((known) => known.get(invocation)?.hasChanged() === true);
  return hasChanged && isFault(error) && error.changedNothing ? afterEarlierSteps(error) : error;
}

/**
 * Adds update advice to the error for an unknown method. No method is ever removed, so an agent that lacks one is older
 * than the command.
 */
export function withUpgradeAdvice(error: unknown): unknown {
  if (!isFault(error, ERROR_CODE.invalidRequest) || error.message !== UNKNOWN_METHOD) return error;
  return new Fault(error, `${UNKNOWN_METHOD}, because it is older than this command`, {
    next: 'Upgrade each node with `provision --upgrade HOST`, or run the new executable there as root with `update --self`. Apps keep running.',
  });
}

/** A new connection to the agent on this socket, or to a member of the context with this name. */
export function selectClient(
  socket: string | undefined,
  name: string | undefined,
  env: Environment,
  avoided?: string,
): AgentClient {
  /** The first choice, to which a reconnection keeps even if the user has changed the default context since. */
  let selected = name || undefined;
  const connect = async (): Promise<Endpoint | undefined> => {
    if (selected === undefined && (socket !== undefined || !hasContexts(env))) selected = 'local';
    if (selected === 'local') return undefined;
    const context = await (await import('./select-context.ts')).selectContext(selected, env);
    selected = context?.name ?? 'local';
    if (context === undefined) return undefined;
    const members = context.members.filter(({ aid }) => aid !== avoided);
    return (await import('#agent/api/remote.ts')).remoteEndpoint({ ...context, members }, env);
  };
  const client = createClient(socket ?? SOCKET_PATH, connect, sessionSource(env));
  trackedClients.get(env)?.push(client);
  return client;
}

/** The call options for shell completion, with a short timeout so that the user is not kept waiting. */
export const COMPLETION = { timeoutMs: 500 } as const;

/** Shell completion from the agent; no values if it does not answer. */
export function completer(list: (client: AgentClient) => Promise<readonly string[]>): () => Promise<readonly string[]> {
  return async () => {
    try {
      const client = selectClient(process.env['ROBONET_SOCKET'], process.env['ROBONET_CONTEXT'], process.env);
      return await Promise.race([
        list(client),
        systemClock.sleep(4 * COMPLETION.timeoutMs, { ref: false }).then(() => []),
      ]);
    } catch (error) {
      if (isFault(error)) return [];
      throw error;
    }
  };
}

export const nodeNames = completer(async (client) =>
  (await client.call('status', {}, COMPLETION)).nodes.map(({ name }) => name),
);
