/** An app that writes all the time, with its ledger in a host path on btrfs and in a local volume without snapshots. */
import { expect, test } from 'vitest';
import { tinyImage } from './stage/container-image.ts';
import { provision, sh } from './stage/backup-site.ts';
import { useLan } from './stage/lan.ts';
import { laptopPrograms } from './stage/programs.ts';

const on = (host, script, stdin?) => sh(lan.host(host), script, stdin);
const lan = useLan(
  () => [
    { name: 'laptop', ownsKey: true, programs: laptopPrograms() },
    { name: 'a', kind: 'full' },
  ],
  () => provision(lan.host('laptop'), 'home', [lan.host('a')]),
);

/** Each ledger's file `a` is equal to its `z`, or ahead by one. restic reads the large `m` between them. */
const WRITE = `
n=1000000
while :; do
  n=$((n + 1))
  for file in /host/a /host/m /host/z /local/a /local/m /local/z; do printf $n 1<>$file; done
  sleep 0.02
done`;
const COMPOSE = `
services:
  db:
    image: localhost/tiny:1
    volumes: ['/srv/ledger:/host', 'data:/local', './write.sh:/write.sh:ro']
    command: [sh, /write.sh]
volumes: {data: {}}
x-robonet: {volumes: {data: {copies: 1}}}`;
const BACK_UP = 'robonet backup run /var/backup --on a --every 1d --system-disk';

async function expectWhole(ledger) {
  await on('laptop', `rm -rf copy; robonet backup get ${ledger} copy`);
  const [first, last] = (await on('laptop', 'cat copy/a; echo; cat copy/z')).split('\n').map(Number);
  expect([0, 1]).toContain(first - last);
}

test('a busy host path and a busy local volume are each backed up from one point in time', async () => {
  await on(
    'laptop',
    'robonet image push -',
    await tinyImage({ name: 'localhost/tiny:1', text: 'tiny', applets: ['rm'] }),
  );
  await on('a', 'truncate -s 400M disk.img; mkfs.btrfs -q disk.img; mount -o loop disk.img /srv');
  await on('a', 'mkdir /srv/ledger; head -c 24M /dev/urandom >/srv/ledger/m; echo wedding >/srv/ledger/photo');
  await on('laptop', 'mkdir ledger; cat >ledger/write.sh', WRITE);
  await on('laptop', 'cat >ledger/compose.yaml; robonet app up ledger --yes', COMPOSE);
  await on('a', 'cd /var/lib/robonet; cd $(find . -path "*/local/ledger.*/data"); head -c 24M /dev/urandom >>m');
  const leftover = '/srv/.robonet-snapshot-of-an-earlier-agent';
  await on('a', `mkdir -m 700 ${leftover}; btrfs subvolume snapshot -r /srv ${leftover}/srv`);

  expect(await on('laptop', BACK_UP)).toMatch(/About to include \/srv\/ledger of ledger on a \(24/);
  expect(await on('laptop', 'robonet backup run')).toContain('the backup is complete');
  await expectWhole('/srv/ledger');
  await expectWhole('ledger/data');
  expect(await on('a', 'ls -A /srv')).not.toContain('.robonet-snapshot');
  await on('a', 'before=$(cat /srv/ledger/a); sleep 1; [ "$(cat /srv/ledger/a)" != "$before" ]');
}, 120_000);

test('with a hold, the run names the files of the volume, and takes the host path from a snapshot', async () => {
  const inApp = (script) => on('laptop', `robonet app exec ledger -- sh -c '${script}' </dev/null`);
  await inApp('mkdir -p /tmp/balena; touch /tmp/balena/updates.lock');
  const report = await on('laptop', 'robonet backup run || echo "exit $?"');
  expect(report).toMatch(/ledger\/data\/m.* changed during the copy, and ledger was not paused[^]*exit 2$/);
  expect(report).not.toContain('/srv/ledger/');
  await expectWhole('/srv/ledger');
  expect(await on('laptop', 'robonet status --json || true')).toContain('BACKUP_INCOMPLETE');
  await inApp('rm /tmp/balena/updates.lock');
  expect(await on('laptop', 'robonet backup run')).toContain('the backup is complete');
}, 120_000);

test('a restore brings back a host path that was lost', async () => {
  await on('laptop', 'robonet app down ledger --yes');
  await on('a', 'rm -rf /srv/ledger');
  expect(await on('laptop', 'robonet backup restore ledger --yes')).toContain('restored /srv/ledger on a');
  expect(await on('a', 'cat /srv/ledger/photo')).toBe('wedding');
}, 120_000);
