/** The real scripts and rsync, on a small tree. test/images boots them. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { SYSTEM_SCRIPT } from './shell/scripts.ts';

const SYSTEM = 'usr/bin/podman etc/hosts etc/systemd/system/robonet.service var/lib/dpkg/status';
const KERNEL = 'boot/vmlinuz usr/lib/modules/6/a';
const DATA = `var/lib/robonet/log usr/local/bin/robonet usr/bin/robonet etc/robonet/config.yaml etc/pihole/db home/a
  var/lib/containers/a etc/systemd/network/05-robonet.network var/lib/systemd/timesync/clock boot/firmware/robonet.yaml`.replace(
  '\n',
  '',
);
const WRITE = 'write() { text=$1; shift; for file; do mkdir -p "${file%/*}"; echo $text >"$file"; done; }';

/** A system whose update has changed every file. */
function updated(kind, state) {
  const root = mkdtempSync(join(tmpdir(), 'undo-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const sh = (script) => {
    const words = ['-eus', root, kind, 'eval', script];
    const input = `sync() { :; }; ${WRITE}\n${SYSTEM_SCRIPT}`;
    return String(execFileSync('sh', words, { cwd: root, input, stdio: 'pipe' })).trim();
  };
  sh(`write old ${SYSTEM} ${KERNEL} ${DATA} etc/motd etc/gone/a
    rules /etc/pihole | put $KEPT/rules; echo /var/lib/robonet/log >$KEPT/judge; copy_system
    write newer ${SYSTEM} ${KERNEL} ${DATA} usr/bin/added; set_state ${state}
    [ ${state} = installing ] || record_files`);
  return { sh, contents: (files) => sh(`sort -u ${files}`) };
}

test.each([
  ['pc', 'installing', '', 'interrupted'],
  ['pc', 'trial', '', 'undone'],
  ['pc', 'pending', 'fallback', 'undone'],
  ['pi-os', 'undoing', '', 'reboot\nundone'],
])("%s, %s: the system returns, and neither the agent nor apps' data", (kind, state, word, outcome) => {
  const { sh, contents } = updated(kind, state);
  expect(sh(`at_boot ${word}; state; [ ! -e usr/bin/added ]`)).toBe(outcome);
  expect([SYSTEM, DATA, KERNEL].map(contents)).toEqual(['old', 'newer', kind === 'pc' ? 'old' : 'newer']);
  sh('write later usr/bin/podman; at_boot fallback');
  expect(contents('usr/bin/podman')).toBe('later');
});

test('what has changed since the update stays, also if the undo is repeated', () => {
  const { sh, contents } = updated('pc', 'pending');
  const later = `etc/motd 'usr/share/my notes/a b'`;
  expect(sh(`write later ${later}; rm -r etc/gone; at_boot`)).toBe('trial');
  expect(sh('at_boot; write torn etc/hosts; set_state undoing; at_boot; state; [ ! -e etc/gone ]')).toBe('undone');
  expect([SYSTEM, later].map(contents)).toEqual(['old', 'later']);
});

test.each(['rm var/lib/robonet/log', 'write more var/lib/dpkg/status'])('a boot is no trial after %s', (change) => {
  expect(updated('pc', 'pending').sh(`${change}; at_boot; state`)).toBe('none');
});

/** A Pi image without the restart driver, whose stand-in for modprobe knows the module only for kernel 6. */
const EARLIER_PI = `write initrd $CARD/initrd.img-6; write driver ./wdt; xz wdt; mv wdt.xz bcm2835_wdt.ko.xz
  printf 'kernel=vmlinuz-6\\ninitramfs initrd.img-6\\n' >$CARD/config.txt`;
const MODPROBE = 'modprobe() { [ "$5" != 6 ] || echo insmod $root/bcm2835_wdt.ko.xz; }';

test("the restart driver is added to an earlier Pi image's initramfs once", () => {
  const { sh } = updated('pi', 'pending');
  const ensure = `${MODPROBE}; ensure_restart_driver; cksum <$CARD/initrd.img-6`;
  const checksum = sh(`${EARLIER_PI}; ${ensure}`);
  expect(sh(ensure)).toBe(checksum);
  expect(sh('head -n 1 $CARD/initrd.img-6; tail -c +9 $CARD/initrd.img-6 | cpio --quiet -i --to-stdout "*.ko"')).toBe(
    'initrd\ndriver',
  );
  expect(sh('tail -c +9 $CARD/initrd.img-6 | cpio --quiet -i --to-stdout "conf/conf.d/*"')).toContain(
    'insmod /robonet-restart/bcm2835_wdt.ko',
  );
});

test('a full boot partition keeps its initramfs, and no part of the new one', () => {
  const { sh } = updated('pi', 'none');
  sh(`${EARLIER_PI}; ln -s /dev/full $CARD/initrd.img-6.new`);
  expect(() => sh(`${MODPROBE}; ensure_restart_driver`)).toThrow('No space left');
  expect(sh('cd $CARD; cat initrd.img-6; echo initrd*')).toBe('initrd\ninitrd.img-6');
});

/** A firmware that keeps its entries and its current boot in the file `menu`. */
const FIRMWARE = `card_disk() { echo disk; }
  efibootmgr() {
    case \${2:-} in
      --create-only) echo 'Boot0007* roboNet trial\tHD(1,MBR)' >>menu ;;
      --bootnext) echo "BootNext: $3" >>menu ;;
      --delete-bootnum) sed -i /^Boot$4/d menu ;;
      *) cat menu ;;
    esac
  }`;

test.each([
  ['0007', 'new'],
  ['0001', 'present'],
])('after a boot by the entry %s, a PC has the %s UEFI loaders, and tries them no more', (current, outcome) => {
  const { sh, contents } = updated('pc', 'none');
  const loaders = '$LOADERS/BOOTX64.EFI $LOADERS/grubx64.efi';
  sh(`${FIRMWARE}; mkdir -p $UEFI; touch menu; write present ${loaders}; write new $SHIM $GRUB; try_uefi_loaders`);
  expect([contents(loaders), sh('grep BootNext menu')]).toEqual(['present', 'BootNext: 0007']);
  sh(`${FIRMWARE}; sed -i 's/BootNext.*/BootCurrent: ${current}/' menu; end_fallback; try_uefi_loaders`);
  expect([contents(loaders), sh('cat menu; ls $CARD/EFI')]).toEqual([outcome, `BootCurrent: ${current}\nBOOT`]);
  expect(sh('ls $KEPT').includes('refused-loaders')).toBe(outcome === 'present');
  sh(`${FIRMWARE}; write newer $SHIM; try_uefi_loaders; sed -i 's/BootNext.*/BootCurrent: 0007/' menu; end_fallback`);
  expect(sh('ls $KEPT')).not.toContain('refused-loaders');
});

test('a failed undo is not called done', () => {
  expect(updated('pc', 'trial').sh('rm $KEPT/rules; at_boot; state')).toBe('stuck');
});
