/** Two apps whose old version needs the column `note`, and whose bad versions rename it and then fail. */
import { type Engine, POSTGRES, SQLITE } from '#bench/volumes/database.ts';

export interface App {
  readonly name: string;
  readonly engine: Engine;
  /** The shell command that runs SQL, given as its next argument, on the app's database. */
  readonly sql: string;
  readonly serve: string;
  readonly container: object;
  readonly others: object;
}

export const APPS: readonly App[] = [
  {
    name: 'lite',
    engine: SQLITE,
    sql: 'sqlite3 /data/db',
    serve: `exec nc -ll -p ${SQLITE.port} -e sqlite3 -bail -cmd '.timeout 5000' /data/db`,
    container: {
      image: 'localhost/sqlite:3',
      environment: { PATH: '/bin:/usr/bin' },
      ports: [`${SQLITE.port}:${SQLITE.port}`],
      volumes: ['data:/data'],
    },
    others: {},
  },
  {
    // The client writes to `db`, which keeps running while `app` is replaced.
    name: 'pg',
    engine: POSTGRES,
    sql: 'psql postgres://postgres:bench@db -c',
    serve: 'exec nc -ll -p 7002 -e true',
    container: {
      image: 'localhost/postgres:17',
      ports: ['7002:7002'],
      depends_on: { db: { condition: 'service_healthy' } },
    },
    others: {
      db: {
        image: 'localhost/postgres:17',
        restart: 'always',
        command: ['sh', '-c', `nc -ll -p ${POSTGRES.port} -e psql -qAtX -v ON_ERROR_STOP=1 & exec postgres`],
        environment: { POSTGRES_PASSWORD: 'bench' },
        ports: [`${POSTGRES.port}:${POSTGRES.port}`],
        volumes: ['data:/var/lib/postgresql/data'],
        healthcheck: { test: 'pg_isready -h 127.0.0.1', interval: '30s', start_period: '60s' },
      },
    },
  },
];

export interface Failure {
  readonly name: string;
  /** The script that the bad version runs after its migration. By default it serves normally. */
  readonly script?: string;
  readonly container: object;
  readonly settings?: object;
}

export const EXIT = 'exit 1';
export const FAILURES: readonly Failure[] = [
  { name: 'exit, restart: always', script: EXIT, container: { restart: 'always' } },
  {
    name: 'failed health check',
    container: { healthcheck: { test: 'false', interval: '1s', retries: 2 } },
    settings: { start_period: '8s' },
  },
  { name: 'exit, no restart policy', script: EXIT, container: {} },
  {
    name: 'hang',
    script: 'exec sleep 999',
    container: { restart: 'unless-stopped' },
    settings: { start_period: '8s' },
  },
  { name: 'exit, restart: on-failure', script: EXIT, container: { restart: 'on-failure' } },
];
export const POWER_CUT: Failure = { name: 'power cut', script: 'exec sleep 999', container: { restart: 'always' } };

function composeOf(app: App, script: string, container: object, settings: object = {}): string {
  const own = { ...app.container, entrypoint: ['sh', '-ec', script], stop_signal: 'SIGKILL', ...container };
  return JSON.stringify({
    services: { app: own, ...app.others },
    volumes: { data: {} },
    'x-robonet': { publish: false, ...settings },
  });
}

export function oldVersion(app: App): string {
  const schema =
    'create table if not exists commits (id integer primary key, note text); select count(note) from commits';
  return composeOf(app, `${app.sql} '${schema}'; ${app.serve}`, { restart: 'always' });
}

/** Returns the Compose file of a version that migrates the database, prints `marker`, and then fails as specified. */
export function badVersion(app: App, { script = app.serve, container, settings }: Failure, marker: string): string {
  return composeOf(
    app,
    `${app.sql} 'alter table commits rename column note to body'; echo ${marker}; ${script}`,
    container,
    settings,
  );
}
