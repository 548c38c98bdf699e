/** Package updates and the watchdog on the PC image, with a BIOS. */
import { expect, test } from 'vitest';
import { NO_NETWORK } from './bad-updates.ts';
import { STEP_MS } from './card-disk.ts';
import { useCards } from './card-mesh.ts';
import { expectPanicUndone, expectUndone, sampleVersion, status } from './card-updates.ts';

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

describeCard(
  'kind undo: a PC with a BIOS, and a card as release 0.4 wrote it',
  { name: 'attic', kind: 'bios', alteration: AS_RELEASE_0_4 },
  (mesh) => {
    test('a kernel that panics is undone', () => expectPanicUndone(mesh));

    test('an update that breaks the network is undone', () =>
      expectUndone(mesh, NO_NETWORK, 'the node had no network address', () => sampleVersion(mesh)));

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
