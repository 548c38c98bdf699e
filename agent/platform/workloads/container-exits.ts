/** Interprets the exits of a service's containers, from the files that their scripts write. */
import type { ServiceFolder } from './container-folder.ts';
import type { PlannedContainer } from './container-plan.ts';
import { isPlannedServer } from './migrations.ts';

type Files = Pick<ServiceFolder, 'read'>;

/** Whether a container's last run has done its work. */
export function hasCompleted(container: PlannedContainer, folder: Files): boolean {
  return folder.read(`${container.name}.exit`) === 'exited 0' && !isPlannedServer(container);
}

/**
 * Whether a container that has ended is a job that has finished. Most servers also exit with 0 when they are stopped,
 * so one that the agent or systemd has stopped does not count.
 */
export function hasFinished(container: PlannedContainer, folder: Files): boolean {
  const wasStopped = container.fingerprint === undefined || folder.read(`${container.name}.stopped`) !== undefined;
  return !container.isPermanent && !wasStopped && hasCompleted(container, folder);
}

/** Records that a job has finished before, as if that had happened since the service's start. */
export function markFinished(name: string, folder: ServiceFolder): void {
  folder.remove([`${name}.stopped`]);
  folder.writeText(`${name}.exit`, 'exited 0');
}

/** Whether a container is a job that its restart policy repeats. Its restarts are no failures. */
export function isRepeating(container: PlannedContainer, folder: Files): boolean {
  return container.isPermanent && hasCompleted(container, folder);
}

/** Counts the restarts that followed a failure. systemd counts all restarts, and the folder has only the last exit. */
export class FailureCounter {
  /** By container: its restarts at the last count, and how many of those followed a failure. */
  readonly #counts = new Map<string, { readonly restarts: number; readonly failures: number }>();

  /** Returns the failures among `restarts`, which begin at zero again with each start of the service. */
  count(container: PlannedContainer, restarts: number, folder: Files): number {
    const known = this.#counts.get(container.name);
    const last = known !== undefined && known.restarts <= restarts ? known : { restarts: 0, failures: 0 };
    const failures = last.failures + (hasCompleted(container, folder) ? 0 : restarts - last.restarts);
    this.#counts.set(container.name, { restarts, failures });
    return failures;
  }
}
