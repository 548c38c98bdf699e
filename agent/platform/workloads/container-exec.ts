/** Runs a command in a container through crun, which takes a fraction of the time of `podman exec`. */
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { trySystemCall } from '#core/node/try-system-call.ts';
import type { Confined } from '../sandbox/sandbox.ts';
import type { ServiceFolder } from './container-folder.ts';
import { execInContainer } from './podman.ts';
import { EXEC_SCRIPT } from './shell/scripts.ts';

/** The container's main process in its OCI configuration. The environment holds secrets. */
interface MainProcess {
  readonly env: readonly string[];
  readonly user: { readonly additionalGids?: readonly number[] };
}

/** How the OCI runtime has started a container. */
export interface RuntimeRecord {
  readonly runtime: string;
  readonly id: string;
  readonly pid: string;
  /** The path of the OCI configuration. */
  readonly config: string;
  readonly process: MainProcess;
}

/** Reads what the OCI hook has saved. Undefined if the container's script is from a release that saved nothing. */
export function runtimeRecordOf(folder: ServiceFolder, name: string): RuntimeRecord | undefined {
  const [runtime = '', id = '', pid = '', config = ''] = folder.read(`${name}.runtime`)?.split('\n') ?? [];
  const json = trySystemCall(() => readFileSync(config, 'utf8'));
  if (json === undefined) return undefined;
  const { process } = JSON.parse(json) as Pick<RuntimeRecord, 'process'>;
  return { runtime, id, pid, config, process };
}

/**
 * Prepares a command that is confined like the container's main process. Undefined if only Podman can run it, as in a
 * container with another runtime, or one whose script is from a release that did not write `NAME.runtime`.
 */
export function execThroughRuntime(
  folder: ServiceFolder,
  name: string,
  podmanName: string,
  args: readonly string[],
): Confined | undefined {
  const record = runtimeRecordOf(folder, name);
  if (record === undefined || basename(record.runtime) !== 'crun') return undefined;
  const { runtime, id, pid, config, process } = record;
  // Podman gives a command other supplementary groups than the main process, and the configuration does not tell which.
  if (process.user.additionalGids !== undefined) return undefined;
  // Under Podman, a command lacks the default HOSTNAME, and has an empty HOME if the user has no home.
  const env = process.env.filter((variable) => variable !== `HOSTNAME=${id.slice(0, 12)}`);
  if (!env.some((variable) => variable.startsWith('HOME='))) env.push('HOME=');
  const file = `exec-${randomBytes(8).toString('hex')}`;
  folder.writeText(file, JSON.stringify({ ...process, args, env, terminal: false }));
  const prefix = ['bash', '-c', EXEC_SCRIPT, 'bash', runtime, id, pid, config, join(folder.path, file)];
  const unit = execInContainer(podmanName, args, {}, prefix);
  return {
    ...unit,
    cleanUp: () => {
      unit.cleanUp();
      folder.remove([file]);
    },
  };
}
