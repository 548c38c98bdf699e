/** A container without limits fills a QEMU machine, while images load onto its slow disk. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { type AppMesh, CATEGORIES, onAttic } from '#test/images/app-mesh.ts';
import { tinyImage } from '#test/lan/stage/container-image.ts';
import type { Pressure } from './run.ts';

const IMAGE_BYTES = 200_000_000;
/**
 * How much of each image is random; the rest is zeros. An emulated agent receives under 1 MB/s, so a fully random image
 * would leave the disk idle.
 */
const RANDOM_BYTES = 5_000_000;
const IMAGE_EVERY_MS = 240_000;
const REQUEST_EVERY_MS = 20_000;
/** A script that exhausts the CPU and the memory. `tail` keeps the endless line of /dev/zero in memory. */
const HOG = 'for i in 1 2 3 4; do while :; do :; done & done; while :; do busybox tail /dev/zero; sleep 5; done';
const INVOCATIONS = onAttic(
  'systemctl show -p InvocationID robonet-container-feeds.db.service robonet-container-feeds.web.service',
);
const IMAGE_COUNT = onAttic('podman images -q | sort -u | wc -l');
const KILLS = onAttic(`journalctl -k -o cat | grep -F oom-kill: || :
journalctl -u robonet-memory-guard -o cat | grep '^killed' || :`);

const say = (text: string): void => void process.stderr.write(`${text}\n`);

/**
 * Pushes and runs large images until `endsAt`. Each is loaded before the next is pushed, and a failed step is repeated.
 */
async function loadImages(mesh: AppMesh, endsAt: number): Promise<void> {
  const leftMs = (): number => Math.max(0, endsAt - performance.now());
  const repeat = async (command: string, stdin?: Uint8Array): Promise<void> => {
    while (leftMs() > 0) {
      try {
        await mesh.sh(`timeout ${Math.ceil(leftMs() / 1_000) + 1} ${command}`, stdin);
        return;
      } catch (error) {
        say(String(error).slice(-300));
        await sleep(Math.min(REQUEST_EVERY_MS, leftMs()));
      }
    }
  };
  while (leftMs() > 0) {
    const period = sleep(Math.min(IMAGE_EVERY_MS, leftMs() + 1_000));
    const service = `large-${randomBytes(3).toString('hex')}`;
    const name = `localhost/${service}:1`;
    const padding = Buffer.concat([randomBytes(RANDOM_BYTES)], IMAGE_BYTES);
    await repeat('robonet image push -', await tinyImage({ name, text: '', padding }));
    await repeat(`robonet service run ${service} --on attic --image ${name} --detach`);
    await repeat(`robonet service list | grep -E '^${service} +1/1'`);
    // The stop command fails if the busy machine confirms it late, although the service is gone.
    await repeat(`robonet service stop ${service} || :`);
    await period;
  }
}

async function useApp(mesh: AppMesh, endsAt: number): Promise<Pick<Pressure, 'failedRequests' | 'requests'>> {
  const counts = { requests: 0, failedRequests: 0 };
  while (performance.now() < endsAt) {
    const seconds = await mesh.sh(`${CATEGORIES} -o /dev/null -w '%{time_total}'`).catch((error: unknown) => {
      say(String(error).slice(0, 400));
    });
    counts.requests += 1;
    if (seconds === undefined) counts.failedRequests += 1;
    const left = Math.round((endsAt - performance.now()) / 1_000);
    say(`== ${left} s left; the app ${seconds === undefined ? 'did not respond' : `responded in ${seconds} s`}`);
    await sleep(REQUEST_EVERY_MS);
  }
  return counts;
}

export async function measure(mesh: AppMesh, durationMs: number): Promise<Pressure> {
  await mesh.eventually('robonet image push -', await tinyImage({ name: 'localhost/hog:1', text: '' }));
  const before = (await mesh.eventually(INVOCATIONS)).split(/\n+/);
  if (before.includes('InvocationID=')) throw new Error('the app left the machine before the measurement');

  // Add one for the image of the container that exhausts the machine.
  const imagesBefore = Number(await mesh.eventually(IMAGE_COUNT)) + 1;
  await mesh.machine.throttleDisk();
  await mesh.eventually(`robonet service run hog --on attic --image localhost/hog:1 --detach -- sh -c '${HOG}'`);
  await mesh.eventually(onAttic("systemctl list-units --state=running 'robonet-container-hog.[a-z]*' | grep hog"));
  const endsAt = performance.now() + durationMs;
  const [counts] = await Promise.all([useApp(mesh, endsAt), loadImages(mesh, endsAt)]);
  const status = await mesh.sh('robonet status || :');
  await mesh.sh('robonet service stop hog || :');

  const after = await mesh.eventually(INVOCATIONS);
  const kills = (await mesh.eventually(KILLS)).split('\n');
  say([status, ...kills, await mesh.eventually(onAttic('robonet events --limit 100'))].join('\n'));
  return {
    ...counts,
    containersRestarted: before.filter((id) => !after.includes(id)).length,
    hasMoved: (await mesh.holder()) !== 'attic',
    agentKills: kills.filter((line) => /task_memcg=[^,]*\/robonet\.service/.test(line)).length,
    agentRestarts: Number(await mesh.eventually(onAttic('systemctl show --value -p NRestarts robonet'))),
    hogKills: kills.filter((line) => /(?:task_memcg=|^killed)[^,]*container-hog/.test(line)).length,
    imagesLoaded: Number(await mesh.eventually(IMAGE_COUNT)) - imagesBefore,
    isHogNamed: /killed container \S+ of hog/.test(status),
  };
}
