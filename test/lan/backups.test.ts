/** Backups with real disks, and a schedule under the agent's own systemd unit. */
import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

const sh = async (host, script) =>
  (await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', `cd /srv; ${script}`], { timeoutMs: 120_000 })).trim();
const attempt = (host, command) => sh(host, `${command} 2>&1 || echo "exit $?"`);
const until = (what, look) => waitFor(what, { withinMs: 60_000, everyMs: 500, evidence: lan.evidence }, look);
const problemsOnA = async () =>
  JSON.parse(await sh('a', 'robonet status --json || true')).problems.filter(({ code }) => code.startsWith('BACKUP_'));
const MISSING = { code: 'BACKUP_MISSING', severity: 'notice' };

const lan = useLan(
  () => ['a', 'b'].map((name) => ({ name, programs: { robonet: robonetProgram() } })),
  async () => {
    await found(lan.host('a'));
    await adopt(lan.host('a'), [lan.host('b')]);
    await until('b is verified', () => sh('a', 'robonet node verify b').then(() => true));
    await sh(
      'a',
      'mkdir photos; for i in $(seq 12); do head -c 500000 /dev/urandom > photos/$i.jpg; done; robonet store put photos',
    );
  },
);

test('a full, read-only or unmounted disk is an error, and what was copied can be restored', async () => {
  await sh('a', 'mkdir stick; mount -t tmpfs -o size=4m stick stick');
  expect(await attempt('a', 'robonet backup run stick')).toMatch(/is full.*exit 1$/s);
  await sh('a', 'robonet store rm -r --purge photos');
  expect(await attempt('a', 'robonet backup restore --yes --from stick')).toMatch(
    /interrupted before it was copied.*exit 2$/s,
  );
  expect(
    await sh('a', 'robonet store get photos back; for file in back/*; do cmp $file photos/${file#*/}; done'),
  ).toMatch(/downloaded [4-8] objects/);
  await sh(
    'a',
    'robonet store put photos; mount -o remount,size=20m stick; robonet backup run stick; mount -o remount,ro stick',
  );
  expect(await attempt('a', 'robonet backup run stick')).toMatch(/is read-only.*exit 1$/s);
  await sh('a', 'robonet backup restore --yes --from stick; umount stick');
  expect(await attempt('a', 'robonet backup run stick')).toMatch(/not mounted at \/srv\/stick.*exit 1$/s);
  expect(await sh('a', 'ls -A stick')).toBe('');
  expect(await problemsOnA()).toMatchObject([{ code: 'BACKUP_FAILED' }]);
  await sh('a', 'robonet backup run stick --off');
  await until('the files are known to have no backup', async () => (await problemsOnA()).length > 0);
  expect(await problemsOnA()).toMatchObject([MISSING]);
}, 300_000);

test('a scheduled backup waits for its disk, and another node reports it', async () => {
  await sh('b', 'mkdir usb');
  expect(await attempt('a', 'robonet backup run /srv/usb/backup --on b --every 1d')).toMatch(
    /no disk is mounted.*exit 1$/s,
  );
  expect(await sh('b', 'ls -A usb')).toBe('');
  expect(await problemsOnA()).toMatchObject([{ code: 'BACKUP_FAILED', severity: 'critical' }, MISSING]);
  await sh('b', 'mount -t tmpfs usb usb');
  expect(await sh('a', 'robonet backup run /srv/usb/backup --on b')).toContain('generation 1 is complete: 12 objects');
  expect(await problemsOnA()).toEqual([]);
  expect(await sh('a', 'robonet status || true')).toMatch(/last good backup: .* ago \(\/srv\/usb\/backup on b\)/);
  expect(await sh('b', 'robonet backup list usb/backup')).toContain('complete');
  await expectNobodyQuarantined(lan);
}, 300_000);

test('a restore whose disk is unmounted stops, and resumes once that is mounted', async () => {
  await sh('a', 'mkdir disk drive; mount -t tmpfs disk disk; mount --bind disk drive');
  await sh('a', 'robonet backup run drive; robonet store rm -r --purge photos');
  const unmountAndConfirm = `until grep -qs 'Stored files' screen; do sleep 1; done; umount drive; echo yes`;
  const restore = `(${unmountAndConfirm}) | script -qfec 'robonet backup restore --from /srv/drive' screen`;
  const resume = 'robonet backup restore --resume --yes';
  for (const command of [restore, resume]) expect(await attempt('a', command)).toMatch(/no longer in.*exit 1$/s);
  expect(await sh('a', `mount --bind disk drive; ${resume}`)).toContain('restored 12 objects');
}, 300_000);
