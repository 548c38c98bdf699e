/** `inside.ts SECONDS`, in the lab: five nodes with a Compose app, its replicated volume and its name. */
import { setTimeout as sleep } from 'node:timers/promises';
import { dropFromPageCache, memoryOf } from '#bench/process-memory.ts';
import { processorMs } from '#bench/processor-time.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { APP_USE } from '#test/lan/mishaps/app.ts';
import { formMesh, mishapHosts } from '#test/lan/mishaps/mesh.ts';
import { adopt, agentPid } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';
import type { IdleNode } from './run.ts';

const idleMs = Number(process.argv[2]) * 1_000;

dropFromPageCache(robonetProgram());
const lab = await Lab.up();
try {
  await lab.addHosts(mishapHosts());
  const mesh = await formMesh(lab);
  await adopt(mesh.laptop, [await lab.addHost({ name: 'spare', programs: { robonet: robonetProgram() } })]);
  await APP_USE.setUp?.(mesh);
  await waitFor('the app answers under its name', { withinMs: 120_000, everyMs: 1_000 }, () =>
    APP_USE.use(mesh.laptop, 'first').then(() => true),
  );
  await sleep(idleMs / 2);
  const nodes = await Promise.all(
    lab.hosts.map(async (host): Promise<IdleNode> => {
      const pid = (await agentPid(host)) ?? 0;
      const before = processorMs([pid]);
      await sleep(idleMs / 2);
      return { name: host.name, ...memoryOf(pid), cpuPercent: (100 * (processorMs([pid]) - before)) / (idleMs / 2) };
    }),
  );
  process.stdout.write(`${JSON.stringify(nodes)}\n`);
} finally {
  await lab.down();
}
