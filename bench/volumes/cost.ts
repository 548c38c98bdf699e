/** Inside the lab: `cost.ts SECONDS SETTLING_SECONDS`. What SQLite costs on a plain folder, on a holder and on its standby, busy and idle. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Host } from '#test/lan/lab/host/host.ts';
import { Client, SQLITE } from './database.ts';
import type { CostFigures, Usage } from './figures.ts';
import { residentBytes } from './litestream.ts';
import { DISK, Stage } from './stage.ts';

const [periodMs = 0, settlingMs = 0] = process.argv.slice(2).map((seconds) => 1_000 * Number(seconds));

await Stage.run(['a', 'b', 'c'], 'counted', async (stage): Promise<CostFigures> => {
  await Promise.all([stage.startDatabase('plain', SQLITE, ['a']), stage.startDatabase('db', SQLITE, ['b', 'c'])]);
  const holder = await stage.holderOf('db');
  const hosts = [stage.host('a'), holder, stage.host(holder.name === 'b' ? 'c' : 'b')];
  const during = async (): Promise<Usage[]> => {
    const before = await Promise.all(hosts.map(totalsOf));
    await sleep(periodMs);
    return (await Promise.all(hosts.map(totalsOf))).map((after, index) => ({
      writtenBytes: after.writtenBytes - (before[index]?.writtenBytes ?? 0),
      journalLines: after.journalLines - (before[index]?.journalLines ?? 0),
      cpuMs: after.cpuMs - (before[index]?.cpuMs ?? 0),
      memoryBytes: after.memoryBytes,
    }));
  };
  const clients = hosts.slice(0, 2).map((host) => new Client(SQLITE, [host]));
  const busy = await during();
  await Promise.all(clients.map((client) => client.stop()));
  await sleep(settlingMs);
  return { periodMs, commits: clients.map(({ commits }) => commits.length), busy, idle: await during() };
});

async function totalsOf(host: Host): Promise<Usage> {
  const script = `sync -f ${DISK}; journalctl -q | wc -l; cat /sys/block/$(basename $(findmnt -no SOURCE ${DISK} | head -1))/stat`;
  const [journalLines = 0, ...device] = (await host.check(['sh', '-ec', script])).trim().split(/\s+/).map(Number);
  const processes = await host.processes();
  // The CPU time includes that of ended children, which finally accrues to systemd.
  const stats = [host.path('/proc/1/stat'), ...processes.map(({ pid }) => `/proc/${pid}/stat`)].map((path) => {
    try {
      return readFileSync(path, 'utf8');
    } catch {
      return ''; // it has ended
    }
  });
  const ticks = stats.flatMap((stat) => stat.split(') ')[1]?.split(' ').slice(11, 15) ?? []).map(Number);
  const own = processes.filter(({ command }) => /robonet agent$|fence\.sh watch/.test(command));
  return {
    writtenBytes: 512 * (device[6] ?? Number.NaN),
    journalLines,
    cpuMs: 10 * ticks.reduce((sum, each) => sum + each, 0),
    memoryBytes: own.reduce((sum, { pid }) => sum + residentBytes(pid), 0),
  };
}
