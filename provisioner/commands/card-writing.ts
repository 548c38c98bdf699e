/** `--write DEVICE`: shows what would be erased, asks for typed confirmation, and reports progress. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { OptionSpec, VerbContext } from '#core/node/command-line/verb.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { describeDevice, lsblkWords, readDevices, whyNotDevice } from '#provisioner/image/devices.ts';
import { useTool } from '#provisioner/image/tools.ts';
import { writeDevice } from '#provisioner/image/write-device.ts';
import type { RunContext } from './run-context.ts';

export const writeOptions: readonly OptionSpec[] = [
  { flags: '--write <device>', text: 'write to this SD card or disk, such as /dev/sdb (default: write an image file)' },
  { flags: '--fixed-disk', text: 'allow --write to a disk that is not removable' },
  { flags: '--confirm <device>', text: 'name the disk of --write again, to confirm it without a prompt' },
];

/** Without a terminal, a progress line is printed each time this many percent more are done. */
const STEP_PERCENT = 10;

/**
 * The `cause` of the error for an SD card that is too small. It is the only refusal to write that the card causes and
 * not the user.
 */
export const TOO_SMALL = 'the card is too small';

/** Checks the device and asks for confirmation. Returns a function that writes a disk image to it. */
export async function writeCard(
  path: string,
  bytes: number,
  {
    invocation,
    context,
    asker,
    live,
  }: Pick<RunContext, 'asker' | 'live'> & { readonly invocation: Invocation; readonly context: VerbContext },
): Promise<(disk: string) => Promise<void>> {
  const [device] = readDevices(await useTool([...lsblkWords, path]));
  if (device === undefined) throw new Fault(ERROR_CODE.diskWriteRefused, `there is no disk ${path}`);
  const why = whyNotDevice(device, bytes, invocation.flag('fixedDisk'));
  if (why !== null)
    throw new Fault(
      ERROR_CODE.diskWriteRefused,
      why,
      why === whyNotDevice(device, 0, invocation.flag('fixedDisk')) ? {} : { cause: TOO_SMALL },
    );
  const about = printable(describeDevice(device));
  context.output.note(`${device.path}: ${about}. Everything on it will be erased.`);
  const typed = invocation.text('confirm') ?? (await asker.text(`Type ${device.path} to continue`, ''));
  if (typed !== device.path)
    throw new Fault(
      ERROR_CODE.diskWriteRefused,
      typed === null ? `erasing ${device.path} was not confirmed` : `"${printable(typed)}" is not ${device.path}`,
      {
        next: `Type the device at the prompt, or add --confirm ${device.path} in a script.`,
      },
    );
  let told = '';
  const progress = (what: 'writing' | 'checking', done: number, all: number): void => {
    const percent = Math.floor((done / all) * 100);
    if (live.enabled)
      live.show([`${what} ${device.path}: ${String(percent)} %, ${formatBytes(done)} of ${formatBytes(all)}`]);
    const step = `${what} ${String(Math.floor(percent / STEP_PERCENT) * STEP_PERCENT)} %`;
    if (!live.enabled && step !== told) context.output.note(step);
    told = step;
  };
  return (disk) => writeDevice({ disk, device: device.path, signal: context.signal, progress });
}
