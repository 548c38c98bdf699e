/** `inside.ts MEBIBYTES INTERRUPTIONS PART…`, in the lab. Both programs run on the node, and read the same random data. */
import { once } from 'node:events';
import { watch } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Lab } from '#test/lan/lab/lab.ts';
import {
  blankNode,
  CATEGORIES,
  deployExample,
  destroy,
  eventually,
  provision,
  sh,
  siteHosts,
  startS3,
} from '#test/lan/stage/backup-site.ts';
import { type Comparison, type Cost, type Figures, linesOf } from './figures.ts';

const mebibytes = Number(process.argv[2]);
const interruptions = Number(process.argv[3]);
const parts = process.argv.slice(4);
const FILE_MEBIBYTES = 100;

const lab = await Lab.up();
const [laptop, nas, node] = await lab.addHosts([...siteHosts(), blankNode('a')]);
if (laptop === undefined || nas === undefined || node === undefined) throw new Error('a host is missing');

const costOf = async (script: string): Promise<Cost> => {
  const received = async (): Promise<number> =>
    Number(await sh(nas, `awk '/:/ && !/ lo:/ { sum += $2 } END { printf "%.0f", sum }' /proc/net/dev`));
  await sh(node, 'sync');
  const before = await received();
  const startedAt = performance.now();
  await sh(node, script);
  return { seconds: (performance.now() - startedAt) / 1_000, bytes: (await received()) - before };
};

/**
 * Times a first and a second backup with roboNet and with restic. In between, 1 MiB changes in each file of 100 MiB, at
 * an offset that no chunk or block is aligned with.
 */
const compareWithRestic = async (): Promise<Figures> => {
  const eachFile = `for n in $(seq ${mebibytes / FILE_MEBIBYTES}); do`;
  await sh(
    node,
    `mkdir data; ${eachFile} head -c ${FILE_MEBIBYTES}M /dev/urandom >data/random-$n; done
robonet volume import bench/data data; rm -r data`,
  );
  const folder = await sh(node, 'ls -d /run/robonet-volumes/pool/bench.*/live-*/data');
  const restic = `. ./s3.env; RESTIC_PASSWORD=bench restic -r s3:$AWS_ENDPOINT_URL/bucket/restic`;
  await sh(node, `${restic} init`);
  const both = async (): Promise<Comparison> => ({
    ours: await costOf('robonet backup run s3://bucket/speed --credentials s3.env'),
    restic: await costOf(`${restic} backup ${folder}`),
  });
  const first = await both();
  await sh(
    node,
    `${eachFile} dd if=/dev/urandom of=${folder}/random-$n bs=1M count=1 iflag=fullblock oflag=seek_bytes seek=$((n * 4444441)) conv=notrunc; done`,
  );
  const second = await both();
  if (second.ours.bytes < (mebibytes / FILE_MEBIBYTES) * 2 ** 20) throw new Error('the backup missed the change');
  await sh(laptop, 'robonet volume remove bench --yes');
  await sh(nas, 'rm -r /srv/s3/bucket/*');
  return { first, second };
};

/**
 * Interrupts backups over SFTP, which leaves partial files, and counts the backups that then fail to restore. Each run
 * is killed with its rclone, at a random time after its first write.
 */
const interrupt = async (): Promise<Figures> => {
  const target = `admin@${nas.address}:cut`;
  const change =
    'head -c 1M /dev/urandom | tee small/file | robonet store put - file >/dev/null; robonet volume import small/data small >/dev/null';
  const backup = `robonet backup run ${target}`;
  const kept: { readonly at: string; readonly hash: string }[] = [];
  let runMs = 0;
  const complete = async (): Promise<void> => {
    await sh(laptop, change);
    const startedAt = performance.now();
    await sh(laptop, backup);
    runMs = performance.now() - startedAt;
    kept.push({ at: new Date().toISOString(), hash: await sh(laptop, 'sha256sum <small/file') });
  };
  await sh(laptop, `mkdir small; ssh-keyscan ${nas.address} >>.ssh/known_hosts 2>/dev/null`);
  await complete();
  await complete();
  let runs = 0;
  while (runs < interruptions) {
    // Every fifth run starts anew, and the others resume.
    if (runs % 5 === 0) await sh(laptop, change);
    const watcher = watch(nas.path('/home/admin/cut/expected'));
    const running = sh(
      laptop,
      `setsid ${backup} --keep 1000 --bandwidth 4M >log 2>&1 & echo $! >pid; wait $! 2>/dev/null && echo 0 || echo $?`,
    );
    await Promise.race([once(watcher, 'change'), running]).finally(() => watcher.close());
    await Promise.race([sleep(Math.random() * runMs), running]);
    await sh(laptop, 'kill -KILL -- -$(cat pid) || true');
    const code = await running;
    if (code.endsWith('137')) runs += 1;
    else if (code === '0') await sh(laptop, change);
    else throw new Error(await sh(laptop, 'cat log'));
  }
  await complete();
  let failed = 0;
  for (const { at, hash } of kept) {
    const restore = `robonet backup restore --from ${target} --as-of ${at} --yes`;
    const script = `{ ${restore} && ${restore} --volume small; } >log 2>&1 || cat log
robonet store get file - | sha256sum; robonet volume export small/data - 2>/dev/null | tar -xO ./file | sha256sum`;
    const output = await sh(laptop, script).catch(String);
    if (output === `${hash}\n${hash}`) continue;
    process.stderr.write(`${output}\n`);
    failed += 1;
  }
  await sh(laptop, 'robonet volume remove small --yes; robonet store rm file');
  return { interrupted: { runs, generations: kept.length, failed } };
};

/**
 * Times the restore of the example app onto a blank machine, from the start of provisioning. The machine has Podman,
 * and the registry is off.
 */
const restoreExample = async (): Promise<Figures> => {
  await deployExample(laptop, nas);
  await sh(
    laptop,
    `robonet app exec feeds db -- sh -c 'head -c ${(mebibytes / 2) * 2 ** 20} /dev/urandom >/var/lib/postgresql/data/padding'
robonet backup run s3://bucket/home --credentials s3.env --include images`,
  );
  await destroy(laptop, nas, [node]);
  const blank = await lab.addHost(blankNode('new'));
  const startedAt = performance.now();
  await provision(laptop, 'second', [blank]);
  await sh(laptop, 'robonet backup restore --from s3://bucket/home --key-file recovery.key --yes');
  await eventually(nas, `${CATEGORIES} | grep 'Before the fire'`);
  return { restoreSeconds: (performance.now() - startedAt) / 1_000 };
};

try {
  await Promise.all([provision(laptop, 'home', [node]), startS3(nas, [laptop, node])]);
  await sh(laptop, 'robonet backup key');
  const figures: Figures = {};
  for (const [part, measure] of Object.entries({
    speed: compareWithRestic,
    interruptions: interrupt,
    restore: restoreExample,
  })) {
    if (!parts.includes(part)) continue;
    const measured = await measure();
    for (const line of linesOf(measured, mebibytes))
      process.stderr.write(`[${process.uptime().toFixed(0)} s] ${line}\n`);
    Object.assign(figures, measured);
  }
  process.stdout.write(`${JSON.stringify(figures)}\n`);
} finally {
  await lab.down();
}
