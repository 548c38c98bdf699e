/** `inside.ts MINUTES`, in the lab: a container without limits fills a QEMU machine, while images load onto its slow disk. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { AppMesh, onAttic } from '#test/images/app-mesh.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { tinyImage } from '#test/lan/stage/container-image.ts';
import type { Pressure } from './run.ts';

const IMAGE_BYTES = 200_000_000;
const IMAGE_EVERY_MS = 240_000;
/** `tail` keeps the endless line in memory. */
const HOG = 'for i in 1 2 3 4; do while :; do :; done & done; while :; do busybox tail /dev/zero; sleep 5; done';
const INVOCATIONS = onAttic(
  'systemctl show -p InvocationID robonet-container-feeds.db.service robonet-container-feeds.web.service',
);
const IMAGE_COUNT = onAttic('podman images -q | sort -u | wc -l');

async function measure(mesh: AppMesh, durationMs: number): Promise<Pressure> {
  await mesh.deploy();
  const rounds = Math.ceil(durationMs / IMAGE_EVERY_MS);
  await mesh.sh('robonet image push -', await tinyImage({ name: 'localhost/hog:1', text: '' }));
  const before = (await mesh.sh(INVOCATIONS)).split(/\n+/);
  if (before.includes('InvocationID=')) throw new Error('the app left the machine before the measurement');

  // With the hog's own.
  const imagesBefore = Number(await mesh.eventually(IMAGE_COUNT)) + 1;
  await mesh.eventually(`robonet service run hog --on attic --image localhost/hog:1 --detach -- sh -c '${HOG}'`);
  await mesh.eventually(onAttic("systemctl list-units --state=running 'robonet-container-hog.[a-z]*' | grep hog"));
  const startedAt = performance.now();
  for (let round = 0; round < rounds; round += 1) {
    const image = await tinyImage({ name: `localhost/large:${round}`, text: '', padding: randomBytes(IMAGE_BYTES) });
    await mesh.eventually('robonet image push -', image);
    await mesh.eventually(`robonet service run large-${round} --on attic --image localhost/large:${round} --detach`);
    await sleep(Math.max(0, startedAt + ((round + 1) * durationMs) / rounds - performance.now()));
  }
  const status = await mesh.sh('robonet status || :');
  await mesh.sh('robonet service stop hog || :');

  const after = await mesh.eventually(INVOCATIONS);
  const kills = (await mesh.eventually(onAttic('journalctl -k -o cat | grep -F oom-kill: || :'))).split('\n');
  process.stderr.write(`${status}\n${await mesh.eventually(onAttic('robonet events --limit 100'))}\n`);
  return {
    containersRestarted: before.filter((id) => !after.includes(id)).length,
    hasMoved: (await mesh.holder()) !== 'attic',
    agentKills: kills.filter((line) => /task_memcg=[^,]*\/robonet\.service/.test(line)).length,
    agentRestarts: Number(await mesh.eventually(onAttic('systemctl show --value -p NRestarts robonet'))),
    hogKills: kills.filter((line) => /task_memcg=[^,]*container-hog/.test(line)).length,
    imagesLoaded: Number(await mesh.eventually(IMAGE_COUNT)) - imagesBefore,
    isHogNamed: /killed container \S+ of hog/.test(status),
  };
}

const lab = await Lab.up();
let mesh: AppMesh | undefined;
try {
  mesh = await AppMesh.powerOn(lab, true);
  const figures = await measure(mesh, Number(process.argv[2]) * 60_000);
  process.stdout.write(`${JSON.stringify(figures)}\n`);
} finally {
  await mesh?.machine.remove();
  await lab.down();
}
