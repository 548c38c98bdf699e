/** An owner's everyday jobs, and how each is done through each interface. Commands run in the folder of the app `notes`. */

export const INTERFACES = ['terminal', 'API', 'page', 'Docker Compose'] as const;
export type Interface = (typeof INTERFACES)[number];

export interface Job {
  readonly what: string;
  readonly terminal: string;
  /** A method, its input, and the length of its upload if it takes one. */
  readonly api?: readonly [method: string, input: object, uploadBytes?: number];
  /** The route of the page that shows the result. */
  readonly page?: string;
  readonly docker?: string;
  /** A command that runs before each measurement, and is not timed. */
  readonly prepare?: string;
}

export interface Sample {
  readonly what: string;
  readonly through: Interface;
  readonly isLarge: boolean;
  readonly ms: number;
}

export const BACKUP = '/mnt/backup';
const NO_COPY = 'rm -rf ../copy';

export const JOBS: readonly Job[] = [
  // The exit code tells whether there is a problem, such as a missing backup.
  { what: 'status', terminal: 'robonet status || true', api: ['status.checked', {}], page: '' },
  { what: 'list the apps', terminal: 'robonet app list', api: ['services.list', {}], page: 'apps' },
  {
    what: 'show one app',
    terminal: 'robonet app ps',
    api: ['services.list', { name: 'notes' }],
    page: 'apps/notes',
    docker: 'docker compose ps',
  },
  { what: 'CPU and memory', terminal: 'robonet app stats', docker: 'docker compose stats --no-stream' },
  {
    what: 'read the log',
    terminal: 'robonet app logs --tail all',
    api: ['services.logs', { name: 'notes', lines: 10_000 }],
    page: 'apps/notes?section=log',
    docker: 'docker compose logs',
  },
  { what: 'list the volumes', terminal: 'robonet volume list', api: ['volumes.list', {}], page: 'volumes' },
  {
    what: 'list the files',
    terminal: 'robonet volume files notes/data files',
    api: ['volumes.files', { volume: 'notes/data', path: 'files' }],
    page: 'app-files/notes/data/files',
    docker: 'docker compose exec -T web ls -l /data/files',
  },
  {
    what: 'read one file',
    prepare: NO_COPY,
    terminal: 'robonet volume get notes/data files/1.log ../copy',
    api: ['volumes.read-file', { volume: 'notes/data', path: 'files/1.log' }],
    docker: 'docker compose cp web:/data/files/1.log ../copy',
  },
  {
    what: 'replace one file',
    terminal: 'robonet app cp compose.yaml web:/data/files/2.log',
    api: ['volumes.write-file', { volume: 'notes/data', path: 'files/2.log', bytes: 1_000, replace: true }, 1_000],
    docker: 'docker compose cp compose.yaml web:/data/files/2.log',
  },
  {
    what: 'take a snapshot',
    terminal: 'robonet do "snapshot notes" --yes',
    api: ['volumes.take-snapshot', { volume: 'notes' }],
  },
  {
    what: 'copy a folder out',
    prepare: NO_COPY,
    terminal: 'robonet app cp web:/data/files ../copy',
    api: ['volumes.export', { volume: 'notes/data', path: 'files' }],
    docker: 'docker compose cp web:/data/files ../copy',
  },
  { what: 'fetch files by a pattern', prepare: NO_COPY, terminal: "robonet app cp 'web:/data/files/*.log' ../copy" },
  { what: 'export with data', prepare: NO_COPY, terminal: 'robonet app export notes ../copy --with-data' },
  {
    what: 'change a variable',
    prepare: 'echo ROUND=$RANDOM$RANDOM >.env',
    terminal: 'robonet app up --yes',
    docker: 'docker compose up --detach',
  },
  {
    what: 'stop and start',
    terminal: 'robonet app stop && robonet app start',
    docker: 'docker compose stop && docker compose start',
  },
  { what: 'restore a snapshot', terminal: 'robonet volume restore notes --at 1s' },
  { what: 'back up everything again', terminal: `robonet backup run ${BACKUP} --system-disk` },
  { what: 'restore one app from the backup', terminal: `robonet backup restore notes --from ${BACKUP} --yes` },
];
