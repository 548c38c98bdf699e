/**
 * Containers keep running through an update of the agent, so a node can have some that an earlier release started:
 *
 * - Release 0.2 recorded no version in the plan, ordered its units after each other, and had no firewall chain for
 *   sandboxed commands.
 * - Releases up to 0.3 gave each service a fence process of its own, and wrote no file with a health check's command.
 * - The scripts of releases up to 0.4 have no `on_resolv`.
 * - The plans of releases up to 0.7 have no `mustKeepRunning`.
 */
import { shellVariables } from './container-arguments.ts';
import type { ServiceFolder } from './container-folder.ts';
import { eachFileFunction, SUBPATHS } from './container-mounts.ts';
import { networkScript } from './container-network.ts';
import type { PlannedContainer } from './container-plan.ts';
import { UNGATED_DATA } from './containers.ts';
import { KEEP_FUNCTIONS, STORE_FUNCTIONS } from './shell/scripts.ts';

/** Whether release 0.2 started the service, whose containers can then be replaced only together. */
export function restartsTogether(plan: { readonly version?: string }): boolean {
  return plan.version === undefined;
}

/** Whether a container has failed even if it exits with 0. */
export function isPlannedServer(container: PlannedContainer & { readonly isServer?: string }): boolean {
  const { mustKeepRunning, isServer, published = [] } = container;
  return mustKeepRunning ?? (isServer === 'always' || published.length > 0);
}

const KEEP = 'with_containers keep_containers';
const REGISTRATION = `register_file() { select_file journals "$@" && register; }
on_register() { [ "$(inspect '{{.State.Status}}')" != running ] || { read_layers && each_file register_file; }; }
`;
const REMOVAL = '\nremove_service() {\n';

/**
 * Makes a service that release 0.7 started keep the files beside a mounted file, like any other. Its unit runs the script
 * of that release when it stops, also without the agent.
 */
export function upgradeRemoval(service: string, folder: ServiceFolder): void {
  for (const { name } of folder.readPlan().containers) upgradeContainer(service, `${name}.sh`, folder);
  const script = folder.read('start');
  if (script === undefined || script.includes(KEEP)) return;
  folder.writeText('keep', networkScript(service, KEEP));
  folder.writeText('start', script.replace(REMOVAL, `${REMOVAL}  sh ./keep || return # ${KEEP}\n`));
}

/** Returns the commands that put the journals of running containers that release 0.7 started into snapshots. */
export function journalRegistrations(folder: ServiceFolder): readonly (readonly string[])[] {
  return folder
    .readPlan()
    .containers.map(({ name }) => `${name}.sh`)
    .filter((name) => folder.read(name)?.includes(REGISTRATION) === true)
    .map((name) => folder.script(name, 'register'));
}

/** Makes the script of a container that release 0.7 started store those files at a stop, and restore them at a start. */
function upgradeContainer(service: string, name: string, folder: ServiceFolder): void {
  const script = folder.read(name);
  if (script === undefined || script.includes('\neach_file() {')) return;
  const files = [...script.matchAll(/^ {2}hold_file '([^']+)' (.+)$/gm)].flatMap(([, source = '', words]) => {
    const target = new RegExp(`'--volume=${RegExp.escape(source)}:([^:]+):rw,`).exec(script)?.[1];
    return target === undefined ? [] : `'${target}' ${words}`;
  });
  if (files.length === 0) return;
  const variables = shellVariables({ SERVICE: service, SETTINGS: 'unknown', SUBPATHS, UNGATED_DATA });
  const removal = 'remove() { store_files || true; discard_container "$container" "$(cat ./network)"; }\n';
  const added = variables + eachFileFunction(files) + KEEP_FUNCTIONS + STORE_FUNCTIONS + removal + REGISTRATION;
  const upgraded = script
    .replace('\n  echo "$LABEL" >"$NAME.settings"\n', '$&  restore_files\n')
    .replace('\n    is_stopped || remove\n  fi\n', '$&  store_files || true\n')
    .replace('\naction=$1\n', (end) => `\n${added}${end}`);
  folder.writeText(name, upgraded);
}
