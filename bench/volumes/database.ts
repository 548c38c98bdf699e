/** A database server on the virtual LAN, which reads SQL from a TCP port, and a client that records each acknowledged commit. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Host } from '#test/lan/lab/host/host.ts';

export const PORT = 7000;
const COMMIT_EVERY_MS = 100;
const RESPONSE_MS = 5_000;
const CONNECT_MS = 300;

export interface Engine {
  readonly name: string;
  /** What follows `robonet service run NAME`. */
  readonly words: (volumeOptions: string) => readonly string[];
  /** Prints `ok` for an intact database. */
  readonly check: string;
}

export const SQLITE: Engine = {
  name: 'SQLite',
  words: (options) => [
    ...['--volume', `data${options}`, '--port', String(PORT), '--', 'busybox', 'nc', '-ll', '-p', String(PORT), '-e'],
    ...['sqlite3', '-bail', '-cmd', '.timeout 5000', '-cmd', 'pragma synchronous=full', 'data/db'],
  ],
  check: 'pragma integrity_check;',
};

export const POSTGRES: Engine = {
  name: 'PostgreSQL',
  words: (options) => [
    ...['--volume', `data:/var/lib/postgresql/data${options}`, '--port', `${PORT}:${PORT}`, '--image', 'localhost/postgres:17'],
    ...['--env', 'POSTGRES_PASSWORD=bench', '--', 'sh', '-c', `nc -ll -p ${PORT} -e psql -qAtX -v ON_ERROR_STOP=1 & exec postgres`],
  ],
  check: `create extension if not exists amcheck;
    select 'ok' from bt_index_check('commits_pkey', true) where not exists (select from verify_heapam('commits'));`,
};

export class Session {
  readonly #socket: ReturnType<typeof connect>;
  readonly #lines: AsyncIterator<string>;

  private constructor(socket: ReturnType<typeof connect>) {
    this.#socket = socket;
    const lines = createInterface({ input: socket });
    lines.on('error', () => undefined); // `query` throws
    socket.on('close', () => lines.close());
    this.#lines = lines[Symbol.asyncIterator]();
  }

  static async open({ address }: Host): Promise<Session> {
    const socket = connect({ host: address, port: PORT, noDelay: true });
    await once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_MS) }).catch((error: unknown) => {
      socket.destroy();
      throw error;
    });
    return new Session(socket);
  }

  /** The server ends the session at the first error. */
  async query(sql: string, timeoutMs = RESPONSE_MS): Promise<string[]> {
    const timer = setTimeout(() => this.close(), timeoutMs);
    this.#socket.write(`${sql}\nselect 'end';\n`);
    try {
      for (const rows: string[] = []; ;) {
        const line = await this.#lines.next();
        if (line.done === true) throw new Error('the database has closed the connection');
        if (line.value === 'end') return rows;
        rows.push(line.value);
      }
    } finally {
      clearTimeout(timer);
    }
  }

  close(): void {
    this.#socket.destroy();
  }
}

export async function query(host: Host, sql: string): Promise<string[]> {
  const session = await Session.open(host);
  return session.query(sql, 600_000).finally(() => session.close());
}

export interface Commit {
  readonly id: number;
  readonly host: Host;
  readonly sentAt: number;
  readonly acknowledgedAt: number;
}

/** Tries ten commits a second on every host, so that it would notice a second writer. */
export class Client {
  readonly commits: Commit[] = [];
  #nextId = 1;
  #isStopped = false;
  readonly #loops: readonly Promise<void>[];

  constructor(hosts: readonly Host[]) {
    this.#loops = hosts.map((host) => this.#write(host));
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#loops);
  }

  async #write(host: Host): Promise<void> {
    let session: Session | undefined;
    while (!this.#isStopped) {
      const pause = sleep(COMMIT_EVERY_MS);
      try {
        session ??= await Session.open(host);
        const [id, sentAt] = [this.#nextId++, performance.now()];
        await session.query(`insert into commits values (${id});`);
        this.commits.push({ id, host, sentAt, acknowledgedAt: performance.now() });
      } catch {
        // The database does not run there, or no longer.
        session?.close();
        session = undefined;
      }
      await pause;
    }
    session?.close();
  }
}
