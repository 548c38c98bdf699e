import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { describe, expect, onTestFinished, test } from 'vitest';
import { FENCE } from './shell/scripts.ts';

/** Runs the script of a pause on a folder that stands for the control groups, and returns once it has frozen `db`. */
async function suspend(secondsMax) {
  const top = mkdtempSync(`${tmpdir()}/pause-`);
  onTestFinished(() => rmSync(top, { recursive: true }));
  const group = `${top}/system.slice/robonet-container-db.main.service`;
  for (const folder of [group, `${top}/fence`]) mkdirSync(folder, { recursive: true });
  writeFileSync(`${group}/cgroup.freeze`, '0\n');
  const env = { ...process.env, SERVICES: 'db', SECONDS_MAX: secondsMax };
  const child = spawn('bash', ['-c', FENCE, 'fence', 'suspend', top, '/proc', top], { env });
  const ended = once(child, 'exit');
  await once(child.stdout, 'data');
  const isFrozen = () => readFileSync(`${group}/cgroup.freeze`, 'utf8') === '1\n';
  return { top, child, ended, isFrozen };
}

describe.runIf(process.platform === 'linux')('a paused service', () => {
  test.each([
    ['its input ends', (child) => child.stdin.end()],
    ['its unit is stopped', (child) => child.kill('SIGTERM')],
  ])('runs again when %s', async (_, end) => {
    const { child, ended, isFrozen } = await suspend('60');
    expect(isFrozen()).toBe(true);
    end(child);
    await ended;
    expect(isFrozen()).toBe(false);
  });

  test('runs again when its time is over', async () => {
    const { ended, isFrozen } = await suspend('0.1');
    await ended;
    expect(isFrozen()).toBe(false);
  });

  test('stays frozen after the pause if its lease has ended meanwhile', async () => {
    const { top, child, ended, isFrozen } = await suspend('60');
    writeFileSync(`${top}/fence/db.frozen`, '999999999999999999\n');
    child.stdin.end();
    await ended;
    expect(isFrozen()).toBe(true);
  });
});
