/** `transfer.ts MEGABYTES ROUNDS`, in the lab: fetches one file from a member that has just joined, in turns with `robonet file get` and scp. */
import { median } from '#bench/statistics.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { adopt, found, waitForMembers } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';

const [, , megabytes = '500', rounds = '5'] = process.argv;
const SOURCE = '/srv/large';
const TARGET = '/root/large';
const lab = await Lab.up((text) => void process.stderr.write(`${text}\n`));
try {
  const programs = { robonet: robonetProgram() };
  const [laptop, board] = await Promise.all([
    lab.addHost({ name: 'laptop', maker: 'intel', ownsKey: true, programs }),
    lab.addHost({ name: 'board', programs }),
  ]);
  await board.check(['sh', '-c', `head -c ${megabytes}000000 /dev/urandom > ${SOURCE}`]);
  const [digest = ''] = (await board.check(['cksum', SOURCE])).split(' ');
  await found(laptop);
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
  process.stdout.write(`${JSON.stringify({ robonet: median(rates.robonet), scp: median(rates.scp) })}\n`);
} finally {
  await lab.down();
}
