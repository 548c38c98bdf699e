/** `platform.workloads.containers`: Podman on this node (docs/internals/containers.md). */
import type { Spawned } from '../sandbox/execution.ts';
import type { ContainerSpec } from './container-spec.ts';

/** The skill that a node with Podman announces. */
export const CONTAINERS_SKILL = 'containers';
/** The folder for containers' data. Only root can enter it, because containers write files as root. */
export const CONTAINER_DATA = '/var/lib/robonet-containers';
export const IMAGE_REPOSITORY = 'localhost/robonet';

export const containerSkills = (engine: ContainerEngine): readonly string[] =>
  engine.isInstalled() ? [CONTAINERS_SKILL] : [];

/** An image's name in Podman. */
export const localImage = (digest: string): string => `${IMAGE_REPOSITORY}:${digest.slice('sha256:'.length)}`;

export interface HealthCheck {
  readonly command: readonly string[];
  readonly intervalMs: number;
  readonly timeoutMs: number;
  readonly startPeriodMs: number;
  readonly retries: number;
}

/** A cache with a file for each image, which shell/mounts.sh writes. */
export const IMAGE_FACTS = '/var/lib/robonet-containers/.images';

/** An image that this node's Podman has. */
export interface LoadedImage {
  readonly digest: string;
  /** The folders that the image declares as volumes, for persistent data. */
  readonly volumes: readonly string[];
  readonly healthCheck?: { readonly [Key in keyof HealthCheck]?: HealthCheck[Key] | undefined } | undefined;
}

/**
 * A file or folder to write for a container. `content` is base64, or null for a folder. In a bundle with a single file,
 * `path` is empty.
 */
export interface BundledFile {
  readonly path: string;
  readonly mode: number;
  readonly content: string | null;
}

export interface ContainerGroup {
  /** The containers, by name. The caller has checked that their grants are approved. */
  readonly containers: Readonly<Record<string, { readonly spec: ContainerSpec; readonly image: LoadedImage }>>;
  /** The files that the containers mount, by the digest of their bundle. */
  readonly bundles: Readonly<Record<string, readonly BundledFile[]>>;
}

export const CONTAINER_STATES = [
  'waiting',
  'starting',
  'running',
  'healthy',
  'unhealthy',
  'restarting',
  'completed',
  'failed',
] as const;
export interface ContainerStatus {
  readonly name: string;
  readonly state: (typeof CONTAINER_STATES)[number];
}

/** What one container has used and done. Unlike its status, this changes at every inspection. */
export interface ContainerFigures {
  /** Since its last start. */
  readonly cpuSeconds: number;
  readonly memoryBytes: number;
  readonly restarts: number;
  /** Undefined unless it runs. */
  readonly uptimeMs?: number | undefined;
  /** Of its last exit. */
  readonly exitCode?: number | undefined;
}

/** Another service, or one of its containers, as the containers of a service reach it. */
export interface Peer {
  readonly names: readonly string[];
  /** The IP address of the peer's node, or undefined if it is this node. */
  readonly address: string | undefined;
  /** If true, the names resolve to `address` itself, which also works outside the container. */
  readonly isDirect?: boolean;
  /** Maps the peer container's own ports to the published ones. If absent, the names reach every port of the node. */
  readonly ports?: readonly {
    readonly protocol: 'tcp' | 'udp';
    readonly container: number;
    readonly host: number;
    readonly count: number;
  }[];
}

export interface ExecOptions {
  /** If true, the command runs in a temporary container with the same settings and no published ports. */
  readonly oneOff?: boolean | undefined;
  /**
   * Copies files instead of running a command: `out` writes this path as a tar archive, and `in` unpacks the input in
   * this folder.
   */
  readonly archive?: { readonly direction: 'out' | 'in'; readonly path: string } | undefined;
  readonly user?: string | undefined;
  /** Runs the command in a terminal of this size and type. Pass the resulting process to `driveTerminal`. */
  readonly terminal?: { readonly rows: number; readonly columns: number; readonly term: string } | undefined;
}

/** One call of the Podman that builds images. `shell/build.sh` describes each task. */
export interface BuildOrder {
  readonly task: 'load' | 'inspect' | 'build' | 'save';
  /** The folder in which the task finds and leaves its files. */
  readonly folder: string;
  /** The IDs of the images in the build cache that the task needs. */
  readonly images: readonly string[];
  /** The options to pass to `podman build`. */
  readonly options?: readonly string[];
  readonly input?: AsyncIterable<Uint8Array> | readonly Uint8Array[];
  readonly signal: AbortSignal;
  readonly onOutput: (text: string) => Promise<void>;
}

/** A command that runs in a container without the agent. A service runs at most one job of each name at a time. */
export interface Job {
  readonly name: string;
  /** Identifies the run. */
  readonly at: number;
  readonly container: string;
  readonly command: readonly string[];
  readonly user?: string | undefined;
}

export interface JobState {
  readonly at: number;
  /** Undefined while it runs. `code` is null if it was killed, and `output` is the end of its errors, or else of its output. */
  readonly end?: { readonly code: number | null; readonly output: string };
}

export interface ContainerEngine {
  isInstalled(): boolean;
  /** Returns the free space on the disk that holds the container images. */
  freeBytes(): Promise<number>;
  /** The digests under which images were loaded. */
  images(): Promise<readonly string[]>;
  /** Loads the one image of an OCI layout, which may lack the layers of loaded images. */
  load(layout: string, digest: string): Promise<void>;
  /** Runs one task of an image build. Only one may run at a time. */
  build(order: BuildOrder): Promise<void>;
  clearBuildCache(): Promise<void>;
  /** Removes an image from Podman, unless a container uses it. */
  unload(digest: string): Promise<void>;
  /** The ports of `wanted` on which something other than this service listens. */
  takenPorts(service: string, wanted: ContainerGroup): Promise<readonly string[]>;
  /**
   * Runs a command in one of a service's containers, with its streams attached. `container` may be undefined if the
   * service has only one.
   */
  attach(
    service: string,
    container: string | undefined,
    command: readonly string[],
    options?: ExecOptions,
  ): Promise<Spawned>;
  restart(service: string, container: string | undefined): Promise<void>;
  /** Throws if the job of this name still runs. Its output goes to the service's log when it ends. */
  startJob(service: string, job: Job): Promise<void>;
  /** Returns the last job of this name since the service started. It starts no process. */
  inspectJob(service: string, name: string): Promise<JobState | undefined>;
  /** Returns a container's IP address on the service's private network, or undefined if it has none there. */
  addressOf(service: string, container: string): Promise<string | undefined>;
  /**
   * Returns the TCP ports on which the service's containers listen at all addresses of the host's network, in ascending
   * order.
   */
  hostPorts(service: string): Promise<readonly number[]>;
  /** Updates the peers that the service's running containers can reach. It costs nothing if they are unchanged. */
  setPeers(service: string, peers: readonly Peer[]): Promise<void>;
  /** Gives the running containers the node's name servers. It costs little if those are unchanged. */
  followNameServers(): Promise<void>;
  /** Blocks sandboxed commands from the unpublished ports of services whose firewall lacks that rule. */
  upgradeFirewalls(): Promise<void>;
  /** Removes the containers that a reboot or a stop has kept, except those of `services`. */
  removeLeftovers(services: readonly string[]): Promise<void>;
}
