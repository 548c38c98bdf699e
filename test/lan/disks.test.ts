/** The disk watch under the agent's real unit, which has no capabilities. */
import { expect, test } from 'vitest';
import { useLan } from './stage/lan.ts';
import { found } from './stage/mesh.ts';
import { until } from './stage/monitoring.ts';
import { robonetProgram } from './stage/programs.ts';

const lan = useLan(
  () => [{ name: 'box', kind: 'booted', programs: { robonet: robonetProgram() } }],
  () => found(lan.host('box')),
);
const sh = (script) => lan.host('box').check(['bash', '-c', script], { timeoutMs: 40_000 });

test('a full disk below a private folder is reported', async () => {
  expect(await sh('systemctl is-active robonet')).toContain('active');
  await sh(
    'mkdir -p /home/pi/usb && mount -t tmpfs -o size=1m /dev/sda1 /home/pi/usb && chmod 700 /home/pi && head -c 1M /dev/zero > /home/pi/usb/film',
  );
  await until(
    'status names it',
    async () => expect(await sh('sleep 3; robonet status; true')).toContain('/home/pi/usb is 100 % full'),
    45_000,
  );
}, 120_000);

test('a hung network mount is reported, and holds up neither commands nor a restart', async () => {
  // A FUSE mount whose server never reads a request.
  const server =
    'exec 3<>/dev/fuse; mount -i -t fuse.sshfs -o fd=3,rootmode=40000,user_id=0,group_id=0,allow_other nas:/ /mnt/nas; exec sleep 300';
  await sh(`mkdir -p /mnt/nas; mknod /dev/fuse c 10 229; setsid -f sh -c '${server}' </dev/null >/dev/null 2>&1`);
  const isNamed = async () =>
    expect(await sh('sleep 3; robonet status; true')).toContain('the mount /mnt/nas does not respond');
  await until('status names it', isNamed, 60_000);
  expect(await sh('robonet ask disk')).toContain('/mnt/nas');
  expect(await sh('robonet doctor; true')).toContain('DISK_UNAVAILABLE');
  expect(await sh('robonet run -- echo done')).toContain('done');
  await sh('ln -s /mnt/nas /srv/share');
  for (const folder of ['/mnt/nas', '/srv/share/data'])
    expect(await sh(`robonet store disk ${folder} 2>&1; true`)).toContain('network or FUSE file system');
  await sh(
    'for job in "put /mnt/nas/photos" "backup /mnt/nas/backup"; do setsid -f robonet store $job </dev/null >/dev/null 2>&1; done',
  );
  // This command waits for the first run, which hangs.
  await sh('setsid -f robonet backup run /mnt/nas/daily --on box --every 1d </dev/null >/dev/null 2>&1');
  await until(
    'the backup has begun',
    async () => expect(await sh('robonet operations')).toContain('/mnt/nas/daily'),
    60_000,
  );
  expect(await sh('echo kept | robonet store put - note; robonet store get note -')).toContain('kept');
  await sh('systemctl restart robonet');
  await until('status names it again', isNamed, 60_000);
}, 240_000);
