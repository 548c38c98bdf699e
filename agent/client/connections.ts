/** Keeps a long-running program connected. Unlike a command, it outlives the member that answered first. */
import { type AgentClient, createClient, type Endpoint, SOCKET_PATH } from '#agent/api/client.ts';
import { remoteEndpoint } from '#agent/api/remote.ts';
import { selectContext } from '#agent/cli/select-context.ts';
import { sessionSource } from '#agent/cli/session.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { LOCAL_CONTEXT } from '#mesh/driver/operator/contexts.ts';
import { type Environment, hasContexts } from '#mesh/driver/operator/user-folder.ts';
import type { ConnectOptions } from './types.ts';

/** An unused connection is closed after this time, which lets a script end. */
const IDLE_MS = 250;

interface Connection {
  readonly client: AgentClient;
  endpoint?: Endpoint | undefined;
  leases: number;
  idle?: NodeJS.Timeout;
}

/** One call's use of a connection. */
interface Lease {
  readonly client: AgentClient;
  /** Reports a failed call, and returns the error. If the connection was lost, later calls make a new one. */
  failed(error: unknown): unknown;
  release(): void;
}

export class Connections {
  readonly #env: Environment;
  readonly #socket: string | undefined;
  /**
   * The name of the saved mesh to use. The first call fixes it, so that `robonet context use` does not move a running
   * program to another mesh.
   */
  #context: string | undefined;
  #current: Connection | undefined;

  constructor({ context, socket, env = process.env }: ConnectOptions) {
    this.#env = env;
    this.#socket = socket ?? (env['ROBONET_SOCKET'] || undefined);
    this.#context = context ?? (socket === undefined ? env['ROBONET_CONTEXT'] || undefined : LOCAL_CONTEXT);
  }

  acquire(): Lease {
    this.#current ??= this.#open();
    const connection = this.#current;
    clearTimeout(connection.idle);
    connection.leases += 1;
    return {
      client: connection.client,
      failed: (error) => {
        if (isFault(error, ERROR_CODE.agentNotRunning) || isFault(error, ERROR_CODE.agentTimeout))
          this.#retire(connection);
        return error;
      },
      release: () => {
        connection.leases -= 1;
        if (connection.leases === 0)
          connection.idle = systemClock.after(IDLE_MS, () => this.#close(connection)).unref();
      },
    };
  }

  #open(): Connection {
    const reach = async (): Promise<Endpoint | undefined> => {
      try {
        connection.endpoint = await this.#reach();
        return connection.endpoint;
      } catch (error) {
        this.#retire(connection);
        throw error;
      }
    };
    const connection: Connection = {
      client: createClient(this.#socket ?? SOCKET_PATH, reach, sessionSource(this.#env)),
      leases: 0,
    };
    return connection;
  }

  /** Connects to a node of the selected mesh. Returns undefined if the local socket is to be used. */
  async #reach(): Promise<Endpoint | undefined> {
    if (this.#socket !== undefined || !hasContexts(this.#env)) this.#context ??= LOCAL_CONTEXT;
    const context = await selectContext(this.#context, this.#env);
    this.#context = context?.name ?? LOCAL_CONTEXT;
    return context && remoteEndpoint(context, this.#env);
  }

  /** Stops handing out a connection. Calls that are under way keep using it. */
  #retire(connection: Connection): void {
    if (this.#current === connection) this.#current = undefined;
  }

  #close(connection: Connection): void {
    this.#retire(connection);
    connection.endpoint?.agent.destroy();
  }
}
