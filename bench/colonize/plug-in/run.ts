/**
 * The plug-in benchmark: the time from the power of blank hosts until they are confirmed nodes, with the colonize role
 * and with Ansible installing the same executable. Each host is behind a 100 Mbit/s port.
 */
import { measuredInLab } from '#bench/in-lab.ts';
import { median } from '#bench/statistics.ts';
import type { Suite } from '#bench/suite.ts';
import { renderTable } from '#core/terminal/table.ts';

/** The argument of `inside.ts` for each row. */
const WAYS = {
  'colonize role, a scan every minute (default)': '1m',
  'colonize role, a scan every 5 s': '5s',
  'Ansible, with known addresses and 5 forks (default)': 'ansible',
};

export const run: Suite = async ({ brief, nodes, rounds, say }) => {
  const hosts = nodes ?? (brief ? 2 : 10);
  const figures: { way: string; hosts: number; seconds: number[] }[] = [];
  for (const [way, argument] of Object.entries(WAYS)) {
    if (brief && argument === '1m') continue;
    const seconds: number[] = [];
    for (let round = 0; round < (brief ? 1 : rounds); round += 1) {
      say(`${String(hosts)} hosts: ${way}`);
      const measured = await measuredInLab('bench/colonize/plug-in/inside.ts', String(hosts), argument);
      seconds.push((measured as { seconds: number }).seconds);
    }
    figures.push({ way, hosts, seconds });
  }
  const columns = [{ heading: 'way' }, { heading: 'median, s', align: 'right' }, { heading: 'rounds, s' }] as const;
  const rows = figures.map(({ way, seconds }) => [
    way,
    median(seconds).toFixed(1),
    seconds.map((each) => each.toFixed(1)).join(' '),
  ]);
  const title = `Plug-in: ${String(hosts)} blank hosts, from power to confirmed`;
  return { figures, table: ['', title, '', ...renderTable(columns, rows), ''].join('\n') };
};
