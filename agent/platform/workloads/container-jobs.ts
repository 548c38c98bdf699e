/** Runs a command in a container as a unit of its own, so that it outlives the agent, and systemd lets only one run. */
import { invocationOf, systemdRun } from '../sandbox/systemd-run.ts';
import { containerUnit, podmanName, quoted, shellFunction, shellVariables } from './container-arguments.ts';
import type { ServiceFolder } from './container-folder.ts';
import { bindTo } from './container-units.ts';
import type { Job, JobState } from './containers.ts';
import { JOB_SCRIPT } from './shell/scripts.ts';
import { run, unitOf } from './systemd-driver.ts';

/** No container's name begins with an underscore. */
const idOf = (name: string): string => `_job-${name}`;
const isRunning = (service: string, name: string): boolean => invocationOf(containerUnit(service, idOf(name))) !== '';

export async function startJob(service: string, folder: ServiceFolder, job: Job): Promise<void> {
  const { name, at, container, command, user } = job;
  if (isRunning(service, name)) throw new Error('its last run has not ended');
  const id = idOf(name);
  const target = podmanName(service, container);
  const exec = ['podman', '--log-level=error', 'exec', ...(user === undefined ? [] : [`--user=${user}`]), '--', target];
  // The command may hold a secret, so it is in a file and not among the unit's properties.
  const script =
    shellVariables({ FOLDER: folder.path, ID: id, NAME: name }) +
    shellFunction('job', quoted([...exec, ...command])) +
    JOB_SCRIPT;
  folder.remove(['at', 'exit', 'code', 'out', 'error'].map((kind) => `${id}.${kind}`));
  folder.writeText(`${id}.sh`, script);
  const properties = [
    ...bindTo(unitOf(service)),
    ...bindTo(folder.readPlan().volumes?.fence),
    'TimeoutStopSec=10s',
    // These put its output into the container's log, without systemd's own messages.
    `LogExtraFields=CONTAINER_TAG=${unitOf(service)}`,
    `LogExtraFields=CONTAINER_NAME=${target}`,
    'SyslogLevel=notice',
    'LogLevelMax=notice',
  ];
  const unit = { name: containerUnit(service, id), description: `roboNet scheduled command of service ${service}` };
  await run(systemdRun({ ...unit, mode: 'supervised', properties, command: folder.script(`${id}.sh`) }));
  folder.writeText(`${id}.at`, String(at));
}

export function inspectJob(service: string, folder: ServiceFolder, name: string): JobState | undefined {
  const read = (kind: string): string | undefined => folder.read(`${idOf(name)}.${kind}`);
  const at = Number(read('at'));
  if (Number.isNaN(at)) return undefined;
  if (isRunning(service, name)) return { at };
  const code = read('exit');
  return { at, end: { code: code ? Number(code) : null, output: read('error') || (read('out') ?? '') } };
}
