/** Inside the lab: `inside.ts SECONDS`. Two idle meshes of five, with collection on and off, beside node_exporter. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { LOG_LIMITS } from '#agent/features/monitoring/logs/public/limits.ts';
import { METRICS_LIMITS } from '#agent/features/monitoring/metrics/limits.ts';
import { dropFromPageCache, memoryOf } from '#bench/process-memory.ts';
import { processorMs } from '#bench/processor-time.ts';
import { measureHistoryWrites } from '#test/kit/history-writes.ts';
import { Ext4Disk } from '#test/lan/lab/host/ext4-disk.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { adopt, agentPid, found, waitForMembers } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';

const STATE = '/var/lib/robonet';
const DISK_BYTES = 256 * 1024 * 1024;
const seconds = Number(process.argv[2]);

dropFromPageCache(robonetProgram());
const lab = await Lab.up();
try {
  const [on, off] = await Promise.all([startMesh('on'), startMesh('off')]);
  const scratch = await lab.addHost({ name: 'scratch', avahi: false });
  const exporter = scratch.startOnNetwork(['prometheus-node-exporter', '--web.listen-address=127.0.0.1:9100'], {
    timeoutMs: (seconds + 600) * 1_000,
  });
  const scrape = async (): Promise<void> => {
    const script =
      "fetch('http://127.0.0.1:9100/metrics').then((answer) => answer.text()).then((text) => process.exit(Number(!text.includes('node_cpu'))))";
    if ((await scratch.startOnNetwork([process.execPath, '-e', script]).ended).code !== 0)
      throw new Error(`node_exporter failed: ${exporter.stderr()}`);
  };
  const settled = sleep(LOG_LIMITS.flushMs + 15_000);
  // The lab has its own /run. SQLite cannot open a file through a host's path.
  await Ext4Disk.make('/run', '/run/history.img', { path: '/history', bytes: DISK_BYTES });
  const disk = '/run/history';
  const historyBytesPerDay = await measureHistoryWrites({ parent: disk, written: () => deviceBytes(disk) });
  await settled;
  await scrape();

  const groups = { on: await pidsOf(on), off: await pidsOf(off), exporter: [exporter.child.pid ?? 0] };
  const read = (): { cpuMs: Record<string, number>; bytes: number; at: number } => ({
    cpuMs: Object.fromEntries(Object.entries(groups).map(([name, pids]) => [name, processorMs(pids) / pids.length])),
    bytes: deviceBytes(on[0]?.path(STATE) ?? ''),
    at: performance.now(),
  });
  const before = read();
  for (let elapsedMs = 0; elapsedMs < seconds * 1_000; elapsedMs += METRICS_LIMITS.sampleMs)
    await Promise.all([scrape(), sleep(METRICS_LIMITS.sampleMs)]);
  const after = read();
  const minutes = (after.at - before.at) / 60_000;
  const perGroup = Object.entries(groups).map(([name, pids]) => [
    name,
    {
      cpuMsPerMinute: ((after.cpuMs[name] ?? 0) - (before.cpuMs[name] ?? 0)) / minutes,
      residentBytes: mean(pids.map((pid) => 1e6 * memoryOf(pid).residentMb)),
      anonymousBytes: mean(pids.map((pid) => 1e6 * memoryOf(pid).anonymousMb)),
    },
  ]);
  exporter.child.kill();
  const idleBytesPerDay = ((after.bytes - before.bytes) / minutes) * 24 * 60;
  process.stdout.write(`${JSON.stringify({ ...Object.fromEntries(perGroup), historyBytesPerDay, idleBytesPerDay })}\n`);
} finally {
  await lab.down();
}

/**
 * Starts a mesh of five nodes with the collection of metrics and logs on or off. The agents are then restarted, so that
 * their memory is that of an idle node and their databases are open.
 */
async function startMesh(name: 'on' | 'off'): Promise<readonly Host[]> {
  const ext4 = { path: STATE, bytes: DISK_BYTES };
  const options = [1, 2, 3, 4, 5].map((index) => ({
    name: `${name}${String(index)}`,
    avahi: false,
    programs: { robonet: robonetProgram() },
    ...(index === 1 && { ext4 }),
  }));
  const hosts = await lab.addHosts(options);
  const [first, ...others] = hosts as [Host, ...Host[]];
  const names = hosts.map((host) => host.name);
  await found(first, { name });
  await adopt(first, others);
  await waitForMembers(first, names);
  for (const key of ['metrics.enabled', 'logs.enabled'])
    await first.check(['robonet', 'config', 'set', key, String(name === 'on')]);
  await sleep(METRICS_LIMITS.sampleMs);
  await Promise.all(
    hosts.map((host) =>
      host.check([
        'sh',
        '-c',
        `robonet agent stop; ${name === 'off' ? `rm -rf ${STATE}/features/metrics ${STATE}/features/logs; ` : ''}robonet agent start`,
      ]),
    ),
  );
  await waitForMembers(first, names);
  return hosts;
}

function pidsOf(hosts: readonly Host[]): Promise<readonly number[]> {
  return Promise.all(hosts.map(async (host) => (await agentPid(host)) ?? 0));
}

/** Bytes written to the block device under a folder, the file system's journal included. */
function deviceBytes(folder: string): number {
  execFileSync('sync', ['-f', folder]);
  const device = execFileSync('stat', ['-L', '-c', '%Hd:%Ld', folder], { encoding: 'utf8' }).trim();
  return 512 * Number(readFileSync(`/sys/dev/block/${device}/stat`, 'utf8').trim().split(/\s+/)[6]);
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}
