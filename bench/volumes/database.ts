/** A database server on the virtual LAN, which reads SQL from a TCP port, and a client that records each acknowledged commit. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Host } from '#test/lan/lab/host/host.ts';

const POSTGRES_PORT = 7001;
const COMMIT_EVERY_MS = 100;
const RETRY_MS = 200;
const RESPONSE_MS = 5_000;
const CONNECT_MS = 300;

export interface Engine {
  readonly name: string;
  readonly port: number;
  /** Returns the arguments that follow `robonet service run NAME` to start this database. */
  readonly words: (volumeOptions: string) => readonly string[];
  /**
   * The SQL that begins each session and prints nothing. SQLite opens its files only then, so a health check's
   * connection writes nothing.
   */
  readonly prelude: string;
  /**
   * The timeout for the response to `prelude`. While a container starts, Podman accepts connections to its port and
   * never answers them.
   */
  readonly greetingMs: number;
  /** The SQL that prints `ok` if the database is intact. */
  readonly check: string;
}

export const sqliteOn = (port: number): Engine => ({
  name: 'SQLite',
  port,
  words: (options) => [
    ...['--volume', `data${options}`, '--port', String(port), '--', 'busybox', 'nc', '-ll', '-p', String(port), '-e'],
    ...['sqlite3', '-bail', '-cmd', '.timeout 5000', 'data/db'],
  ],
  prelude: 'pragma synchronous=full;',
  greetingMs: RESPONSE_MS,
  check: 'pragma integrity_check;',
});

export const SQLITE = sqliteOn(7000);

export const POSTGRES: Engine = {
  name: 'PostgreSQL',
  port: POSTGRES_PORT,
  words: (options) => [
    ...[
      '--volume',
      `data:/var/lib/postgresql/data${options}`,
      '--port',
      `${POSTGRES_PORT}:${POSTGRES_PORT}`,
      '--image',
      'localhost/postgres:17',
    ],
    ...[
      '--env',
      'POSTGRES_PASSWORD=bench',
      '--',
      'sh',
      '-c',
      `nc -ll -p ${POSTGRES_PORT} -e psql -qAtX -v ON_ERROR_STOP=1 & exec postgres`,
    ],
  ],
  prelude: '',
  greetingMs: 1_500,
  check: `create extension if not exists amcheck;
    select 'ok' from bt_index_check('commits_pkey', true) where not exists (select from verify_heapam('commits'));`,
};

class Session {
  readonly #socket: ReturnType<typeof connect>;
  readonly #lines: AsyncIterator<string>;

  private constructor(socket: ReturnType<typeof connect>) {
    this.#socket = socket;
    const lines = createInterface({ input: socket });
    lines.on('error', () => undefined); // `query` throws
    socket.on('close', () => lines.close());
    this.#lines = lines[Symbol.asyncIterator]();
  }

  static async open({ port, prelude, greetingMs }: Engine, { address }: Host): Promise<Session> {
    const socket = connect({ host: address, port, noDelay: true });
    await once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_MS) }).catch((error: unknown) => {
      socket.destroy();
      throw error;
    });
    const session = new Session(socket);
    await session.query(prelude, greetingMs);
    return session;
  }

  /** Runs SQL and returns its rows. Throws on a timeout or an SQL error, at which the server closes the connection. */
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

export async function query(engine: Engine, host: Host, sql: string): Promise<string[]> {
  const session = await Session.open(engine, host);
  return session.query(sql, 600_000).finally(() => session.close());
}

/** An acknowledged commit. Its times are milliseconds on the wall clock, which all hosts share. */
export interface Commit {
  readonly id: number;
  readonly host: Host;
  readonly sentAt: number;
  readonly acknowledgedAt: number;
}

/** Returns the text stored in the row with this id, which can be searched for in the database's files. */
export const noteOf = (id: number): string => `commit-${id}-of-the-benchmark`;

let nextId = 1;

/** A database client that tries to commit on every host, by default ten times a second, so that it would notice a second writer. */
export class Client {
  /** The acknowledged commits, in the order of their acknowledgements. */
  readonly commits: Commit[] = [];
  #isStopped = false;
  /** Aborting it ends the present pauses. */
  #pauses = new AbortController();
  readonly #loops: readonly Promise<void>[];

  constructor(engine: Engine, hosts: readonly Host[], everyMs = COMMIT_EVERY_MS) {
    this.#loops = hosts.map((host) => this.#write(engine, host, everyMs));
  }

  commitNow(): void {
    this.#pauses.abort();
    this.#pauses = new AbortController();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#pauses.abort();
    await Promise.all(this.#loops);
  }

  async #write(engine: Engine, host: Host, everyMs: number): Promise<void> {
    let session: Session | undefined;
    while (!this.#isStopped) {
      const { signal } = this.#pauses;
      const startedAt = performance.now();
      try {
        session ??= await Session.open(engine, host);
        const id = nextId++;
        const sentAt = Date.now();
        await session.query(`insert into commits values (${id}, '${noteOf(id)}');`);
        this.commits.push({ id, host, sentAt, acknowledgedAt: Date.now() });
      } catch {
        // The database does not run there, or no longer.
        session?.close();
        session = undefined;
      }
      const pauseMs = (session === undefined ? RETRY_MS : everyMs) - (performance.now() - startedAt);
      await sleep(Math.max(0, pauseMs), undefined, { signal }).catch(() => undefined);
    }
    session?.close();
  }
}
