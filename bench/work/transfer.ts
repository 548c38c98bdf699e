/** `transfer.ts MEGABYTES ROUNDS aes|no-aes`, in the lab: fetches one file from a member that has just joined, in turns with `robonet file get` and scp. */
import { readFileSync } from 'node:fs';
import { dropFromPageCache, memoryOf } from '#bench/process-memory.ts';
import { median } from '#bench/statistics.ts';
import { MALLOC_ENVIRONMENT } from '#provisioner/plan/unit.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { statusOf } from '#test/lan/stage/documents.ts';
import { adopt, agentPid, found, waitForMembers } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';

const [, , megabytes = '500', rounds = '5', processor = 'aes'] = process.argv;
const SOURCE = '/srv/large';
const TARGET = '/root/large';
/** Hides the AES, carry-less multiplication and SHA instructions from OpenSSL, as on a Raspberry Pi 4. */
const WITHOUT_AES = 'OPENSSL_ia32cap=~0x200000200000000:~0x60020000000';
const RUN_MS_MAX = 3_600_000;

/**
 * Starts an agent that cannot use AES instructions. It runs in the foreground, because the service would clear the
 * variable.
 */
async function startWithoutAes(host: Host): Promise<void> {
  const malloc = Object.entries(MALLOC_ENVIRONMENT).map(([name, value]) => `${name}=${value}`);
  await host.start(['env', ...malloc, WITHOUT_AES, 'robonet', 'agent'], { timeoutMs: RUN_MS_MAX });
  await waitFor(`the agent of ${host.name} answers`, { withinMs: 30_000 }, () => statusOf(host));
}

dropFromPageCache(robonetProgram());
const lab = await Lab.up((text) => void process.stderr.write(`${text}\n`));
try {
  const programs = { robonet: robonetProgram() };
  const [laptop, board] = await Promise.all([
    lab.addHost({ name: 'laptop', maker: 'intel', ownsKey: true, programs }),
    lab.addHost({ name: 'board', programs }),
  ]);
  await board.check(['sh', '-c', `head -c ${megabytes}000000 /dev/urandom > ${SOURCE}`]);
  const [digest = ''] = (await board.check(['cksum', SOURCE])).split(' ');
  if (processor === 'no-aes') await Promise.all([laptop, board].map(startWithoutAes));
  await found(laptop, { name: 'bench' });
  await adopt(laptop, [board]);
  await waitForMembers(laptop, ['laptop', 'board']);
  const commands = {
    robonet: ['robonet', 'file', 'get', `board:${SOURCE}`, TARGET],
    scp: ['scp', '-q', '-o', 'StrictHostKeyChecking=accept-new', `admin@${board.address}:${SOURCE}`, TARGET],
  };
  const rates = { robonet: [] as number[], scp: [] as number[] };
  for (let round = 0; round < Number(rounds); round += 1)
    for (const system of ['robonet', 'scp'] as const) {
      const startedAt = performance.now();
      await laptop.check(commands[system], { timeoutMs: 600_000 });
      rates[system].push((1_000 * Number(megabytes)) / (performance.now() - startedAt));
      if (!(await laptop.check(['cksum', TARGET])).startsWith(`${digest} `))
        throw new Error(`${system} delivered different data`);
      await laptop.check(['rm', TARGET]);
    }
  const pids = await Promise.all([laptop, board].map(agentPid));
  const isHiddenFrom = (pid = 0): boolean => readFileSync(`/proc/${pid}/environ`, 'latin1').includes(WITHOUT_AES);
  if (processor === 'no-aes' && !pids.every(isHiddenFrom)) throw new Error('an agent could use AES instructions');
  const peakMb = Math.max(...pids.map((pid) => memoryOf(pid ?? 0).peakMb));
  process.stdout.write(`${JSON.stringify({ robonet: median(rates.robonet), scp: median(rates.scp), peakMb })}\n`);
} finally {
  await lab.down();
}
