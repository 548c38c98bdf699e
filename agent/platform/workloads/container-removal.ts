import type { ServiceFolder } from './container-folder.ts';
import { networkScript } from './container-network.ts';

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
