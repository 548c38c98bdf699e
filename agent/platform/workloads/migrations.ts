/**
 * Containers keep running through an update of the agent, so a node can have some that an earlier release started:
 *
 * - Release 0.2 recorded no version in the plan, ordered its units after each other, and had no firewall chain for
 *   sandboxed commands.
 * - Releases up to 0.3 gave each service a fence process of its own, and wrote no file with a health check's command.
 * - The scripts of releases up to 0.4 have no `on_resolv`.
 */
import type { ServiceFolder } from './container-folder.ts';
import { networkScript } from './container-network.ts';

/** Whether release 0.2 started the service, whose containers can then be replaced only together. */
export function restartsTogether(plan: { readonly version?: string }): boolean {
  return plan.version === undefined;
}

const KEEP = 'with_containers keep_containers';
const REMOVAL = '\nremove_service() {\n';

/**
 * Makes a service that release 0.7 started keep the files beside a mounted file, like any other. Its unit runs the script
 * of that release when it stops, also without the agent.
 */
export function upgradeRemoval(service: string, folder: ServiceFolder): void {
  const script = folder.read('start');
  if (script === undefined || script.includes(KEEP)) return;
  folder.writeText('keep', networkScript(service, KEEP));
  folder.writeText('start', script.replace(REMOVAL, `${REMOVAL}  sh ./keep || return # ${KEEP}\n`));
}
