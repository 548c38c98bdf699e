/** The demonstration's backup, and its restore onto a blank Pi after every node is lost. */
import { runChecked } from '#test/lan/lab/command.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import type { Lab } from '#test/lan/lab/lab.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';
import { readRecord } from './app.ts';
import { enableControllers, USER } from './hosts.ts';
import { note, show, showEnd } from './screen.ts';

/** The folder that stands for a USB disk in the demonstration. */
const DISK = `/home/${USER}/usb`;

/** Backs up the mesh, and returns a blank Pi that has only a copy of the backup and the recovery key. */
export async function backUp(lab: Lab, laptop: Host): Promise<Host> {
  const starting = lab.addHost({ name: 'pi-new', kind: 'full', programs: { robonet: robonetProgram() } });
  await laptop.check(['mkdir', DISK], { user: USER });
  await show(laptop, 'robonet', 'backup', 'run', 'usb');
  const key = await laptop.check(['sh', '-c', 'cat ~/.config/robonet/recovery-*.key'], { user: USER });
  const blank = await starting;
  await enableControllers(blank);
  await runChecked(['cp', '-a', laptop.path(DISK), blank.path(DISK)]);
  await blank.check(['sh', '-c', 'cat >~/recovery.key'], { user: USER, stdin: key });
  return blank;
}

export async function restore(nodes: readonly Host[], blank: Host, phone: Host): Promise<void> {
  for (const node of nodes) if (node.isOn) await node.powerCut();
  note(`Every node is gone. ${blank.name} has only the backup and its recovery key.`);
  await showEnd(blank, 'sudo robonet init home', { lines: 2 });
  await showEnd(blank, 'robonet backup restore --from usb --key-file recovery.key --yes', { lines: 7 });
  await readRecord(phone);
}
