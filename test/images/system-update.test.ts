/** Package updates, the watchdog, the clock and network changes on the images. Each test ends with the node in its mesh and the app's record intact. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { CHECKSUM, NO_NETWORK, PANIC } from './bad-updates.ts';
import { STEP_MS, useCards } from './card-mesh.ts';
import { expectUndone, status, update } from './card-updates.ts';
import { NETWORK_CARD, testClock, testNetwork } from './network.ts';

/** Images up to release 0.4 keep their label. They lack the boot loaders' packages, so these move to the repository. */
const AS_RELEASE_0_4 = `touch etc/robonet-own-disk
purge='chroot . apt-get -y --allow-remove-essential purge --autoremove grub-efi-amd64-signed shim-signed grub-pc-bin'
for name in $($purge -s | awk '/^Purg/ { print $2 }'); do
  mkdir -p run/$name/DEBIAN; chmod 755 run/$name/DEBIAN
  chroot . sh -c "dpkg -L $name | grep ^/ | tar -c --no-recursion --ignore-failed-read -T - 2>/dev/null" | tar -xC run/$name
  for part in $(chroot . dpkg-query --control-path $name); do cp -p .$part run/$name/DEBIAN/\${part##*.}; done
  chroot . dpkg -s $name | sed '/^Status:/d; /^Conffiles:/d; /^ \\//d' >run/$name/DEBIAN/control
  dpkg-deb -Znone -b run/$name mnt
done
ln -s /bin/true run/update-initramfs
DEBIAN_FRONTEND=noninteractive $purge -o DPkg::Path=/run:/usr/sbin:/usr/bin`;

const describeCard = useCards();
const version = (mesh) => mesh.onCard(`dpkg --audit; dpkg-query -W -f '\${Version}' sample`);

async function expectPanicUndone(mesh) {
  const since = mesh.machine.console.length;
  await expectUndone(mesh, PANIC, 'the updated system did not start', () => version(mesh));
  expect(mesh.machine.console.slice(since)).toContain('Kernel panic');
}

describeCard(
  'kind undo: a PC with a BIOS, and a card as release 0.4 wrote it',
  { name: 'attic', kind: 'bios', alteration: AS_RELEASE_0_4 },
  (mesh) => {
    test('a kernel that panics is undone', () => expectPanicUndone(mesh));

    test('an update that breaks the network is undone', () =>
      expectUndone(mesh, NO_NETWORK, 'the node had no network address', () => version(mesh)));

    test('an update outlasts a power cut in dpkg, and another in the undo', async () => {
      const { machine } = mesh;
      const since = machine.console.length;
      // Only at the first attempt, it leaves a system in which no program starts.
      const published = await mesh.publish(`mkdir /var/tmp/once || exit 0
exec perl -e 'system("rm -r /usr/lib/modules /usr/lib/*/libc.so.6"); syscall(162); $| = 1; print "<2>dpkg is halfway\\n"; sleep' >/dev/kmsg`);
      const printed = mesh.sh('robonet update-packages --on attic 2>&1 || :');
      for (const moment of [/dpkg is halfway/, /undoing the system update/]) {
        await machine.shows(moment, STEP_MS, since);
        await sleep(8_000);
        await machine.powerCut();
        expect(machine.console.slice(since)).not.toContain('the system update is');
        machine.powerOn();
      }
      expect(await printed).toContain('attic: 1 package updated');
      expect(await version(mesh)).toBe(published);
    });

    test('a frozen system restarts', async () => {
      const freeze = 'echo 0 >/proc/sys/kernel/panic; echo c >/proc/sysrq-trigger';
      const boot = 'cat /proc/sys/kernel/random/boot_id';
      const since = mesh.machine.console.length;
      const before = await mesh.onCard(
        `systemd-run -q --on-active=5 --timer-property=AccuracySec=1 sh -c '${freeze}'; ${boot}`,
      );
      await mesh.machine.shows(/Kernel panic[^]*login:/, STEP_MS, since);
      await status(mesh, 'restarted without a shutdown.{60}');
      expect(await mesh.onCard(boot)).not.toBe(before);
    });
  },
);

describeCard('kind undo: a PC with Secure Boot', { name: 'cellar', kind: 'secure', ...NETWORK_CARD }, (mesh) => {
  testClock(mesh);

  test('a good update stays, with its boot loader', async () => {
    const signed = '/usr/lib/grub/x86_64-efi-signed';
    await mesh.onCard(`dmesg | grep 'Secure boot enabled'; echo outdated >>/boot/firmware/EFI/BOOT/BOOTX64.EFI`);
    const published = await mesh.publish('touch /run/reboot-required');
    expect(await update(mesh)).toContain('cellar: 1 package updated; rebooted');
    expect(await version(mesh)).toBe(published);
    const compare = `cd /boot/firmware/EFI/BOOT; cmp BOOTX64.EFI /usr/lib/shim/shimx64.efi.signed; cmp grubx64.efi ${signed}/grubx64.efi.signed`;
    expect(await mesh.onCard(`${compare}; grep next= ../../undo/next`)).toBe('next=usual');
  });

  test('a kernel that panics is undone', () => expectPanicUndone(mesh));

  test('an update that breaks Podman is undone', () =>
    expectUndone(mesh, 'ln -sf /bin/false /usr/bin/crun', 'Podman could not start a container'));

  testNetwork(mesh);
});

describeCard(
  "kind undo: a PC with Raspberry Pi OS's way of undoing",
  { name: 'garage', kind: 'bios', alteration: 'touch etc/rpi-issue' },
  (mesh) => {
    test('a package that fails is undone, and the boot partition stays as it is', () =>
      expectUndone(mesh, 'rm /usr/bin/crun; exit 1', 'apt exited with code 100', () =>
        mesh.onCard(`${CHECKSUM}; ls -lR /boot/firmware/EFI | cksum`),
      ));
  },
);
