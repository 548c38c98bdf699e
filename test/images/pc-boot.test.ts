/** A PC's entries in the UEFI boot menu, without the agent. A unit runs the agent's scripts in its place. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { STICK_SCRIPT } from '#agent/features/cluster/onboarding/installer/shell/scripts.ts';
import { SYSTEM_SCRIPT } from '#agent/platform/system/shell/scripts.ts';
import { runChecked } from '../lan/lab/command.ts';
import { useLan } from '../lan/stage/lan.ts';
import { imageOf } from './boards.ts';
import { onDisk, STEP_MS } from './card-disk.ts';
import { FOR_EMULATION, Machine } from './machine.ts';

const lan = useLan(() => []);
const FIRMWARE_STARTS = /BdsDxe: starting Boot\w+ "([^"]+)" from (\S+)/g;

/** A disk that is installed from the image gets these arguments too. */
const KERNEL_ARGUMENTS = `loglevel=5 systemd.mask=robonet.service systemd.mask=robonet-seed.service ${FOR_EMULATION}`;
/** The serial login hangs up every other user of its line, so the job writes through the journal. */
const UNIT = `[Unit]
RequiresMountsFor=/boot/firmware
[Service]
Type=oneshot
ExecStart=/bin/bash -c 'bash -e /boot/firmware/job.sh; echo the job ended with $$?'
StandardOutput=journal+console`;

/** The PC image with a job, and the machine that has it as its disk or as its stick. */
async function pcWith(place: 'disk' | 'stick', script: string, job: string) {
  const folder = await mkdtemp('/var/tmp/robonet-pc-');
  const image = join(folder, 'image');
  await runChecked(['cp', '--sparse=always', imageOf('robonet-mini-pc'), image], { timeoutMs: STEP_MS });
  for (const [name, text] of Object.entries({ 'script.sh': script, 'job.sh': job, 'job.service': UNIT }))
    await writeFile(join(folder, name), text);
  await onDisk(
    image,
    folder,
    `touch etc/robonet-checked; cp mnt/job.service etc/systemd/system; ln -s ../job.service etc/systemd/system/multi-user.target.wants
mtype -i $fat ::/EFI/debian/grub.cfg | sed 's/ console=tty0/ ${KERNEL_ARGUMENTS}/' >run/grub.cfg
mcopy -o -i $fat run/grub.cfg ::/EFI/debian/; mcopy -i $fat mnt/script.sh mnt/job.sh ::/`,
  );
  const disk = place === 'disk' ? image : join(folder, 'empty');
  await runChecked(['truncate', '-s', '8G', disk]);
  const hardware = { mac: '3c:d9:2b:00:00:31', cardSize: '8G', processors: 1, isUnattended: true };
  const stick = place === 'stick' ? image : undefined;
  const options = { name: 'pc', kind: 'secure', disk, stick, bridge: lan.lab.bridge, ...hardware };
  const machine = await Machine.make(options, join(folder, 'vm'));
  onTestFinished(async ({ task }) => {
    if (task.result.state === 'fail') process.stderr.write(`${machine.evidence()}\n`);
    await machine.remove();
    await rm(folder, { recursive: true });
  });
  return {
    removeStick() {
      options.stick = undefined;
    },
    /** Returns the boot entry by which the firmware started the PC, and the console's text. */
    async bootUntil(text = /the job ended with \d+/) {
      const since = machine.console.length;
      await machine.powerOn();
      await machine.shows(text, STEP_MS, since);
      await machine.powerCut();
      const output = machine.console.slice(since);
      const [, entry, path] = [...output.matchAll(FIRMWARE_STARTS)].at(-1) ?? [];
      return { entry, path, output };
    },
  };
}

describe('kind pc-boot', { timeout: 3 * STEP_MS }, () => {
  test('an installed PC has its own boot entry, and starts by it without the stick', async () => {
    const install = `export SYS=/sys/block DEV=/dev WORK=/run/robonet-installer
. /boot/firmware/script.sh
echo "entries of the stick: $(efibootmgr | grep -c roboNet)"
install_with_seed vda "$(describe vda | cut -f 5)" </dev/null; sync`;
    const pc = await pcWith('stick', STICK_SCRIPT, install);
    expect((await pc.bootUntil()).output).toMatch(/entries of the stick: 0[^]*roboNet: installed/);
    pc.removeStick();

    // The first boot changes the disk's identifier, and renews the entry.
    const first = await pc.bootUntil(/Welcome to .*Debian/);
    expect(first).toMatchObject({ entry: 'roboNet', path: expect.stringContaining('HD(1,MBR,0x726F626E') });
    const second = await pc.bootUntil(/login: /);
    expect(second).toMatchObject({ entry: 'roboNet', path: expect.stringMatching(/HD\(1,MBR,0x(?!726F626E)/) });
  });

  test('a new shim that the firmware refuses changes nothing, and one that it accepts is kept', async () => {
    // Each boot does one step. An altered byte spoils the signature of the first new shim.
    const steps = `card() { sh -eu /boot/firmware/script.sh '' pc "$@"; }
shim=/usr/lib/shim/shimx64.efi.signed; present=/boot/firmware/EFI/BOOT/BOOTX64.EFI
refusal=/var/lib/robonet-system/refused-loaders
echo >>/var/boots; card end_fallback
case $(wc -l </var/boots) in
  1) cp $shim /var/shim; printf x | dd of=$shim bs=1 seek=100000 conv=notrunc; card try_uefi_loaders ;;
  2) test -e $refusal; cmp /var/shim $present; cp /var/shim $shim; echo outdated >>$present; card try_uefi_loaders ;;
  3) test ! -e $refusal; cmp /var/shim $present; echo "entries: $(efibootmgr | grep -c roboNet)" ;;
esac; sync`;
    const pc = await pcWith('disk', SYSTEM_SCRIPT, steps);
    expect((await pc.bootUntil()).output).toContain('the job ended with 0');
    expect(await pc.bootUntil()).toMatchObject({
      entry: 'roboNet',
      output: expect.stringMatching(/failed to load Boot\w+ "roboNet trial"[^]*the job ended with 0/),
    });
    expect(await pc.bootUntil()).toMatchObject({
      entry: 'roboNet trial',
      output: expect.stringMatching(/entries: 1[^]*the job ended with 0/),
    });
  });
});
