import { expect, test } from 'vitest';
import { CONVERT } from '#agent/features/deploy/volumes/disk/shell/scripts.ts';
import { waitFor } from './lab/wait-for.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { podmanPackages } from './stage/podman-packages.ts';
import { laptopPrograms } from './stage/programs.ts';

const sh = async (script, host = 'laptop', stdin?) =>
  (await lan.host(host).check(['bash', '-ec', script], { timeoutMs: 300_000, stdin })).trim();
const eventually = (script, host?) =>
  waitFor(script, { withinMs: 180_000, everyMs: 2_000, evidence: lan.evidence }, () =>
    sh(script, host).then(() => true),
  );
const statusSays = (text) => eventually(`s=$(robonet status --verbose || :); echo "$s" >&2; grep -q '${text}' <<<"$s"`);
const provision = (names, options = '') =>
  sh(
    `provision ${names.map((name) => `admin@${lan.host(name).address}`).join(' ')} ${options} --accept-new --yes 2>&1`,
  );
const starts = () => sh('robonet volume export jotter/data - | tar xO ./starts | xargs');

const APP = `services:
  web:
    image: localhost/tiny:1
    restart: always
    mem_limit: 32m
    environment: {WORD: "\${WORD}"}
    command: [sh, -c, 'echo $$WORD >>/data/starts; sleep 9999']
    volumes: [data:/data]
volumes: {data: }
`;

const lan = useLan(
  () => [
    { name: 'laptop', ownsKey: true, programs: laptopPrograms() },
    ...['a', 'b', 'c'].map((name) => ({ name, kind: 'full' })),
  ],
  async () => {
    await provision(['a'], '--found home');
    await sh(
      'robonet image push -',
      'laptop',
      await tinyImage({ name: 'localhost/tiny:1', text: '', padding: Buffer.alloc(1_000_000) }),
    );
  },
);

test('new nodes can take over an app with private values after `provision` and one restart', async () => {
  await sh(
    'mkdir /srv/jotter; cd /srv/jotter; cat >compose.yaml; echo WORD=hush >.env; robonet app up --yes',
    'laptop',
    APP,
  );
  await statusSays('jotter stops if a fails: no other node is online');
  expect(await provision(['b', 'c'])).toContain('b can now read app.jotter.');
  await statusSays('robonet app restart jotter');
  await sh('robonet app restart jotter');
  await statusSays('jotter survives the failure of any one node');
}, 600_000);

test('an agent that waits 25 s for its disk keeps its lease', async () => {
  // A write to a frozen file system sleeps as it does on a busy one.
  await sh(
    `truncate -s 1G /srv/state.img; mkfs.btrfs -q /srv/state.img; mount -o loop /srv/state.img /mnt; systemctl stop robonet
    tar c -C /var/lib/robonet --exclude=./features/volumes/data . | tar x -C /mnt; mkdir /mnt/features/volumes/data
    mount --make-private /mnt; mount --bind /var/lib/robonet/features/volumes/data /mnt/features/volumes/data
    mount --rbind /mnt /var/lib/robonet; systemctl start robonet`,
    'a',
  );
  await statusSays('jotter survives the failure of any one node');
  const before = await starts();
  const stall = `sleep 12; fsfreeze -f /mnt; trap 'fsfreeze -u /mnt' EXIT; timeout 5 robonet kv put a 1 >/dev/null 2>&1 &
    sleep 25; cut -d' ' -f3 /proc/$(systemctl show --value -p MainPID robonet)/stat`;
  expect(await sh(stall, 'a')).toBe('D');
  await statusSays('jotter survives the failure of any one node');
  await sh('sleep 12');
  expect(await starts()).toBe(before);
  expect(await sh('robonet events --limit 200', 'a')).not.toMatch(/was (killed|paused)/);
}, 600_000);

test('`status` names a container that ran out of memory', async () => {
  await sh('robonet app exec jotter web -- busybox dd if=/dev/zero of=/dev/null bs=100M count=1 || :');
  await statusSays('container web of jotter ran out of memory');
  await sh(
    'robonet service run glutton --image localhost/tiny:1 --memory 16M --detach -- busybox dd if=/dev/zero of=/dev/null bs=50M count=1',
  );
  await statusSays('of glutton ran out of memory');
  await sh('robonet service stop glutton');
}, 300_000);

test('the container that takes the last memory of a node is killed and named', async () => {
  const before = await starts();
  await sh(`robonet service run hog --on a --image localhost/tiny:1 -- \
    sh -c 'busybox dd if=/dev/zero bs=150M count=1 | sleep 9999'`);
  // Lab hosts share this machine's memory, so the shortage is staged.
  await sh(
    `sed -E 's/^(MemAvailable|SwapFree):.*/\\1: 50000 kB/' /proc/meminfo >/run/meminfo
    mount --bind /run/meminfo /proc/meminfo; trap 'umount -l /proc/meminfo' EXIT
    timeout 30 sh -c 'until [ -s /run/robonet/memory-guard.kills ]; do sleep 0.2; done'`,
    'a',
  );
  await statusSays('roboNet killed container .* of hog');
  await sh('robonet service stop hog');
  expect(await starts()).toBe(before);
}, 300_000);

test('one command retires the first node', async () => {
  const before = await starts();
  expect(await sh('robonet node retire a --yes')).toContain('a is no longer a member');
  await eventually('robonet app list --check');
  expect(await starts()).toBe(`${before} hush`);
}, 600_000);

test('a reinstalled node offers the volumes on its old disk, also from a converted pool, and they get standbys', async () => {
  const before = await starts();
  const { holder } = JSON.parse(await sh('robonet volume show jotter --json')).volumes[0];
  const old = '/mnt/robonet/0123456789ab/volumes/data';
  await sh('robonet app down jotter');
  await sh(
    `truncate -s 2G /srv/usb.img; mkfs.btrfs -q /srv/usb.img; mount -o loop /srv/usb.img /mnt; mkdir -p ${old}
    pool=/run/robonet-volumes/pool; fsfreeze -f $pool; cp --sparse=always /var/lib/robonet/features/volumes/data/pool.img /srv; fsfreeze -u $pool
    btrfstune -f -m /srv/pool.img; mount -o loop /srv/pool.img /media; mv /media/jotter.* /media/wiki.0123456789ab; umount /media`,
    holder,
  );
  // This kernel mounts no larger sectors, so the script is told that 4 KiB is too large.
  await sh(
    'before=$(stat -c %i /srv/pool.img); sh -euc "$(cat)" sh /srv/pool.img /run/convert/pool; test $(stat -c %i /srv/pool.img) != $before',
    holder,
    CONVERT.replace(/-gt "\$\{sector_bytes:\?\}"/, '-gt 0'),
  );
  await sh(`mv /srv/pool.img ${old}`, holder);
  await statusSays(`robonet volume recover --on ${holder}`);
  await sh(`robonet volume recover --on ${holder}`);
  expect(await sh('robonet volume export wiki/data - | tar xO ./starts | xargs')).toBe(before);
  await eventually('robonet volume list | grep "wiki/data .* old"');
}, 600_000);

test('`node prepare` gives a blank node the packages, private values and certificate of an app', async () => {
  await sh(`cd /srv/jotter; sed -i 's/^    mem_limit.*/    ports: ["8080:8080"]/; s/sleep 9999/busybox httpd -f -p 8080/' compose.yaml
    robonet app up --yes; robonet name certificate jotter --on b --on c`);
  await lan.lab.addHost({ name: 'd', kind: 'booted', alterations: [await podmanPackages()] });
  await provision(['d']);
  expect(await sh('robonet node prepare d --yes 2>&1')).toMatch(
    /install Podman.* read the passwords of jotter.*https-jotter/,
  );
  await sh('podman --version; btrfs --version; arping -V', 'd');
  await eventually('robonet node prepare d --dry-run | grep "nothing to do"');
}, 900_000);
