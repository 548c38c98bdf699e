/** Card, first disk, full disk, larger disk and dead disk, with an owner who runs only what `status` prints. */
import { afterAll, describe, expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { RecordedApp, shellOn } from './stage/recorded-app.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';
import { UsbDisk } from './stage/usb-disk.ts';

const POOL = '/run/robonet-volumes/pool';
const COPY = `${POOL}/notes.*`;

describe.each([
  ['one node', ['a']],
  ['three nodes', ['a', 'b', 'c']],
])('%s', { timeout: 400_000 }, (_, names) => {
  const isAlone = names.length === 1;
  const disks = [];
  let app, node;
  afterAll(() => disks.forEach((disk) => disk.close()));

  const sh = (script, host = 'a') => shellOn(lan.host(host), script);
  const status = () => sh('robonet status --verbose || true');
  const until = async (what, check) =>
    (await waitFor(what, { withinMs: 120_000, everyMs: 2_000, evidence: status }, check)).value;
  const follow = async (pattern, exitCode = 0) => {
    const printed = new RegExp(`\`(robonet ${pattern}[^\`]*)\``);
    const command = await until(pattern, async () => printed.exec((await status()).replace(/\s+/g, ' '))?.[1]);
    await sh(`code=0; ${command} --yes || code=$?; test $code = ${exitCode}`);
  };
  const plugIn = async (name, megabytes) => {
    disks.push(await UsbDisk.make(lan.host(node), name, megabytes));
    return disks.at(-1);
  };
  const volume = async (name = 'notes') => JSON.parse(await sh(`robonet volume show ${name} --json`)).volumes[0];
  const expectAllOn = async ({ device }) => {
    for (const path of [POOL, '/var/lib/containers/storage', '/mnt/robonet-*/robonet/*/objects/*/chunks'])
      await until(`${path} on ${device}`, async () => (await sh(`findmnt -nvo SOURCE -T ${path}`, node)) === device);
    const since = Date.now();
    await until('the copies are up to date', async () => {
      const { copies } = await volume();
      return copies.filter(({ ageMs }) => (ageMs ?? Infinity) < Date.now() - since).length === names.length - 1;
    });
  };

  const lan = useLan(
    () => [
      ...names.map((name) => ({ name, kind: 'full', programs: { robonet: robonetProgram() } })),
      { name: 'client', kind: 'full' },
    ],
    async () => {
      await found(lan.host('a'));
      if (!isAlone) await adopt(lan.host('a'), names.slice(1).map(lan.host));
      await waitForMembers(lan.host('a'), names);
      for (const name of names.slice(1)) await sh(`robonet node verify ${name}; robonet voters add ${name}`);
      app = new RecordedApp(lan.host('client'), names.map(lan.host));
      await app.start(lan.host('a'));
      await sh('echo photo >/root/photo; robonet store put /root/photo photo');
      node = (await volume()).holder;
    },
  );

  test('the data leaves the card for the first disk, with its snapshots', async () => {
    await sh('robonet volume export notes/data /root/notes.tar');
    const [snapshot] = (await sh(`ls -v ${COPY}/snapshots`, node)).split('\n');
    const disk = await plugIn('first', 1_000);
    await follow(`store disk ${disk.device} --erase`);
    expect(await app.lost()).toEqual([]);
    await expectAllOn(disk);
    await sh(`test -d ${COPY}/snapshots/${snapshot}/data`, node);
    expect(await sh('find /var/lib/robonet -name pool.img -o -name chunks', node)).toBe('');
  });

  test('an app that fills the disk is stopped before another fails, and its space returns', async () => {
    const since = Date.now();
    const hog = 'while sleep 0.5; do head -c 10M /dev/zero >>data/app.log; done';
    await sh(`robonet service run hog --on ${node} --volume data -- sh -c '${hog}'`);
    await follow('volume prune hog/data --file');
    const freeMegabytes = async () => Number(await sh('df --output=avail -m /mnt/robonet-* | tail -1', node));
    await until('the space returns', async () => (await freeMegabytes()) > 700);
    expect((await app.writes()).filter(({ atMs, isSaved }) => atMs > since && !isSaved)).toEqual([]);
    await sh('robonet service stop hog');
    await until('its volume is removed', () => sh('robonet volume remove hog --yes').then(() => true));
  });

  test.runIf(isAlone)('pruning finds a file that was just deleted', async () => {
    const data = `cd ${COPY}/live-*/data`;
    await sh(`${data} && head -c 30M /dev/urandom >dump && robonet volume export notes/data /root/dump.tar`);
    expect(await sh(`${data} && rm dump /root/dump.tar && robonet volume prune notes --yes`)).toMatch(
      /about 3[\d.]+ MiB/,
    );
  });

  test.runIf(isAlone)('a disk that reconnects under another name is used again without a reboot', async () => {
    await sh(`echo kept >$(echo ${COPY}/live-*/data)/before; sync -f ${POOL}`);
    disks.push(await disks.at(-1).reconnect());
    await expectAllOn(disks.at(-1));
    expect(await sh(`cat ${COPY}/live-*/data/before`)).toBe('kept');
    expect(await app.lost()).toEqual([]);
    expect(await sh('robonet store get photo -')).toBe('photo');
  });

  test('the move to a larger disk survives a power cut', async () => {
    const disk = await plugIn('larger', 3_000);
    const command = follow(`store disk ${disk.device} --erase`).catch(() => 'cut off');
    await sh('timeout 150 sh -c "until ls /mnt/*/robonet/*/volumes/data/incomplete; do sleep 0.1; done" 2>&1', node);
    await Promise.all(names.map((name) => lan.host(name).powerCut()));
    expect(await command).toBe('cut off');
    await Promise.all(names.map((name) => lan.host(name).powerOn()));
    await until('the move ends', async () => JSON.parse(await sh('robonet store disk --json', node)).move === null);
    expect(await app.lost()).toEqual([]);
    await expectAllOn(disk);
  });

  test('a dead disk is named and replaced, and its return changes nothing', async () => {
    const dead = disks.at(-1);
    const safeAt = Date.now();
    const backUp = 'mkdir /srv/usb; mount -t tmpfs usb /srv/usb; robonet backup run /srv/usb/backup --on a --every 1d';
    await (isAlone ? sh(backUp) : expectAllOn(dead));
    if (isAlone)
      await sh(
        `robonet service run memo --volume data -- sh -c 'cat data/note; echo kept >data/note; sync data/note; exec sleep 999'`,
      );
    else {
      await sh('robonet service run idle --volume data -- sleep 999');
      await sh(`robonet volume move idle --to ${node} && robonet service stop idle`);
      const stoppedBy = Date.now() + 10_000;
      await until('the stopped service is copied', async () =>
        (await volume('idle')).copies.some(({ ageMs }) => (ageMs ?? Infinity) < Date.now() - stoppedBy),
      );
    }
    await dead.unplug();
    await until('the disk is named', async () => /disk .*\(2.9\d* GiB\) is missing/.test(await status()));
    const disk = await plugIn('spare', 2_500);
    await follow(`store disk ${disk.device} --erase --replace`);
    if (isAlone) {
      await follow('store rebuild');
      await follow('backup restore[^`]* --missing');
      await follow('(?:app|backup) restore[^`]* notes');
    } else {
      await until('the stopped service has moved without a loss', async () => {
        const { holder, loss } = await volume('idle');
        return holder !== node && loss === null;
      });
      // The app syncs so often that its standbys are complete only at times. Otherwise it waits for the owner.
      const hasMoved = async () => (await volume()).holder !== node;
      await until('the app moves or waits', async () => (await hasMoved()) || /--accept-loss/.test(await status()));
      if (!(await hasMoved())) await follow('volume move notes --to \\w --accept-loss');
    }
    const lost = await app.lost();
    expect(lost.filter(({ atMs }) => atMs < safeAt)).toEqual([]);

    await dead.plugIn();
    await lan.host(node).reboot();
    await expectAllOn(disk);
    expect(await app.lost()).toEqual(lost);
    expect(await sh('robonet store get photo -')).toBe('photo');
    await expectNobodyQuarantined(lan);
  });

  test.runIf(isAlone)('an only copy on the replaced disk is recovered', async () => {
    await follow(`store disk ${disks.at(-2).device}`);
    // The old disk also has the volumes of notes, which are left out.
    await follow('volume recover', 2);
    await until('the app has its data', async () => (await sh('robonet service logs memo')).includes('kept'));
  });
});
