/** Lets the removal of an app end only when its live folders and single files have the app's files back. */
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Parts } from '../cluster/parts.ts';
import { errors } from '../public/errors.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import { projectNodeOf } from '../records/project-node.ts';

/** Throws if the files cannot be returned now. The node of the folders then keeps trying. */
export async function awaitReturnedFolders(parts: Parts, name: string, signal: AbortSignal): Promise<void> {
  const { records, nodes, volumes } = parts;
  const folderNode = projectNodeOf(records.deploymentsOf(name)) ?? '';
  if (nodes.find(folderNode) === undefined) return;
  const home = nodes.nameOf(folderNode);
  const postponed = (why: string): Fault =>
    new Fault(errors.serviceUnhealthy, `${name} is removed, but its project on ${home} lacks its files: ${why}`, {
      effect: `Its volumes keep the files, and ${home} copies them to the project as soon as it can.`,
      next: 'Do not remove the volumes until then.',
    });
  const deadline = systemClock.mono() + LIMITS.returnFoldersMsMax;
  while (records.definitions.local.get(name) === undefined) {
    const holder = volumes.states().get(name)?.holder ?? folderNode;
    const offline = [folderNode, holder].find((node) => !nodes.isOnline(node));
    if (offline !== undefined) throw postponed(`${nodes.nameOf(offline)} is offline`);
    const report = await nodes.reports()(folderNode);
    const folders = report?.liveFolders?.filter((each) => each.name === name) ?? [];
    if (report !== undefined && folders.length === 0) return;
    const failure = folders.find((each) => each.failure !== undefined)?.failure;
    if (failure !== undefined) throw postponed(failure);
    if (systemClock.mono() > deadline)
      throw postponed(`the volumes are still on ${nodes.nameOf(holder)} or being copied`);
    await systemClock.sleep(LIMITS.startingCheckMs, { signal });
  }
}
