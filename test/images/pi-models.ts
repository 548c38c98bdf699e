/** QEMU's models of Raspberry Pi boards. They lack the board's firmware, so `Machine` reads the boot files from the card itself. */
import { join } from 'node:path';
import { bootstrap, cachedFolder, SUITES } from '../lan/lab/base-tree.ts';
import { runChecked } from '../lan/lab/command.ts';

export const PI_MODELS = ['raspi3b', 'raspi3ap', 'raspi4b'] as const;
export type PiModel = (typeof PI_MODELS)[number];

export const DEVICE_TREES: Readonly<Record<PiModel, string>> = {
  raspi3b: 'bcm2837-rpi-3-b.dtb',
  raspi3ap: 'bcm2837-rpi-3-a-plus.dtb',
  raspi4b: 'bcm2711-rpi-4-b.dtb',
};

/** The loader and the libraries of this machine's processor in a Debian tree. */
const NATIVE =
  process.arch === 'x64'
    ? { libraries: 'usr/lib/x86_64-linux-gnu', loader: 'ld-linux-x86-64.so.2' }
    : { libraries: 'usr/lib/aarch64-linux-gnu', loader: 'ld-linux-aarch64.so.1' };

/** The command for Debian 13's QEMU, because Debian 12's has no `raspi4b`. The first call must come from outside the lab. */
export async function piEmulator(): Promise<readonly string[]> {
  const packages = ['qemu-system-arm'];
  const tree = await cachedFolder('qemu', [SUITES[0], packages], (folder) =>
    bootstrap(SUITES[0], folder, packages, 'extract'),
  );
  const libraries = join(tree, NATIVE.libraries);
  return [join(libraries, NATIVE.loader), '--library-path', libraries, join(tree, 'usr/bin/qemu-system-aarch64')];
}

/** QEMU's arguments for a board with an SD card. The first serial port belongs to Bluetooth, so the caller's becomes `ttyS1`. */
export function boardHardware(model: PiModel, card: string, mac: string): readonly string[] {
  return [
    ...['-M', model, '-accel', 'tcg,thread=multi'],
    ...['-drive', `if=sd,${card}`],
    ...['-device', `usb-net,netdev=lan,mac=${mac}`],
    ...['-serial', 'null'],
  ];
}

/**
 * Does to a device tree what the firmware does, and removes what QEMU lacks. QEMU resets the board as soon as its watchdog is
 * armed, which systemd does at its start. Unless `canRestart` is set, the watchdog therefore moves to unused addresses.
 */
export async function adaptDeviceTree(file: string, model: PiModel, canRestart: boolean): Promise<void> {
  const put = (type: string, ...words: readonly string[]) => runChecked(['fdtput', '-t', type, file, ...words]);
  await put('s', '/', 'serial-number', '00000000c0ffee01');
  // The last two ranges belong to a bus bridge, which QEMU lacks.
  const watchdog = canRestart ? '7e100000' : '7e900000';
  await put('x', '/soc/watchdog@7e100000', 'reg', watchdog, '114', '7e900800', '24', '7e900c00', '20');
  if (model !== 'raspi4b') return;
  // QEMU lacks the HDMI block, whose interrupt controller would panic the kernel.
  const nodes = (await runChecked(['fdtget', '-l', file, '/soc'])).stdout.split('\n');
  for (const node of nodes.filter((name) => name.includes('@7ef0')))
    await put('s', `/soc/${node}`, 'status', 'disabled');
  // QEMU attaches the card to the radio's controller, and has USB only on the power socket.
  await runChecked(['fdtput', '-d', file, '/soc/mmc@7e300000', 'mmc-pwrseq']);
  await put('s', '/soc/usb@7e980000', 'dr_mode', 'host');
  // QEMU's mini UART has no divisor latch, so the divisor's high byte lands in the interrupt enable register. With this
  // model's clock, that enables the transmit interrupt, which then blocks the card's. A Pi 3's clock does not.
  await runChecked(['fdtput', '-d', file, '/soc/serial@7e215040', 'clocks']);
  await put('u', '/soc/serial@7e215040', 'clock-frequency', '250000000');
}
