/** Volumes on small USB disks that fill up and lose data, and their backups. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

const COPY = '/run/robonet-volumes/pool/db.*';
const DATA = `$(echo ${COPY}/live-*/data)`;

const sh = async (script, host = 'keeper') =>
  (await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 120_000 })).trim();
const eventually = (script, host?) =>
  waitFor(script, { withinMs: 150_000, everyMs: 2_000, evidence: lan.evidence }, () =>
    sh(script, host).then(() => true),
  );
const reported = (pattern) => eventually(`{ robonet status || true; } | grep -E '${pattern}'`);
const holderAndStandby = async () =>
  (await sh('robonet volume list')).match(/db\/data +a /) ? ['a', 'b'] : ['b', 'a'];
const replicated = (standby, check) =>
  eventually(`cd "$(ls -dv ${COPY}/snapshots/*[0-9] | tail -1)/data"; ${check}`, standby);

const lan = useLan(
  () => [
    ...['keeper', 'fresh'].map((name) => ({
      name,
      kind: name === 'fresh' ? 'full' : 'booted',
      programs: { robonet: robonetProgram() },
    })),
    ...['a', 'b'].map((name) => ({
      name,
      kind: 'full',
      programs: { robonet: robonetProgram() },
      ext4: { path: '/mnt/usb', bytes: 256 * 2 ** 20 },
    })),
  ],
  async () => {
    await found(lan.host('keeper'));
    await adopt(lan.host('keeper'), ['a', 'b'].map(lan.host));
    await waitForMembers(lan.host('keeper'), ['keeper', 'a', 'b']);
    await Promise.all(['a', 'b'].map((host) => eventually('robonet store disk /mnt/usb', host)));
    await eventually(
      `robonet service run db --on a --on b --volume data -- sh -c 'echo "starts with: $(ls data | xargs)"; exec sleep 3600'`,
    );
    const [holder, standby] = await holderAndStandby();
    await sh(
      `cd ${DATA}; head -c 12M /dev/urandom >large; ln -s large link; echo one >note; chown 7:8 note; truncate -s 1G holes`,
      holder,
    );
    await replicated(standby, 'test -e holes');
  },
);

test('an idle volume is not written, and any kind of change ends that', async () => {
  const [holder, standby] = await holderAndStandby();
  const written = () =>
    Promise.all(
      [holder, standby].map((host) =>
        sh(`awk '{print $7}' /sys/block/$(basename $(findmnt -no SOURCE /run/robonet-volumes/pool))/stat`, host),
      ),
    );
  await waitFor('ten seconds without a write', { withinMs: 120_000 }, async () => {
    const before = await written();
    await sleep(10_000);
    expect(await written()).toEqual(before);
    return true;
  });
  await sh(`echo two | dd of=${DATA}/note conv=notrunc`, holder);
  await replicated(standby, 'grep two note');
  await sh(`chmod 604 ${DATA}/note`, holder);
  await replicated(standby, 'test $(stat -c %a note) = 604');
}, 400_000);

test('a scheduled backup holds the volume, copies only changes, and restores it here and on a new mesh', async () => {
  const [holder] = await holderAndStandby();
  await sh(
    'mkdir /srv/usb; mount -t tmpfs usb /srv/usb; robonet backup run /srv/usb/backup --on keeper --every 1d; robonet store key >/srv/usb/key',
  );
  await sh(`echo three >${DATA}/note`, holder);
  const storedMegabytes = async () => Number(await sh('du -sm /srv/usb/backup | cut -f1'));
  const before = await storedMegabytes();
  expect(await sh('robonet backup run /srv/usb/backup')).toContain('is complete: 1 volume (1 GiB in all)');
  expect(before).toBeGreaterThanOrEqual(12);
  expect((await storedMegabytes()) - before).toBeLessThan(9);
  expect(await sh('robonet backup list /srv/usb/backup')).toMatch(/^2 .* complete +db\/data$/m);
  expect(await sh('robonet backup restore --yes --from /srv/usb/backup 2>&1')).toContain(
    'volume db/data exists and was not restored',
  );
  await sh('robonet backup restore --yes --from /srv/usb/backup --volume db --generation 1');
  expect(await sh(`cat ${DATA}/note`, holder)).toBe('two');

  await found(lan.host('fresh'), { name: 'new' });
  await lan.host('fresh').copyFolderFrom(lan.host('keeper'), '/srv/usb');
  expect(await sh('robonet backup restore --yes --from /srv/usb/backup --key-file /srv/usb/key', 'fresh')).toContain(
    'restored service db',
  );
  expect(await sh(`cd ${DATA}; cat note; stat -c '%u:%g %a' note; stat -c '%s %b' holes; readlink link`, 'fresh')).toBe(
    'three\n7:8 604\n1073741824 0\nlarge',
  );
  expect(await sh(`sha256sum <${DATA}/large`, 'fresh')).toBe(await sh(`sha256sum <${DATA}/large`, holder));
  await eventually("robonet service logs db | grep 'starts with: .*note'", 'fresh');
  await lan.host('fresh').powerCut();
}, 400_000);

test('what a broken stream has left is deleted, and no link in it is followed', async () => {
  const [, standby] = await holderAndStandby();
  await sh(
    `systemctl stop robonet; cd ${COPY}; btrfs subvolume create ../other; ln -s "$(ls snapshots | xargs)" partial/9-1-1
    ln -s ../../other snapshots/9-1-1; btrfs subvolume create snapshots/9-2-2; systemctl start robonet`,
    standby,
  );
  await eventually(`cd ${COPY}; test -z "$(ls partial; ls snapshots | grep ^9-)"`, standby);
  await sh(`test -d ${COPY}/../other`, standby);
  await replicated(standby, 'grep two note');
}, 200_000);

test('a damaged standby of an idle volume keeps its snapshot until the replacement has arrived', async () => {
  const [holder, standby] = await holderAndStandby();
  await sh(`yes standby-damage | head -c 64K >${DATA}/spoilt || true`, holder);
  await replicated(standby, 'test $(stat -c %s spoilt) = 65536');
  await lan.host(standby).limitRate('1mbit');
  const newest = await sh(
    `image=$(echo /mnt/usb/robonet/*/volumes/data/pool.img); at=$(grep -abom1 standby-damage $image | head -1 | cut -d: -f1)
    printf XXXX | dd of=$image bs=1 seek=$at conv=notrunc,fsync
    cd "$(ls -dv ${COPY}/snapshots/*[0-9] | tail -1)"; dd if=data/spoilt iflag=nocache count=0; ! cat data/spoilt >/dev/null; pwd`,
    standby,
  );
  await eventually(`test -L ${newest.replace('/snapshots/', '/partial/')}`, standby);
  await sh('systemctl stop robonet', holder);
  await eventually(
    `test -z "$(ls ${COPY}/partial)"; grep two ${newest}/data/note; test $(stat -c %s ${newest}/data/large) = ${12 * 2 ** 20}`,
    standby,
  );
  await lan.host(standby).limitRate(null);
  await sh('systemctl start robonet', holder);
  await replicated(standby, 'dd if=spoilt iflag=nocache count=0; grep -c standby-damage spoilt');
  await eventually(`! ls -d ${COPY}/replaced-*`, standby);
  await eventually('! { robonet status --verbose; robonet volume list; } | grep damaged');
}, 400_000);

test('a damaged copy is found once a read fails, and is replaced after the printed move', async () => {
  const [holder, standby] = await holderAndStandby();
  await sh(`yes damage-here | head -c 64K >${DATA}/marked || true`, holder);
  await replicated(standby, 'test $(stat -c %s marked) = 65536');
  await sh(
    `image=$(echo /mnt/usb/robonet/*/volumes/data/pool.img); at=$(grep -abom1 damage-here $image | head -1 | cut -d: -f1)
    printf XXXX | dd of=$image bs=1 seek=$at conv=notrunc,fsync
    dd if=${DATA}/marked iflag=nocache count=0; ! cat ${DATA}/marked`,
    holder,
  );
  await reported(`${holder}: its copy of db.s volumes is damaged: .data/marked`);
  expect(await sh('robonet volume list')).toContain('damaged');
  await reported(`robonet volume move db --to ${standby}`);
  await sh(`$({ robonet status || true; } | grep -o 'robonet volume move db --to ${standby}')`);
  await replicated(holder, 'dd if=marked iflag=nocache count=0; grep -c damage-here marked');
  await eventually('! { robonet status --verbose; robonet volume list; } | grep damaged');
  await sh(`grep -c damage-here ${DATA}/marked; rm ${DATA}/marked`, standby);
  await replicated(holder, 'test ! -e marked');
}, 400_000);

test('a full standby refuses snapshots and says so, and catches up when it has room', async () => {
  const [holder, standby] = await holderAndStandby();
  lan.host(standby).ext4.fillUp();
  await sh(`head -c 3M /dev/urandom >${DATA}/more`, holder);
  await reported('the disk that holds volumes has only');
  lan.host(standby).ext4.makeRoom();
  await replicated(standby, `test $(stat -c %s more) = ${3 * 2 ** 20}`);
}, 400_000);

test("when the holder's disk refuses writes, the standby takes over, and the disk is used again once it has room", async () => {
  const [holder, standby] = await holderAndStandby();
  await eventually(`robonet volume show db --json | grep '"isComplete": *true'`);
  lan.host(holder).ext4.fillUp();
  await sh(`for n in $(seq 30); do head -c 1M /dev/urandom >${DATA}/fill-$n && sync -f ${DATA} || true; done`, holder);
  await eventually(`robonet events --limit 200 | grep 'of db from ${holder}, whose disk has failed'`, standby);
  await eventually(`robonet service logs db | grep '${standby} .*starts with: .*large link more note'`);
  lan.host(holder).ext4.makeRoom();
  await sh(`robonet volume dismiss db`);
  await sh(`touch ${DATA}/after`, standby);
  await replicated(holder, 'test -e after');
}, 400_000);

test('a holder whose disk is emptied while all nodes are off does not start the service, and offers the copy', async () => {
  const [holder, standby] = await holderAndStandby();
  await sh('rm /mnt/usb/robonet/*/volumes/data/pool.img', holder);
  await Promise.all([holder, standby].map((host) => lan.host(host).powerCut()));
  await Promise.all([holder, standby].map((host) => lan.host(host).powerOn()));
  await reported('its holder has lost its volumes');
  expect(await sh(`! robonet volume move db --to ${standby} 2>&1`)).toContain('--accept-loss');
  await eventually(`robonet volume move db --to ${standby} --accept-loss`);
  await eventually(`robonet service logs db | grep '${standby} .*starts with: after'`);
  await replicated(holder, 'test -e after');
  expect(await sh('journalctl -b -t db', holder)).not.toContain('starts with');
  await expectNobodyQuarantined(lan);
}, 400_000);
