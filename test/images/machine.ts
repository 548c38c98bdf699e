/**
 * A computer made of QEMU that starts from an image exactly as it was built, plugged into the virtual LAN. A PC starts from its disk as
 * a real one does; for ARM the kernel, its start-up files and its command line are taken from the image's own first partition, since QEMU
 * has no Raspberry Pi firmware. With KVM at its own speed, without it emulated.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { accessSync, constants, existsSync, readFileSync } from 'node:fs';
import { copyFile, mkdir, rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { type Partitions, partitionsOf, fatOf } from '#provisioner/image/partitions.ts';
import { useTool } from '#provisioner/image/tools.ts';
import { runChecked } from '../lan/lab/command.ts';
import { type Waited, waitFor } from '../lan/lab/wait-for.ts';
import { adaptDeviceTree, boardHardware, DEVICE_TREES, piEmulator, type PiModel } from './pi-models.ts';

/** Which computer. All but `arm64` are PCs, and `secure` is UEFI with Secure Boot. */
export type MachineKind = 'arm64' | 'bios' | 'uefi' | 'secure';

export interface MachineOptions {
  readonly name: string;
  readonly kind: MachineKind;
  /** The disk file that would be on the card; it is only read. */
  readonly disk: string;
  /** Size of the card, as `4G`. */
  readonly cardSize: string;
  readonly bridge: string;
  readonly mac: string;
  /** What the clock says at power-on; boards without a battery are years behind. */
  readonly clock?: string;
  /** Default 1,024. */
  readonly memoryMebibytes?: number;
  /** Default 2. One is cheaper to emulate. */
  readonly processors?: number;
  /** It restarts by itself, and writes to `disk`, so that an ARM machine boots what is on its card now. */
  readonly isUnattended?: boolean;
  /** Whether a PC tries the network before or after its disk. */
  readonly networkBoot?: 'first' | 'last';
  /** The file of a USB stick, which a PC tries first. */
  readonly stick?: string;
  /**
   * Makes an `arm64` machine one of QEMU's Raspberry Pi models, whose `cardSize` must be a power of two. It has the model's
   * memory and processors. With `canRestart`, it resets as soon as systemd arms the watchdog.
   */
  readonly board?: { readonly model: PiModel; readonly canRestart: boolean };
  /** Starts this kernel directly, without a boot loader. The disk is then NVMe, for which Debian's cloud kernel needs no initrd. */
  readonly linux?: { readonly kernel: string; readonly commandLine: string; readonly initrd?: string };
}

/** An emulated PC reads the host's time stamp counter, but measures its rate wrongly on a busy host. BogoMIPS is twice its MHz. */
function tscArguments(): readonly string[] {
  const bogoMips = Number(/^bogomips\s*: ([\d.]+)/m.exec(readFileSync('/proc/cpuinfo', 'utf8'))?.[1]);
  return process.arch === 'x64' && bogoMips > 0 ? [`tsc_early_khz=${String(Math.round(bogoMips * 500))}`] : [];
}

/** Kernel arguments. */
export const FOR_EMULATION = [
  // QEMU keeps translated code by its address, and would translate every program anew at each start.
  'norandmaps',
  'mitigations=off cryptomgr.notests init_on_alloc=0 transparent_hugepage=never audit=0',
  // A busy host stalls the machine for longer than the kernel and systemd expect.
  'nowatchdog no_timer_check tsc=reliable systemd.default_timeout_start_sec=900',
  ...tscArguments(),
].join(' ');

/** The same as `norandmaps`, for a machine whose boot loader chooses the kernel arguments. */
const FIXED_ADDRESSES = 'type=11,value=io.systemd.credential:sysctl.extra=kernel.randomize_va_space=0';
/** On a busy machine, the emulated one finds its serial line later than systemd waits for it, and would show nothing. */
const PATIENCE = `type=11,value=io.systemd.credential.binary:systemd.unit-dropin.dev-ttyS0.device=${btoa('[Unit]\nJobRunningTimeoutSec=900\n')}`;

/** Whether this machine can run its own processor's programs at full speed in a virtual one. */
export function hasKvm(kind: MachineKind): boolean {
  if ((kind === 'arm64') !== (process.arch === 'arm64')) return false;
  // Some virtual machines have the device and no processor that could serve it: guests then stop before their first word.
  if (process.arch === 'x64' && !/^flags.*\b(vmx|svm)\b/m.test(readFileSync('/proc/cpuinfo', 'utf8'))) return false;
  try {
    accessSync('/dev/kvm', constants.R_OK | constants.W_OK);
    return true;
  } catch (error) {
    if (error instanceof Error && 'code' in error) return false;
    throw error;
  }
}

/** Words for QEMU; what the firmware remembers lies in this folder. */
export async function uefiFirmware(folder: string, isSecure = false): Promise<readonly string[]> {
  const part = (name: string): string => `/usr/share/OVMF/OVMF_${name}_4M${isSecure ? '.ms' : ''}.fd`;
  const variables = join(folder, 'variables.fd');
  if (!existsSync(variables)) await copyFile(part('VARS'), variables);
  return [
    ...(isSecure ? ['-M', 'smm=on', '-global', 'driver=cfi.pflash01,property=secure,value=on'] : []),
    '-drive',
    `if=pflash,format=raw,readonly=on,file=${part('CODE')}`,
    '-drive',
    `if=pflash,format=raw,file=${variables}`,
  ];
}

/** UEFI has a network driver of its own, and a BIOS needs the card's ROM. */
function networkBootOptions({ kind, networkBoot }: MachineOptions): string {
  if (networkBoot === undefined) return ',romfile=';
  return `,bootindex=${networkBoot === 'first' ? 0 : 2}${kind === 'bios' ? '' : ',romfile='}`;
}

function stickArguments({ stick }: MachineOptions): readonly string[] {
  if (stick === undefined) return [];
  const drive = `if=none,id=stick,format=raw,cache=unsafe,file=${stick}`;
  return ['-drive', drive, '-device', 'qemu-xhci', '-device', 'usb-storage,drive=stick,bootindex=0'];
}

export class Machine {
  readonly #options: MachineOptions;
  readonly #folder: string;
  readonly #port: string;
  #process: ChildProcess | null = null;
  #sticks = 0;
  /** Of an ARM card. They are read once, because a test may truncate the card. */
  #partitions?: Partitions;
  #emulator: readonly string[];

  private constructor(options: MachineOptions, folder: string, port: string) {
    this.#options = options;
    this.#folder = folder;
    this.#port = port;
    this.#emulator = [options.kind === 'arm64' ? 'qemu-system-aarch64' : 'qemu-system-x86_64'];
  }

  /** Put the card in and plug the cable in; switched off. */
  static async make(options: MachineOptions, folder: string): Promise<Machine> {
    await mkdir(folder, { recursive: true });
    const port = `q${options.mac.replaceAll(':', '').slice(-8)}`;
    await runChecked(['ip', 'tuntap', 'add', 'dev', port, 'mode', 'tap']);
    await runChecked(['ip', 'link', 'set', port, 'master', options.bridge, 'up']);
    const machine = new Machine(options, folder, port);
    await runChecked([
      'qemu-img',
      'create',
      '-q',
      '-f',
      'qcow2',
      '-F',
      'raw',
      '-b',
      options.disk,
      join(folder, 'card.qcow2'),
      options.cardSize,
    ]);
    const bootsArmCard = options.kind === 'arm64' && options.linux === undefined;
    if (bootsArmCard) machine.#partitions = await partitionsOf(options.disk);
    if (options.board !== undefined) {
      machine.#emulator = await piEmulator();
      if (options.isUnattended) await runChecked(['truncate', '-s', options.cardSize, options.disk]);
    }
    return machine;
  }

  /** Everything that appeared on the serial line since the first power-on. */
  get console(): string {
    const path = join(this.#folder, 'console.log');
    return existsSync(path) ? readFileSync(path, 'utf8') : '';
  }

  /** Its processor, as executables are named. */
  get arch(): 'arm64' | 'x64' {
    return this.#options.kind === 'arm64' ? 'arm64' : 'x64';
  }

  async powerOn(): Promise<void> {
    this.#spawn(await this.#firmware());
  }

  /** QEMU's arguments for a generic machine, with its disk and its network card. */
  #genericHardware(card: string): readonly string[] {
    const { kind, mac, clock, memoryMebibytes = 1_024, processors = 2, linux, isUnattended } = this.#options;
    const isArm = kind === 'arm64';
    // Programs use AVX where they find it, and emulated AVX is slower than plain instructions. Nehalem has none.
    const speed = hasKvm(kind)
      ? ['-accel', 'kvm', '-cpu', 'host']
      : ['-accel', 'tcg,thread=multi', '-cpu', isArm ? 'cortex-a72' : 'Nehalem'];
    const controller = linux === undefined ? 'virtio-blk-pci,drive=card,bootindex=1' : 'nvme,drive=card,serial=card';
    return [
      ...(isArm ? ['-M', 'virt'] : ['-M', 'q35', '-smbios', FIXED_ADDRESSES, '-smbios', PATIENCE]),
      // Lets the chipset's watchdog reset the machine.
      ...(isUnattended && !isArm ? ['-global', 'ICH9-LPC.noreboot=false'] : []),
      ...speed,
      ...['-smp', String(processors), '-m', String(memoryMebibytes)],
      ...['-drive', `if=none,id=card,${card}`, '-device', controller],
      ...['-device', `virtio-net-pci,netdev=lan,mac=${mac}${networkBootOptions(this.#options)}`],
      ...stickArguments(this.#options),
      ...['-device', 'virtio-rng-pci'],
      ...(clock === undefined ? [] : ['-rtc', `base=${clock}`]),
    ];
  }

  #spawn(firmware: readonly string[]): void {
    const { mac, disk, isUnattended, board } = this.#options;
    const card = isUnattended
      ? `format=raw,cache=unsafe,discard=unmap,file=${disk}`
      : `format=qcow2,file=${join(this.#folder, 'card.qcow2')}`;
    const [program = '', ...words] = [
      ...this.#emulator,
      ...firmware,
      ...(board === undefined ? this.#genericHardware(card) : boardHardware(board.model, card, mac)),
      ...['-display', 'none', '-monitor', `unix:${join(this.#folder, 'monitor')},server,nowait`, '-no-reboot'],
      ...['-netdev', `tap,id=lan,ifname=${this.#port},script=no,downscript=no`],
      ...['-chardev', `file,id=line,append=on,path=${join(this.#folder, 'console.log')}`, '-serial', 'chardev:line'],
    ];
    const child = spawn(program, words, { stdio: ['ignore', 'ignore', 'inherit'] });
    this.#process = child;
    const restart = async (): Promise<void> => {
      const next = await this.#firmware();
      if (this.#process === child) this.#spawn(next);
    };
    child.once('exit', (code) => {
      if (isUnattended && code === 0) void restart();
    });
  }

  /** Limits the disk to 10 MB/s and 200 IOPS, as a cheap SD card does, until the power is cut. */
  throttleDisk(): Promise<void> {
    return this.#command(
      'block_set_io_throttle card 10000000 0 0 200 0 0\ninfo block card',
      /bps=10000000 .*iops=200 /,
    );
  }

  /** Plugs in an FTDI adapter with this serial number. Only a machine that starts with an initrd has USB. */
  async plugSerial(serial: string): Promise<{ received(): string; unplug(): Promise<void> }> {
    const id = `stick${String(++this.#sticks)}`;
    const file = join(this.#folder, id);
    const device = `usb-serial,id=${id},chardev=${id},serial=${serial},always-plugged=on`;
    await this.#command(
      `chardev-add file,id=${id},path=${file}\ndevice_add ${device}\ninfo usb`,
      new RegExp(`ID: ${id}`),
    );
    return {
      received: () => readFileSync(file, 'utf8'),
      unplug: () => this.#command(`device_del ${id}\ninfo status`, /VM status/),
    };
  }

  async #command(lines: string, confirmation: RegExp): Promise<void> {
    const monitor = connect(join(this.#folder, 'monitor'));
    monitor.setTimeout(60_000, () => monitor.end());
    monitor.write(`${lines}\n`);
    let output = '';
    for await (const piece of monitor) {
      output += String(piece);
      if (confirmation.test(output)) return;
    }
    throw new Error(`QEMU did not confirm ${lines}: ${output}`);
  }

  /** QEMU ends when its system reboots. */
  async followReboot(withinMs: number): Promise<void> {
    const options = { withinMs, everyMs: 1_000, evidence: () => this.evidence() };
    await waitFor('the machine reboots', options, () => this.#process?.exitCode === 0);
    await this.powerOn();
  }

  /** Pull the plug. What the system had not written yet is gone. */
  async powerCut(): Promise<void> {
    const child = this.#process;
    this.#process = null;
    if (child === null || child.exitCode !== null || child.signalCode !== null) return;
    const gone = new Promise((resolve) => child.once('exit', resolve));
    child.kill('SIGKILL');
    await gone;
  }

  /** Wait until the screen shows something; `since` counts characters of the console. */
  async shows(text: RegExp, withinMs: number, since = 0): Promise<Waited<RegExpExecArray>> {
    return waitFor(
      `the screen of ${this.#options.name} shows ${String(text)}`,
      { withinMs, everyMs: 250, evidence: () => this.evidence() },
      () => {
        if (!this.#options.isUnattended && this.#process?.exitCode !== null && this.#process !== null)
          throw new Error(`QEMU ended with ${String(this.#process.exitCode)}`);
        return text.exec(this.console.slice(since)) ?? undefined;
      },
    );
  }

  evidence(): string {
    return `== console of ${this.#options.name}\n${this.console.replaceAll('\r', '').split('\n').slice(-60).join('\n')}`;
  }

  async remove(): Promise<void> {
    await this.powerCut();
    await runChecked(['ip', 'link', 'delete', this.#port]);
    await rm(this.#folder, { recursive: true, force: true });
  }

  async #firmware(): Promise<readonly string[]> {
    const { kind, disk, linux, board } = this.#options;
    if (linux !== undefined) {
      const initrd = linux.initrd === undefined ? [] : ['-initrd', linux.initrd, '-device', 'qemu-xhci'];
      return ['-kernel', linux.kernel, ...initrd, '-append', linux.commandLine, '-vga', 'none'];
    }
    if (kind === 'bios') return [];
    if (this.#partitions === undefined) return uefiFirmware(this.#folder, kind === 'secure');
    const { fatAt, rootAt } = this.#partitions;
    // The first boot changes cmdline.txt.
    const card = this.#options.isUnattended ? disk : join(this.#folder, 'head');
    const head = [`if=${join(this.#folder, 'card.qcow2')}`, `of=${card}`, 'bs=1M', `count=${rootAt / 2 ** 20}`];
    if (card !== disk) await runChecked(['qemu-img', 'dd', '-f', 'qcow2', '-O', 'raw', ...head]);
    const partition = fatOf(card, fatAt);
    const text = (name: string): Promise<string> => useTool(['mtype', '-i', partition, `::/${name}`]);
    const config = await text('config.txt');
    const [, kernel = ''] = /^kernel=(.+?)\r?$/m.exec(config) ?? [];
    const [, initrd = ''] = /^initramfs (\S+)/m.exec(config) ?? [];
    const take = async (name: string, file: string): Promise<string> => {
      const path = join(this.#folder, file);
      await useTool(['mcopy', '-n', '-i', partition, `::/${name}`, path]);
      return path;
    };
    const files = ['-kernel', await take(kernel, 'kernel'), '-initrd', await take(initrd, 'initrd')];
    const line = (await text('cmdline.txt')).trim();
    // As `PATIENCE`.
    const added = `${FOR_EMULATION} systemd.default_device_timeout_sec=900`;
    if (board === undefined)
      return [...files, '-append', `${line.replaceAll(/console=ttyS1\S*/g, 'console=ttyAMA0')} ${added}`];
    const tree = await take(DEVICE_TREES[board.model], 'tree');
    await adaptDeviceTree(tree, board.model, board.canRestart);
    // Two drivers race for QEMU's USB network adapter, and this one would give it a random MAC address.
    return [...files, '-dtb', tree, '-append', `${line} ${added} modprobe.blacklist=cdc_subset`];
  }
}
