/** Runs the cases on the real port, as root on a machine without an agent, and those that only systemd can show. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { listUnits } from '#agent/platform/sandbox/systemd-run.ts';
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import { LinuxFences } from '#agent/platform/workloads/linux-fences.ts';
import { run, unitOf } from '#agent/platform/workloads/systemd-driver.ts';
import { becomes, expire, fenceCases, type FenceSubject, startGuarded } from './fences.ts';

const FOLDER = '/run/fences';
const fences = new LinuxFences(FOLDER);

const subject: FenceSubject = {
  fences,
  run(service) {
    writeFileSync(`${FOLDER}/${service}.log`, '');
    const bound = ['BindsTo', 'After'].map((key) => `--property=${key}=${fences.unitOf(service)}`);
    const writer = `trap '' TERM; while :; do echo >>${FOLDER}/${service}.log; sleep 0.1; done`;
    return run(['systemd-run', '--collect', `--unit=${unitOf(service)}`, ...bound, 'sh', '-c', writer]);
  },
  async stateOf(service) {
    const written = () => readFileSync(`${FOLDER}/${service}.log`).length;
    const before = written();
    await sleep(400);
    if ((await listUnits(unitOf(service))).length === 0) return 'gone';
    return written() === before && fences.wasFrozenSince(service, sinceBoot())
      ? 'frozen'
      : written() > before && 'running';
  },
};

async function adoptsEarlierFence(): Promise<void> {
  const lease = `${FOLDER}/${fences.unitOf('old')}.lease`;
  writeFileSync(lease, '900719925474099\n');
  // As in release 0.3, it ends at the deadline in its own file.
  writeFileSync(
    `${lease}.sh`,
    `while read up _ </proc/uptime && [ "\${up%.*}00" -lt "$(cat ${lease})" ]; do sleep 0.2; done`,
  );
  await run(['systemd-run', '--collect', `--unit=${fences.unitOf('old')}`, 'sh', `${lease}.sh`]);
  await subject.run('old');
  await fences.adopt('old', '/');
  await expire(subject, 'old');
  await sleep(1_500);
  fences.setDeadline('old', Infinity);
  await becomes(subject, 'old', 'running');
  assert(await fences.isActive('old'));
  await fences.revoke('old');
  await startGuarded(subject, 'old');
}

async function stopsFrozenService(): Promise<void> {
  await startGuarded(subject, 'stopped');
  await expire(subject, 'stopped');
  await run(['systemctl', 'stop', '--no-block', unitOf('stopped')]);
  await becomes(subject, 'stopped', 'gone');
}

async function killsAllWhenItDies(): Promise<void> {
  await startGuarded(subject, 'orphan');
  await run(['systemctl', 'kill', '--signal=KILL', '--kill-who=main', 'robonet-fence.service']);
  await becomes(subject, 'orphan', 'gone');
}

async function main(): Promise<void> {
  mkdirSync(FOLDER);
  await Promise.all(
    [...Object.values(fenceCases), adoptsEarlierFence, stopsFrozenService].map((each) => each(subject)),
  );
  await killsAllWhenItDies();
  console.log('passed');
  process.exit(0);
}

void main();
