/** Small apps of two containers, each with a volume. Every second app writes once in 5 s. */
import { stringify } from 'yaml';
import { tinyImage } from '#test/lan/stage/container-image.ts';

const IMAGE = 'localhost/tiny:1';
const SQLITE = '/usr/bin/sqlite3';
/**
 * The path of a marker file. While its volume has this file, an app commits a SQLite row instead of appending a line.
 */
export const SQLITE_SWITCH = '/data/use-sqlite';
export const DATABASE = '/data/db';

const COMMIT = `${SQLITE} ${DATABASE} 'create table if not exists log (at); insert into log values (datetime())'`;
const WRITE = `if [ -e ${SQLITE_SWITCH} ]; then ${COMMIT}; else date >>/data/log; fi; sleep 5`;

export const portOf = (app: number): number => 8_100 + app;

export const appImage = (): Promise<Buffer> =>
  tinyImage({ name: IMAGE, text: 'tiny', programs: [SQLITE], applets: ['rm'] });

export function composeFile(app: number): string {
  const common = { image: IMAGE, restart: 'unless-stopped', init: true };
  const work = app % 2 === 1 ? WRITE : 'sleep 86400';
  return stringify({
    services: {
      web: {
        ...common,
        ports: [`${portOf(app)}:8080`],
        depends_on: ['db'],
        healthcheck: { test: ['CMD', 'true'], interval: '30s' },
      },
      db: { ...common, command: ['sh', '-c', `while :; do ${work}; done`], volumes: ['data:/data'] },
    },
    volumes: { data: {} },
  });
}
