/** Litestream with its defaults and a replica in a local folder, killed while SQLite commits ten times a second. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as sleep } from 'node:timers/promises';
import { runChecked } from '#test/lan/lab/command.ts';

const KILLS = 6;

interface Kill {
  readonly lostMs: number;
  readonly memoryBytes: number;
}

export const residentBytes = (pid: number | undefined): number =>
  1_024 * Number(/^VmRSS:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]);

export function measureLitestream(program: string): Promise<Kill[]> {
  return Promise.all(Array.from({ length: KILLS }, () => kill(program)));
}

async function kill(program: string): Promise<Kill> {
  const folder = mkdtempSync(join(tmpdir(), 'litestream-'));
  const file = join(folder, 'db');
  const replica = `file://${folder}/replica`;
  const restored = join(folder, 'restored');
  const database = new DatabaseSync(file, { timeout: 5_000 });
  database.exec('pragma journal_mode=wal; pragma synchronous=full; create table commits (at real)');
  const child = spawn(program, ['replicate', file, replica], { stdio: 'ignore' });
  let last = 0;
  for (const end = performance.now() + 6_000 + 1_000 * Math.random(); performance.now() < end; await sleep(100)) {
    last = performance.now();
    database.exec(`insert into commits values (${last})`);
  }
  const memoryBytes = residentBytes(child.pid);
  child.kill('SIGKILL');
  await once(child, 'exit');
  await runChecked([program, 'restore', '-o', restored, replica]);
  const copy = new DatabaseSync(restored);
  const lostMs = last - Number(copy.prepare('select max(at) as at from commits').get()?.['at']);
  for (const each of [database, copy]) each.close();
  rmSync(folder, { recursive: true });
  return { lostMs, memoryBytes };
}
