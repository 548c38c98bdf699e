/** Runs inside the lab: `inside.ts NODES ROUNDS`. Both commands are timed from start to exit, after one round of warm-up. */
import { ansibleOf } from '#bench/ansible.ts';
import { median } from '#bench/statistics.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { robonetOk } from '#test/lan/stage/documents.ts';
import { adopt, found, waitForMembers } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';

const [nodes = 30, rounds = 3] = process.argv.slice(2).map(Number);
const programs = { robonet: robonetProgram() };

async function timed(work: () => Promise<void>): Promise<number> {
  const beganAt = performance.now();
  await work();
  return performance.now() - beganAt;
}

const lab = await Lab.up();
try {
  const laptop = await lab.addHost({ name: 'laptop', ownsKey: true, programs });
  const boards = await lab.addHosts(
    Array.from({ length: nodes }, (_, at) => ({ name: `board-${String(at + 1)}`, programs })),
  );
  await found(laptop);
  await adopt(laptop, boards);
  await waitForMembers(laptop, ['laptop', ...boards.map(({ name }) => name)]);
  const ansible = await ansibleOf(laptop, boards);
  const times: (readonly [robonet: number, ansible: number])[] = [];
  for (let round = 0; round <= rounds; round += 1) {
    const value = String(round + 1);
    const set = async (): Promise<void> => {
      const { pending } = await robonetOk<{ pending: readonly string[] }>(laptop, [
        'config',
        'set',
        'tasks_per_user',
        value,
      ]);
      if (pending.length > 0) throw new Error(`the setting did not reach ${pending.join(', ')}`);
    };
    times.push([await timed(set), await timed(() => ansible('all', 'copy', `content=${value} dest=/tmp/setting`))]);
  }
  const measured = times.slice(1);
  process.stdout.write(
    `${JSON.stringify({ robonetMs: median(measured.map(([ms]) => ms)), ansibleMs: median(measured.map(([, ms]) => ms)) })}\n`,
  );
} finally {
  await lab.down();
}
