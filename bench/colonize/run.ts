/**
 * The provisioning benchmark: joins blank hosts to a mesh with `provision` in parallel, and with the same steps by ssh
 * and scp, one host after another. Both use the same virtual LAN, with each host behind a 100 Mbit/s port.
 */
import { existsSync } from 'node:fs';
import { measuredInLab } from '#bench/in-lab.ts';

export interface ColonizeRow {
  readonly hosts: number;
  readonly transport: string;
  readonly compression: string;
  readonly provisionSeconds: number;
  readonly scpSeconds: number;
}

export interface ColonizeOptions {
  readonly hostCounts: readonly number[];
  readonly say: (line: string) => void;
}

/** Runs the provisioning benchmark for each number of hosts. Needs root and the executables in dist/. */
export async function runColonize(options: ColonizeOptions): Promise<readonly ColonizeRow[]> {
  for (const file of ['dist/robonet-linux-x64.gz', 'dist/provision-linux-x64']) {
    if (!existsSync(file)) throw new Error(`${file} is missing; run npm run build -- --release first`);
  }
  const rows: ColonizeRow[] = [];
  for (const hosts of options.hostCounts) {
    options.say(`colonizing ${String(hosts)} host(s)`);
    const scpSeconds = await seconds('scp', hosts, 'gzip');
    for (const compression of ['zstd', 'gzip'])
      for (const transport of ['builtin', 'openssh'])
        rows.push({
          hosts,
          transport,
          compression,
          provisionSeconds: await seconds(transport, hosts, compression),
          scpSeconds,
        });
  }
  return rows;
}

async function seconds(way: string, hosts: number, compression: string): Promise<number> {
  const measured = (await measuredInLab('bench/colonize/inside.ts', way, String(hosts), compression)) as {
    seconds: number;
  };
  return measured.seconds;
}
