/** Starts plugin code in the strict sandbox, with the limits of its tier. */
import { chmodSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Platform } from '#agent/platform/feature.ts';
import type { Execution } from '#agent/platform/sandbox/execution.ts';
import { type Mechanism, strictMechanism } from '#agent/platform/sandbox/strict/mechanism.ts';
import type { Mount } from '#agent/platform/sandbox/strict/strict-sandbox.ts';
import type { StrictLaunch, Workloads } from '#agent/platform/workloads/workloads.ts';
import { Fault } from '#core/errors/fault.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { errors } from '../model/errors.ts';
import { PLUGIN_LIMITS as LIMITS } from '../model/limits.ts';
import type { Permissions } from '../model/manifest.ts';
import type { Files } from '../package/package.ts';
import { type Tier, TIERS } from '../model/tiers.ts';

/**
 * The extra memory and threads that a host process gets when roboNet runs from source, because Node.js then loads its
 * TypeScript compiler.
 */
const FROM_SOURCE = { memoryBytes: 96 * 1024 * 1024, tasks: 4 };
/**
 * A command prefix that clears the umask, so that the unprivileged agent can delete the files that a plugin creates.
 */
const WITH_UMASK = ['/bin/sh', '-c', 'umask 0; exec "$@"', 'sh'];

export interface Workload {
  readonly name: string;
  readonly tier: Tier;
  readonly files: Files;
  readonly permissions: Pick<Permissions, 'devices' | 'read'>;
  /** The folder that is mounted writable at /state. Undefined if the plugin has none. */
  readonly stateFolder?: string | undefined;
}

/** A private copy of verified files, from which processes can be started. */
export interface Prepared {
  readonly tier: Tier;
  execute(file: string, args: readonly string[]): Execution;
  /**
   * Starts the host process of a JavaScript plugin without a CPU limit. Call `limitCpu` before the host loads the
   * plugin.
   */
  startHost(): Execution & { limitCpu(): Promise<void> };
  dispose(): void;
}

export class Launcher {
  readonly #folder: string;
  readonly #workloads: Workloads;
  #launch: Promise<StrictLaunch> | undefined;

  constructor({ directory, workloads }: Platform) {
    this.#workloads = workloads;
    this.#folder = join(directory, 'running');
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /** Returns this machine's sandbox mechanism for plugins. Throws if there is none. */
  check(): Mechanism {
    const mechanism = strictMechanism();
    if (mechanism.kind === 'none')
      throw new Fault(errors.pluginsUnsupported, `sandbox check failed: ${mechanism.why}`, {
        next: `On that node: ${mechanism.next}`,
      });
    return mechanism;
  }

  async prepare(workload: Workload): Promise<Prepared> {
    const { name, tier, permissions, stateFolder } = workload;
    const mechanism = this.check();
    this.#launch ??= this.#workloads.strictLauncher(this.#folder);
    const launch = await this.#launch.catch((error: unknown) => {
      this.#launch = undefined;
      throw error;
    });
    const folder = this.#copy(workload);
    const limits = TIERS[tier];
    const mounts: Mount[] = [
      { from: folder, to: '/plugin' },
      ...(stateFolder === undefined ? [] : [{ from: stateFolder, to: '/state', isWritable: true }]),
    ];
    const common = {
      ...limits,
      ...permissions,
      kind: 'plugin' as const,
      name,
      owner: name,
      workdir: '/plugin',
      mayWriteDevices: tier === 1,
      fileBytes: LIMITS.stateBytesMax,
    };
    return {
      tier,
      execute: (file, args) =>
        launch({ ...common, mounts, limitsOwnData: false, command: [...WITH_UMASK, `/plugin/${file}`, ...args] }),
      startHost: () => {
        const memoryBytes = limits.memoryBytes + (buildIdentity.packaged ? 0 : FROM_SOURCE.memoryBytes);
        const dataBytes = String(mechanism.hasMemoryController ? 0 : memoryBytes);
        const host = hostProgram([
          tier === 1 ? 'node' : 'quickjs',
          dataBytes,
          ...permissions.read,
          ...permissions.devices,
        ]);
        const started = launch({
          ...common,
          command: [...WITH_UMASK, ...host.command],
          mounts: [...mounts, ...host.mounts],
          memoryBytes,
          limitsOwnData: true,
          tasks: limits.tasks + (buildIdentity.packaged ? 0 : FROM_SOURCE.tasks),
          cpuPercent: null,
          // The plugin has had its grace period by the time the host is stopped.
          graceMs: 0,
        });
        return { ...started, limitCpu: () => started.limitCpu(limits.cpuPercent) };
      },
      dispose: () => rmSync(folder, { recursive: true, force: true }),
    };
  }

  #copy({ name, files, stateFolder }: Workload): string {
    const folder = mkdtempSync(join(this.#folder, `${name}-`));
    try {
      chmodSync(folder, 0o755);
      for (const [file, bytes] of files) {
        writeFileSync(join(folder, file), bytes);
        chmodSync(join(folder, file), 0o555);
      }
      if (stateFolder !== undefined) {
        mkdirSync(stateFolder, { recursive: true, mode: 0o700 });
        chmodSync(stateFolder, 0o777);
      }
    } catch (error) {
      rmSync(folder, { recursive: true, force: true });
      throw error;
    }
    return folder;
  }
}

/**
 * Returns the command and mounts that start the host process. The host is the agent's own executable, so a node needs
 * no separate Node.js.
 */
function hostProgram(words: readonly string[]): { command: readonly string[]; mounts: readonly Mount[] } {
  const executable = { from: realpathSync(process.execPath), to: '/robonet/robonet' };
  if (buildIdentity.packaged) return { command: [executable.to, 'plugin', 'host', ...words], mounts: [executable] };
  const root = resolve(import.meta.dirname, '../../../../..');
  const sources = ['agent', 'core', 'node_modules', 'package.json'].map((name) => ({
    from: realpathSync(join(root, name)),
    to: `/robonet/${name}`,
  }));
  const start = `import('/robonet/agent/features/work/plugins/host/serve.ts').then(({ serve }) => serve(process.argv.slice(1))).then(process.exit)`;
  return {
    command: [executable.to, '--disable-sigusr1', '--no-warnings', '-e', start, ...words],
    mounts: [executable, ...sources],
  };
}
