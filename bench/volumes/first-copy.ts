/** Inside the lab: `first-copy.ts MEGABYTES ROUNDS`. Copies one snapshot to a standby, and then with `btrfs send` through ssh. */
import { POOL } from '#agent/features/deploy/volumes/disk/calls.ts';
import { median } from '#bench/statistics.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { SQLITE } from './database.ts';
import { DISK, say, Stage } from './stage.ts';

const [megabytes = 2_000, rounds = 3] = process.argv.slice(2).map(Number);
const COPY_MS_MAX = 900_000;
const POLL_MS = 250;

const sh = (host: Host, script: string, stdin = ''): Promise<string> =>
  host.check(['bash', '-eo', 'pipefail', '-c', script], { stdin, timeoutMs: COPY_MS_MAX });

await Stage.run(['a', 'b'], 'machine', async (stage) => {
  await stage.startDatabase('db', SQLITE, ['a', 'b']);
  const holder = await stage.holderOf('db');
  const standby = stage.host(holder.name === 'a' ? 'b' : 'a');
  const key = await sh(holder, `ssh-keygen -q -t ed25519 -N '' -f ${DISK}/key; cat ${DISK}/key.pub`);
  await sh(standby, 'cat >>~admin/.ssh/authorized_keys', key);
  const ssh = `ssh -i ${DISK}/key -o StrictHostKeyChecking=accept-new admin@${standby.address}`;
  const rates = { robonet: [] as number[], ssh: [] as number[] };
  for (let round = 0; round < rounds; round += 1) {
    const source = `${POOL}/source-${round}`;
    await sh(
      holder,
      `btrfs subvolume create ${source}; head -c ${megabytes}000000 /dev/urandom >${source}/random
      btrfs property set ${source} ro true; sync -f ${source}`,
    );
    // A reflink makes all of the data appear in one snapshot.
    await sh(holder, `cp --reflink=always ${source}/random "$(echo ${POOL}/db.*/live-*/data)/random-${round}"`);
    rates.robonet.push((1_000 * megabytes) / (await replicationMs(stage)));
    const startedAt = performance.now();
    await sh(holder, `btrfs send -q ${source} | ${ssh} 'sudo btrfs receive -q ${POOL} && sudo sync -f ${POOL}'`);
    rates.ssh.push((1_000 * megabytes) / (performance.now() - startedAt));
    say(`MB/s: roboNet ${rates.robonet[round]?.toFixed(0)}, ssh ${rates.ssh[round]?.toFixed(0)}`);
  }
  return { robonet: median(rates.robonet), ssh: median(rates.ssh) };
});

/**
 * Returns the time until the standby has everything that was written before the call, including the wait for the next
 * snapshot.
 */
async function replicationMs(stage: Stage): Promise<number> {
  const changedAt = performance.now();
  const hasChange = async (): Promise<boolean> => {
    const waitedMs = performance.now() - changedAt;
    return ((await stage.viewOf('db')).copies[0]?.ageMs ?? Infinity) < waitedMs;
  };
  await stage.until('the standby has the data', hasChange, POLL_MS, COPY_MS_MAX);
  return performance.now() - changedAt;
}
