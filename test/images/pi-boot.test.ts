/** The Raspberry Pi image on QEMU's Pi models, without the agent. The card's scripts run in a chroot, and the initramfs on the board. */
import { appendFile, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { BOOT_HOOK, SYSTEM_SCRIPT } from '#agent/platform/system/shell/scripts.ts';
import { aligned, cpioOf } from '#provisioner/image/cpio.ts';
import { runChecked } from '../lan/lab/command.ts';
import { waitFor } from '../lan/lab/wait-for.ts';
import { useLan } from '../lan/stage/lan.ts';
import { imageOf, serveAddresses } from './boards.ts';
import { onDisk, STEP_MS } from './card-disk.ts';
import { Machine } from './machine.ts';
import { PI_MODELS } from './pi-models.ts';

const RESTARTED_OR_HALTED = /Booting Linux[^]*Booting Linux|System halted|end Kernel panic/;
const WITHOUT_AGENT = `touch etc/robonet-checked
for unit in robonet robonet-seed; do ln -sf /dev/null etc/systemd/system/$unit.service; done`;

/** The build machine's kernel may lack vfat, so a tmpfs stands in for the boot partition. */
const withCard = (script) => `mount -t tmpfs card boot/firmware; mcopy -s -i $fat '::/*' boot/firmware
mkdir run/bin; ln -s /bin/true run/bin/systemctl; mount --bind run/bin usr/local/bin
card() { script=$1; shift; chroot . sh -eu /mnt/$script '' pi "$@" >&2; }
${script}
mcopy -so -i $fat boot/firmware/initrd.img-* ::/`;

/** QEMU reads an SD card at 1 MB/s. So the earlier kernel is a compressed copy, and the firmware, which QEMU does not use, is left out. */
const EARLIER_BOOT_FILES = `(cd var/lib/robonet-system/card; rm start*.elf; gzip -1 vmlinuz-*; mv vmlinuz-* vmlinuz-earlier
sed -i 's/^kernel=.*/kernel=vmlinuz-earlier/' config.txt)`;

/** The state after an update with a new kernel has failed its checks. The earlier system lacks the new kernel's driver. */
const failedUpdate = (script) => `copy=var/lib/robonet-system/copy; mkdir -p $copy; cp -alx usr $copy
card ${script} save "$(cat mnt/${script})" "$(cat mnt/hook.sh)" 900 /var/judge
${EARLIER_BOOT_FILES}
rm $copy/usr/lib/modules/*/kernel/drivers/watchdog/bcm2835_wdt.*
echo earlier >var/lib/robonet-system/kernel; touch usr/bin/added; card ${script} record_files
card ${script} undo`;

let folder, router;
const lan = useLan(
  () => [],
  async () => {
    folder = await mkdtemp('/var/tmp/robonet-pi-');
    router = await serveAddresses(lan.lab.bridge, folder);
    await writeFile(join(folder, 'card.sh'), SYSTEM_SCRIPT);
    await writeFile(join(folder, 'card-0.5.sh'), SYSTEM_SCRIPT.replace('=bcm2835_wdt', '=unknown_to_0_5'));
    await writeFile(join(folder, 'hook.sh'), BOOT_HOOK);
  },
);
afterAll(async () => {
  router.child.kill();
  await rm(folder, { recursive: true });
});

async function copyOf(source, name) {
  const disk = join(folder, name);
  await runChecked(['cp', '--sparse=always', source, disk], { timeoutMs: STEP_MS });
  return disk;
}

/** Replaces files of the card's initramfs with scripts. */
async function changeInitramfs(disk, scripts: Record<string, string>) {
  const name = (
    await onDisk(disk, folder, 'mcopy -o -i $fat ::/initrd.img-* mnt/initrd; ls boot | grep initrd')
  ).trim();
  const file = join(folder, 'initrd');
  const entries = Object.entries(scripts).map(([path, text]) => [path, { bytes: Buffer.from(text), executable: true }]);
  await writeFile(file, aligned(await readFile(file)));
  await appendFile(file, cpioOf(new Map(entries)));
  await onDisk(disk, folder, `mcopy -o -i $fat mnt/initrd ::/${name}`);
}

/** Takes out of the image what lets its initramfs restart the board. */
async function makeRelease05(disk) {
  const script = 'sed -i /bcm2835_wdt/d etc/initramfs-tools/hooks/robonet; find usr/lib/modules -name "bcm2835_wdt.*"';
  const module = (await onDisk(disk, folder, script)).trim();
  await changeInitramfs(disk, {
    [module]: '',
    [module.replace(/\.xz$/, '')]: '',
    'scripts/init-top/robonet-restart': '#!/bin/sh\n',
  });
}

async function boardWith(source, model, canRestart) {
  const disk = await copyOf(source, model);
  const mac = `b8:27:eb:00:00:0${PI_MODELS.indexOf(model)}`;
  const hardware = { mac, cardSize: '8G', isUnattended: true, board: { model, canRestart } };
  const machine = await Machine.make(
    { name: model, kind: 'arm64', disk, bridge: lan.lab.bridge, ...hardware },
    `${disk}.machine`,
  );
  onTestFinished(async ({ task }) => {
    if (task.result.state === 'fail') process.stderr.write(`${machine.evidence()}\n`);
    await machine.remove();
    await rm(disk);
  });
  return { machine, disk, mac };
}

/** Returns the console's text up to the second boot, or up to the halt. */
async function runUntilRestart(machine) {
  await machine.powerOn();
  await machine.shows(RESTARTED_OR_HALTED, STEP_MS);
  await machine.powerCut();
  return machine.console;
}

async function runIntoPanic(source, model) {
  const { machine, disk } = await boardWith(source, model, true);
  await changeInitramfs(disk, { 'scripts/init-premount/ORDER': 'echo c >/proc/sysrq-trigger\n' });
  return runUntilRestart(machine);
}

describe('kind pi-boot', { timeout: 2 * STEP_MS }, () => {
  describe.each(['this release', 'release 0.5, whose agent was updated'])('a card of %s', (release) => {
    const isEarlier = release !== 'this release';
    const startAgent = 'card card.sh ensure_restart_driver';
    let unused, undoing;
    beforeAll(async () => {
      unused = await copyOf(imageOf('robonet-raspberry-pi'), 'unused');
      await onDisk(unused, folder, WITHOUT_AGENT);
      if (isEarlier) await makeRelease05(unused);
      undoing = await copyOf(unused, 'undoing');
      await onDisk(unused, folder, withCard(startAgent));
      await onDisk(undoing, folder, withCard(`${failedUpdate(isEarlier ? 'card-0.5.sh' : 'card.sh')}\n${startAgent}`));
    }, STEP_MS);

    test.each(['raspi3b', 'raspi4b'])('%s restarts after a panic in the initramfs', async (model) => {
      expect(await runIntoPanic(unused, model)).toMatch(/Kernel panic[^]*Rebooting in 10 seconds[^]*Booting Linux/);
    });

    test.each(['raspi3b', 'raspi4b'])('%s restarts after it has undone a kernel update', async (model) => {
      const { machine, disk } = await boardWith(undoing, model, true);
      expect(await runUntilRestart(machine)).toMatch(/the system update is undone[^]*Booting Linux/);
      const outcome =
        'cat var/lib/robonet-system/state; find usr/bin -name added; mtype -i $fat ::/config.txt | grep ^kernel=';
      expect(await onDisk(disk, folder, outcome)).toBe('undone\nkernel=vmlinuz-earlier\n');
    });
  });

  test('a card of release 0.5 halts until its agent is updated', async () => {
    const disk = await copyOf(imageOf('robonet-raspberry-pi'), 'unused');
    await makeRelease05(disk);
    await changeInitramfs(disk, { 'conf/conf.d/panic': 'echo 1 >/proc/sys/kernel/panic\n' });
    expect(await runIntoPanic(disk, 'raspi3b')).toContain('Reboot failed -- System halted');
  });

  test.each(PI_MODELS)('%s starts a new card, with random numbers, a network and a serial login', async (model) => {
    const { machine, disk, mac } = await boardWith(imageOf('robonet-raspberry-pi'), model, false);
    await onDisk(disk, folder, WITHOUT_AGENT);
    await machine.powerOn();
    await machine.shows(/login: /, STEP_MS);
    const patience = { withinMs: STEP_MS, everyMs: 1_000 };
    await waitFor('it has an address', patience, async () => (await readFile(join(folder, 'leases'))).includes(mac));
    await machine.powerCut();
    expect(machine.console).toMatch(/crng init done[^]*systemd\[1\]:/);
    const commandLine = await onDisk(disk, folder, 'test -e etc/robonet-own-disk; mtype -i $fat ::/cmdline.txt');
    expect(commandLine).toMatch(/root=UUID=(?!726f626e)/);
  });
});
