/** What a package update would do on this node, and how it could be undone. */
import type { Machine } from '#agent/platform/machine/machine.ts';
import { PACKAGES } from '#agent/platform/system/packages.ts';
import { type Protection, SYSTEM_UNDO, type SystemUndo } from '#agent/platform/system/undo.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatBytes } from '#core/terminal/size.ts';

const PROTECTIONS: Readonly<Record<Protection, string>> = {
  full: 'a failed update is undone with a reboot',
  bootable: 'a failed update is undone with a reboot, unless its kernel does not start',
  programs: 'a failed update is undone with a reboot, except for the kernel and the boot files',
  none: 'a failed update is not undone on this system',
};

interface Plan {
  readonly can: boolean;
  readonly text: string;
}

export async function describeShortage(system: SystemUndo): Promise<string | undefined> {
  const { systemBytes, bootBytes } = await system.shortage();
  const [bytes, place] = systemBytes > 0 ? [systemBytes, 'system disk'] : [bootBytes, 'boot partition'];
  return bytes > 0 ? `there is no room to undo an update; free ${formatBytes(bytes)} on its ${place}` : undefined;
}

export async function planProtection(machine: Machine): Promise<Plan> {
  const system = machine.use(SYSTEM_UNDO);
  const protection = system.protection();
  const shortage = protection === 'none' ? undefined : await describeShortage(system);
  return { can: shortage === undefined, text: shortage ?? PROTECTIONS[protection] };
}

export async function planUpdate(machine: Machine, names: readonly string[]): Promise<Plan> {
  const packages = machine.use(PACKAGES);
  if (!packages.hasApt()) return { can: false, text: 'apt is not installed' };
  try {
    const [count, protection] = await Promise.all([packages.countUpdates(names), planProtection(machine)]);
    const updates =
      count === null
        ? 'updates are unknown until the package lists are fetched'
        : `${String(count)} update${count === 1 ? '' : 's'} available by its last package lists, which it fetches again`;
    return protection.can ? { can: true, text: `${updates}; ${protection.text}` } : protection;
  } catch (error) {
    return { can: false, text: messageOf(error) };
  }
}
