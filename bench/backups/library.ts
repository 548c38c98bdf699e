/** `library.ts FILES`, in the lab: scheduled backups to S3 of a volume with that many files of 50 kB, beside restic alone. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { VolumeView } from '#agent/features/deploy/volumes/public/schemas.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { eventually, provision, s3Server, sh } from '#test/lan/stage/backup-site.ts';
import { laptopPrograms } from '#test/lan/stage/programs.ts';

const files = Number(process.argv[2]);
const FILE_BYTES = 50_000;
const FOLDER_FILES = 500;
const ROUNDS = files < 10_000 ? 1 : 3;
const BACKUP = 'robonet backup run s3://bucket/mesh --on a';
const LIVE = 'cd /run/robonet-volumes/pool/photos.*/live-*/data';
/**
 * A wrapper around restic that records how many bytes of the files it read. A new snapshot has no page in the cache, so
 * the pages that are cached afterwards were read.
 */
const COUNTING_RESTIC = `#!/bin/sh -e
/usr/bin/restic "$@"
[ $1 = features ] || find data -type f -exec fincore --bytes --noheadings --output RES {} + >>/dev/shm/read`;

const lab = await Lab.up();
const rclone = '/usr/bin/rclone';
const programs = { rclone, fincore: '/usr/bin/fincore' };
const [laptop, a, b, voter] = await lab.addHosts([
  { name: 'laptop', ownsKey: true, programs: { ...laptopPrograms(), rclone } },
  { name: 'a', kind: 'full', programs },
  { name: 'b', kind: 'full', programs },
  { name: 'voter', kind: 'booted' },
]);
if (laptop === undefined || a === undefined || b === undefined || voter === undefined)
  throw new Error('a host is missing');
/** The S3 server's folder. It is on a real disk, because the lab's hosts are in memory. */
const served = mkdtempSync('/var/tmp/robonet-bench-');
const lines: string[] = [];
const report = (line: string): void => {
  lines.push(line);
  process.stderr.write(`[${process.uptime().toFixed(0)} s] ${line}\n`);
};
const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`;
const median = (values: number[]): number => values.toSorted((x, y) => x - y)[Math.floor(values.length / 2)] ?? NaN;

async function secondsOf(host: Host, script: string): Promise<number> {
  const startedAt = performance.now();
  await sh(host, script);
  return (performance.now() - startedAt) / 1_000;
}

/** Runs a script, and describes its duration and the peak growth of the memory (PSS) of all processes on node `a`. */
const withMemory = async (host: Host, script: string): Promise<string> => {
  const sizeOf = (pid: number): number => {
    try {
      return 1_024 * Number(/^Pss:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))?.[1] ?? 0);
    } catch {
      return 0; // it has ended
    }
  };
  const startedAt = performance.now();
  const large = new Map<number, { command: string; fromMs: number; untilMs: number; bytes: number }>();
  const sample = async (): Promise<number> => {
    const untilMs = Math.round(performance.now() - startedAt);
    let sum = 0;
    for (const { pid, command } of await a.processes()) {
      const bytes = sizeOf(pid);
      const seen = large.get(pid) ?? { command: command.slice(0, 40), fromMs: untilMs, bytes };
      if (bytes > 10e6) large.set(pid, { ...seen, untilMs, bytes: Math.max(bytes, seen.bytes) });
      sum += bytes;
    }
    return sum;
  };
  const before = await sample();
  const running = secondsOf(host, script);
  let peak = before;
  while ((await Promise.race([running, sleep(250)])) === undefined) peak = Math.max(peak, await sample());
  for (const each of large.values()) process.stderr.write(`  ${JSON.stringify(each)}\n`);
  return `${megabytes(peak - before)} in ${(await running).toFixed(0)} s`;
};

const shareRead = async (holder: Host, backup: string): Promise<string> => {
  await sh(holder, 'cd /usr/local/bin; cat >restic; chmod +x restic', COUNTING_RESTIC);
  await sh(holder, `${LIVE}; echo more >>1/aaa`);
  await sh(laptop, backup);
  const bytes = Number(await sh(holder, `awk '{ sum += $1 } END { printf "%.0f", sum }' /dev/shm/read`));
  if (bytes < FILE_BYTES) throw new Error('the changed file was not counted');
  return `${(bytes / 1e3).toFixed(0)} kB, ${((100 * bytes) / (files * FILE_BYTES)).toFixed(3)} % of the volume`;
};

const downloadOf = async (script: string): Promise<string> => {
  const sent = async (): Promise<number> =>
    Number(await sh(laptop, `awk '/:/ && !/ lo:/ { sum += $10 } END { printf "%.0f", sum }' /proc/net/dev`));
  const before = await sent();
  await sh(a, `${script} | (${LIVE}; cmp - 1/photo.jpg)`);
  return megabytes((await sent()) - before);
};

const measureFaults = async (): Promise<void> => {
  const target = 's3://bucket/faulty --credentials faulty.env';
  const round = `mkdir -p small; head -c ${Math.min(files * 2_000, 20e6)} /dev/urandom >small/file
robonet store put small/file file; robonet volume import small/data small; robonet backup run ${target}
robonet store rm file; robonet backup restore --files file --yes --from ${target}; robonet backup restore --volume small --yes --from ${target}
robonet store get file - | cmp - small/file; robonet volume export small/data - | tar -xO ./file | cmp - small/file`;
  let finished = 0;
  for (let count = 0; count < ROUNDS; count += 1)
    try {
      await sh(laptop, round);
      finished += 1;
    } catch (error) {
      process.stderr.write(`${String(error)}\n`);
    }
  report(`backups with restores that finish when one request in 20 fails: ${finished} of ${ROUNDS}`);
  await sh(laptop, 'robonet volume remove small --yes; robonet store rm file || true');
};

const measureLibrary = async (): Promise<void> => {
  await sh(a, 'robonet service run photos --volume data -- sleep 36000');
  await sh(
    a,
    `${LIVE}; for n in $(seq ${Math.ceil(files / FOLDER_FILES)}); do
mkdir $n; head -c ${FOLDER_FILES * FILE_BYTES} /dev/urandom | split -a 3 -b ${FILE_BYTES} - $n/; done
head -c 4000000 /dev/urandom >1/photo.jpg; sync -f .`,
  );
  // The command that makes a schedule does not wait for a long run.
  const first = `${BACKUP} --every 1d --credentials s3.env; ${BACKUP}`;
  report(`memory of the first backup: ${await withMemory(laptop, first)}`);

  // restic alone continues a copy of that repository, with a key of its own making and a warm cache.
  execFileSync('cp', ['-al', `${served}/bucket/mesh/restic/volumes`, `${served}/bucket/alone`]);
  const password = await sh(
    laptop,
    String.raw`grep -ohE '([0-9a-f]{8}-){7}[0-9a-f]{8}' .config/robonet/recovery-*.key | sed -n 1p`,
  );
  const restic =
    '. ~/s3.env; RESTIC_PASSWORD=${password:-alone} /usr/bin/restic -q -r s3:$AWS_ENDPOINT_URL/bucket/alone';
  await eventually(a, `password=${password}; ${restic} key add --new-password-file <(echo alone)`);
  const alone = `${LIVE}/..; ${restic} backup data`;
  await sh(a, `${alone} --parent ${readdirSync(`${served}/bucket/alone/snapshots`).join()}`);
  const ours: number[] = [];
  const theirs: number[] = [];
  for (let count = 0; count < ROUNDS; count += 1) {
    await sh(a, `${LIVE}; echo more >>1/aaa`);
    ours.push(await secondsOf(laptop, BACKUP));
    theirs.push(await secondsOf(a, alone));
  }
  const ratio = (median(ours) / median(theirs)).toFixed(2);
  report(`after one file changed: ${median(ours).toFixed(1)} s; restic ${median(theirs).toFixed(1)} s; ratio ${ratio}`);
  await sh(a, `${LIVE}; echo more >>1/aaa`);
  report(`memory of such a run: ${await withMemory(laptop, BACKUP)}; restic ${await withMemory(a, alone)}`);
  report(`file contents read in such a run: ${await shareRead(a, BACKUP)}`);
  const fetch = 'robonet backup get photos/data/1/photo.jpg -';
  const dump = `${restic} --no-cache dump latest /data/1/photo.jpg`;
  report(`downloaded for a photo of 4 MB: ${await downloadOf(fetch)}; restic ${await downloadOf(dump)}`);
};

const measureFailover = async (): Promise<void> => {
  const until = (what: string, isMet: (volume: VolumeView) => boolean): Promise<unknown> =>
    waitFor(what, { withinMs: 900_000, everyMs: 3_000 }, async () => {
      const printed = await laptop.check(['robonet', 'volume', 'list', '--json']);
      return (JSON.parse(printed) as { volumes: VolumeView[] }).volumes.find(isMet);
    });
  await sh(laptop, `provision admin@${b.address} admin@${voter.address} --accept-new --yes`);
  // The service started on one node, and so without the sync gate.
  await eventually(laptop, '{ robonet status --verbose || true; } | grep "app restart photos"');
  await sh(laptop, 'robonet app restart photos --yes');
  await until('b can take over', ({ pinned, copies }) => pinned === null && (copies[0]?.ageMs ?? Infinity) < 10_000);
  await a.powerCut();
  await until('b has taken over', ({ holder, state }) => holder === 'b' && state === 'ready');
  await eventually(b, `pgrep -fx '.*sleep 36000'; ${LIVE}`);
  const byHand = 'robonet backup run s3://bucket/mesh --credentials s3.env';
  // The kernel may evict pages during a long read.
  report(`file contents read after a power cut of the holder: at least ${await shareRead(b, byHand)}`);
};

try {
  mkdirSync(`${served}/bucket`);
  // With hashes, the server would read every pack for a listing.
  const options = ['--addr=:9000', '--auth-key=benchkey,benchsecret', '--etag-hash=', '--dir-cache-time=5s', '-q'];
  laptop.startOnNetwork([s3Server(), 'serve', 's3', served, ...options], { timeoutMs: 3_600_000 });
  laptop.startOnNetwork([process.execPath, 'test/kit/faulty-proxy.ts', '9000', '9001', '20'], { timeoutMs: 3_600_000 });
  const keys = 'export AWS_ACCESS_KEY_ID=benchkey\nexport AWS_SECRET_ACCESS_KEY=benchsecret\n';
  for (const host of [laptop, a])
    for (const [name, port] of Object.entries({ s3: 9_000, faulty: 9_001 }))
      await sh(host, `cat >${name}.env`, `${keys}export AWS_ENDPOINT_URL=http://${laptop.address}:${port}\n`);
  await provision(laptop, 'home', [a]);
  await measureFaults();
  await measureLibrary();
  await measureFailover();
  process.stdout.write(`${JSON.stringify(lines)}\n`);
} finally {
  await lab.down();
  rmSync(served, { recursive: true, force: true });
}
// The servers end with the lab's namespace.
process.exit();
