/** Inside the lab: `full-disk.ts NODES`. One app writes 10 MB/s without end, beside one that syncs a write five times a second. */
import { setTimeout as sleep } from 'node:timers/promises';
import { tinyImage } from '#test/lan/stage/container-image.ts';
import type { FullDiskFigures } from './figures.ts';
import { DISK, say, Stage } from './stage.ts';

const others = ['b', 'c'].slice(0, Number(process.argv[2]) - 1);
const IMAGE = 'localhost/tiny:1';
const FREE_MEGABYTES = 1_300;
const AFTERMATH_MS = 15_000;
const FILES = { volume: '/data/app.log', 'host path': '/host/app.log', container: '/app.log' };
/** A script that writes 10 MB/s without end to the file named in /go. As process 1, it ignores SIGTERM. */
const HOG = `until [ -s /go ]; do sleep 1; done; read file </go
while :; do sleep 0.5 & busybox dd if=/dev/zero bs=1000000 count=5 >>$$file 2>/dev/null; wait; done`;
const WRITER = `while sleep 0.2; do
if dd if=/dev/zero of=data/log bs=4k count=1 oflag=append conv=notrunc,fsync status=none; then echo written; else echo failed; fi; done`;

await Stage.run(['a', ...others], 'counted', async (stage) => {
  const sh = (script: string, stdin: Buffer | string = ''): Promise<string> =>
    stage.host('a').check(['sh', '-ec', script], { stdin, timeoutMs: 180_000 });
  const freeBytes = async (name: string): Promise<number> =>
    Number(await stage.host(name).check(['sh', '-c', `df --output=avail -B1 ${DISK} | tail -1`]));
  const leastFreeBytes = async (): Promise<number> => Math.min(...(await Promise.all(['a', ...others].map(freeBytes))));
  for (const host of stage.lab.hosts)
    await host.check(['fallocate', '-l', String((await freeBytes(host.name)) - FREE_MEGABYTES * 1e6), `${DISK}/other`]);
  await sh(`mkdir -p ${DISK}/host /root/hog`);
  const image = await tinyImage({ name: IMAGE, text: 'tiny' });
  await stage.until('the image is stored', () => sh('robonet image push -', image), 2_000);
  // A host path would keep the app on one node.
  const volumes = ['data:/data', ...(others.length === 0 ? [`${DISK}/host:/host`] : [])];
  const compose = {
    services: { hog: { image: IMAGE, entrypoint: ['sh', '-c', HOG], volumes } },
    volumes: { data: {} },
  };
  await sh('cat >/root/hog/compose.yaml; robonet app up /root/hog --yes', JSON.stringify(compose));
  await sh(`robonet service run writer --volume data -- sh -c '${WRITER}'`);
  const holder = await stage.holderOf('hog');
  await stage.replicated('writer');
  await stage.move('writer', holder.name);
  await stage.replicated('hog');

  const rows: FullDiskFigures[] = [];
  for (const [place, file] of Object.entries(FILES).slice(0, others.length === 0 ? undefined : 1)) {
    const since = `--since=@${Math.floor(Date.now() / 1_000)}`;
    await sh(`robonet app exec hog hog -- sh -c 'echo ${file} >/go'`);
    const status = (): Promise<string> => sh('robonet status || true');
    const isStopped = async (): Promise<boolean> =>
      (await stage.api.call('status.checked', {})).problems.some(({ code }) => code === 'SERVICE_FILLS_DISK');
    await stage.until('the app is stopped', isStopped, 3_000, 150_000);
    await sleep(AFTERMATH_MS);
    const report = await status();
    say(`${report}\n${await sh('robonet volume list')}`);
    const hasMoved = (await stage.holderOf('hog')) !== holder;
    const leftBytes = await leastFreeBytes();
    const deletion = /`(robonet volume prune [^`]*)`/.exec(report)?.[1];
    say(await sh(deletion === undefined ? `rm -f ${DISK}/host/app.log` : `${deletion} --yes`));
    await stage.until(
      'the space has returned',
      async () => (await leastFreeBytes()) > 0.85e6 * FREE_MEGABYTES,
      2_000,
      90_000,
    );
    await sh('robonet app start hog');
    const log = (await holder.check(['journalctl', '-o', 'cat', '-u', 'robonet-service-writer', since])).split('\n');
    const count = (word: string): number => log.filter((line) => line === word).length;
    rows.push({
      nodes: 1 + others.length,
      place,
      written: count('written'),
      failed: count('failed'),
      hasMoved,
      leftBytes,
    });
    say(JSON.stringify(rows.at(-1)));
  }
  return rows;
});
