/** `platform.workloads`: starts what this node runs for the mesh, and lists it (docs/internals/workloads.md). */
import type { Mechanism, MissingMechanism } from '../sandbox/strict/mechanism.ts';
import type {
  ContainerEngine,
  ContainerFigures,
  ContainerGroup,
  ContainerStatus,
  ExecOptions,
  ServiceNetwork,
} from './containers.ts';
import type { Principal } from '../contract/principal.ts';
import type { Spawned } from '../sandbox/execution.ts';
import type { SandboxCommand } from '../sandbox/sandbox.ts';
import type { StrictCommand } from '../sandbox/strict/strict-sandbox.ts';
import type { ImageStorage } from './image-storage.ts';
import type { WithheldContainer } from './container-devices.ts';
import type { Exit } from './exit.ts';

export const WORKLOAD_KINDS = ['task', 'worker', 'service', 'plugin', 'voice', 'action', 'backup'] as const;
export type WorkloadKind = (typeof WORKLOAD_KINDS)[number];

export interface WorkloadIdentity {
  readonly kind: WorkloadKind;
  /** A task's ID, or the name of a pool, service, plugin, engine or action. Processes with the same kind and name are one workload. */
  readonly name: string;
  /** Whom it runs for, if that is known on this node. */
  readonly principal?: Pick<Principal, 'kind' | 'name' | 'via'> | undefined;
}

/** Starts a command that runs once, with its standard streams attached. Throws if nothing was started. */
export type Launch = (spec: WorkloadIdentity & SandboxCommand & { readonly hasInput: boolean }) => Spawned;
export type StrictLaunch = (
  spec: WorkloadIdentity & StrictCommand,
) => Spawned & { limitCpu(percent: number): Promise<void> };

/** A workload that is restarted when it exits, has a data folder and keeps a log. */
export interface ServiceWorkload
  extends
    Omit<WorkloadIdentity, 'kind'>,
    Pick<SandboxCommand, 'command' | 'environment' | 'grant' | 'memoryBytes' | 'secrets'> {
  /** The service's version, in letters and digits. `inspect` reports it, also to a later agent. */
  readonly version: string;
  /** Time between SIGTERM and SIGKILL. */
  readonly stopTimeoutMs: number;
  /** The delay before the service is restarted after an exit. */
  readonly restartMs: number;
  /** The most processes and threads that the service may have. */
  readonly processesMax: number;
  /** The containers to run instead of `command`. */
  readonly group?: ContainerGroup | undefined;
  /** Each container's fingerprint, by name. An update keeps a container running if its fingerprint stays the same. */
  readonly fingerprints?: ReadonlyMap<string, string> | undefined;
  /**
   * The hardware devices that are absent. Containers that use one are not started, and neither are those that depend on
   * them.
   */
  readonly missingDevices?: readonly string[] | undefined;
  /**
   * The containers that must not run, and that no other waits for. They have no fingerprint, so a start stops them.
   * They keep their own files.
   */
  readonly unstarted?: readonly string[] | undefined;
  /** The jobs that have finished before. They count as completed, and are not started. */
  readonly finished?: readonly string[] | undefined;
  /** The jobs that run again, if they have completed under another version. Other unchanged jobs do not. */
  readonly repeated?: readonly string[] | undefined;
  /** If true, the containers need no minimum uptime to count as running, until they exit for the first time. */
  readonly isResumed?: boolean | undefined;
  readonly network?: ServiceNetwork | undefined;
  /** If true, the service's containers reach only each other, and their ports are not published. */
  readonly isOffline?: boolean | undefined;
  readonly volumes?: AttachedVolumes | undefined;
}

/** A container that runs once beside a service's own, and is no part of the service. */
export interface GuestWorkload {
  readonly name: string;
  /** The service's container on the same networks. Undefined if the guest is not on the private network. */
  readonly twin: string | undefined;
  /** The running service, with the guest in its `group`. Its `volumes` need only be those that the service lacks. */
  readonly workload: ServiceWorkload;
}

export interface AttachedVolumes {
  /** The folder on this machine, by the volume's name. A new one is empty and belongs to root. */
  readonly paths: Readonly<Record<string, string>>;
  /**
   * The fence unit, which kills the volumes' writers when the node's lease ends. Every unit that can write the volumes
   * needs `BindsTo=` and `After=` on it.
   */
  readonly fence?: string | undefined;
}

/** The version of a service of which only some containers run. `start` adds the others. */
export const PARTLY_STOPPED = '';

export interface ProcessState {
  readonly version: string;
  /** The process id, or 0 between an exit and the restart. For containers, a number that changes when one restarts. */
  readonly pid: number;
  /** For containers, without the restarts of jobs that had exited with 0. */
  readonly restarts: number;
  /** How the last process ended, while `pid` is 0. For a container, also after its restart. */
  readonly exit?: Exit | undefined;
  /** The CPU time since the last start, and the memory, of all the service's processes. */
  readonly usage?: { readonly cpuSeconds: number; readonly memoryBytes: number };
  readonly containers?: readonly ContainerStatus[];
  /** By container. */
  readonly figures?: Readonly<Record<string, ContainerFigures>>;
  /** The `unstarted` of the last start. `containers` lacks them. Absent if there are none. */
  readonly unstarted?: readonly string[];
  /**
   * The containers that wait for a missing hardware device. They do not make the service `unready`. Absent if there are
   * none.
   */
  readonly withheld?: readonly WithheldContainer[];
  /** The jobs that have exited with 0 by themselves, and that no policy restarts. Absent if there are none. */
  readonly finished?: readonly string[];
  /** The containers were started as one unit, so none can keep running through an update. */
  readonly restartsTogether?: boolean;
  /** The whole service is being stopped, as for a move of its volumes, so exits are no failures. */
  readonly isStopping?: boolean;
  /** True if the fence has paused the service. */
  readonly isFrozen?: boolean;
  /** Why a container is not ready. */
  readonly unready?: string | undefined;
  /**
   * True if the service is `unready` only because some containers have not been up for the minimum time. They already
   * pass their checks and listen on their ports.
   */
  readonly awaitsOnlyUptime?: boolean;
  /** The running containers that listen on none of their published ports. */
  readonly notListening?: readonly { readonly name: string; readonly why: string }[];
  /** True if the service's containers cannot resolve each other, which a restart of all may repair. */
  readonly hasBrokenDns?: boolean;
  /** Returns the name of a container that ran at this inspection and has exited since. It starts no process. */
  readonly findExited?: () => string | undefined;
}

export interface OutputLine {
  readonly at: number;
  readonly text: string;
  readonly cursor: string;
  /** The version of the service that wrote the line, if known. */
  readonly version?: string;
  readonly container?: string;
}

/** Which lines of a log to read. If there are more than `lines`, the last ones count, or with `after` the first. */
export interface LogQuery {
  readonly lines: number;
  /** The cursor of the last line that was read. The answer has the next lines. */
  readonly after?: string | undefined;
  /** True for the first lines instead of the last. With this or `after`, long lines may shorten the answer. */
  readonly isFromStart?: boolean | undefined;
  readonly container?: string | undefined;
  readonly since?: number | undefined;
  readonly until?: number | undefined;
}

export interface CommandResult {
  /** The exit code, or null if the command was stopped at its timeout. */
  readonly code: number | null;
  /** The end of its standard output and error. */
  readonly output: string;
}

export interface DataFolder {
  readonly name: string;
  readonly path: string;
  readonly bytes: number;
}

/** Supervises services with one mechanism, such as systemd. */
export interface Driver {
  start(spec: ServiceWorkload): Promise<void>;
  /** Returns the service's state, or undefined if it is not supervised on this node. */
  inspect(name: string): Promise<ProcessState | undefined>;
  /**
   * Stops the service, and resolves when its processes are gone. With `keepsContainers`, the next start resumes its
   * containers with their own files, unless `removeLeftovers` has removed them.
   */
  stop(name: string, keepsContainers?: boolean): Promise<void>;
  /** Returns the names of all supervised services, including those that an earlier agent started. */
  adopt(): Promise<readonly string[]>;
  /** The program's output, and causes of an exit that only the supervisor knows. */
  logs(name: string, query: LogQuery): Promise<readonly OutputLine[]>;
  /** Runs another command with the user, folder, environment and confinement of a running service. */
  exec(spec: ServiceWorkload, command: readonly string[], timeoutMs: number): Promise<CommandResult>;
  /** False if a connection to this port on 127.0.0.1 would reach another program. */
  ownsPort(name: string, port: number): Promise<boolean>;
  /** The data folders that hold files, also of stopped services. Reads them all, so it is slow. */
  folders(): Promise<readonly DataFolder[]>;
  /** Stops the services that cannot outlive the agent. */
  close(): Promise<void>;
}

export interface ProbeRequest {
  /** An address of this machine, or of one of its containers. */
  readonly host: string;
  readonly port: number;
  /** The path and Host header of a GET request. Without it, the probe only connects. */
  readonly http?: Readonly<{ path: string; host: string; isTls?: boolean; isForwarded?: boolean }> | undefined;
  readonly timeoutMs: number;
}

export interface ProbeResult {
  /** Why nothing responded, or null. */
  readonly failure: string | null;
  /** The status code of the HTTP response. */
  readonly status?: number;
}

export interface Services extends Driver {
  homeOf(name: string): string;
  /** Runs a guest with its streams attached. An empty command is its own. */
  runGuest(guest: GuestWorkload, command: readonly string[], options: ExecOptions): Promise<Spawned>;
  /** Stops what cannot keep running as a part of `next`. Call it before `start`. */
  stopChanged(next: ServiceWorkload): Promise<void>;
  /** Stops the containers that made the last `inspect` fail, or the whole service if the cause lies elsewhere. */
  stopFailing(name: string): Promise<void>;
  /** Leaves the service partly stopped, until the next `start`. A service without containers stops as a whole. */
  stopContainers(name: string, containers: readonly string[]): Promise<void>;
  /**
   * Calls `listener` when `inspect` may have a new result. Not every change is reported. Returns the unsubscribe
   * function.
   */
  onChange(listener: (name: string) => void): () => void;
  probe(request: ProbeRequest): Promise<ProbeResult>;
  hasSystemd(): boolean;
  /**
   * Whether the machine is shutting down. The agent then outlives the workloads, whose exits and failed starts do not
   * count as failures.
   */
  isSystemStopping(): Promise<boolean>;
  /** Whether the machine is shutting down in order to start again. False at a power-off. */
  isSystemRebooting(): Promise<boolean>;
}

/** Something on a node that a person should know of before the node is unplugged or removed. */
export interface Holding {
  readonly kind: string;
  readonly name: string;
  /** A whole statement, such as "service db is running". */
  readonly text: string;
  /** True if the node is not safe to unplug while this is on it. */
  readonly blocks: boolean;
  /** True if this blocks the drain, and cannot move until somebody acts. */
  readonly isStuck?: boolean | undefined;
  /** True if this is listed only because a check is still running. */
  readonly isProvisional?: boolean | undefined;
  /** A folder whose data stays on the node. */
  readonly folder?: string | undefined;
  /** The names of the online standbys to which a volume can move. */
  readonly movesTo?: readonly string[] | undefined;
  readonly next?: string | undefined;
}

export interface Workloads {
  /** Why this node runs no work for others, or null. */
  refusal(): string | null;
  /** What confines a plugin on this machine, or why nothing can. */
  pluginSandbox(): Mechanism | MissingMechanism;
  /**
   * Returns the function that starts sandboxed commands, once those that an earlier agent left have ended. Rejects if
   * this machine has no sandbox.
   */
  launcher(): Promise<Launch>;
  /** Like `launcher`, for the strict sandbox, which keeps its own files in `directory`. */
  strictLauncher(directory: string): Promise<StrictLaunch>;
  readonly services: Services;
  readonly containers: ContainerEngine;
  readonly imageStorage: ImageStorage;
  /** Lists work that is not one process, such as a pool worker between jobs, until `work` settles. */
  track<Result>(identity: WorkloadIdentity, work: Promise<Result>): Promise<Result>;
  list(): readonly WorkloadIdentity[];
  /**
   * Lists this node's workloads and what the features' `drain` hooks add. For another node, lists only what the hooks
   * report from here.
   */
  holdings(node: string): Promise<readonly Holding[]>;
}
