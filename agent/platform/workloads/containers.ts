/** `platform.workloads.containers`: Podman on this node (docs/internals/containers.md). */
import type { Spawned } from '../sandbox/execution.ts';
import type { ContainerSpec, PortRange } from './container-spec.ts';

/** The skill that a node with Podman announces. */
export const CONTAINERS_SKILL = 'containers';
/** The folder for containers' data. Only root can enter it, because containers write files as root. */
export const CONTAINER_DATA = '/var/lib/robonet-containers';
/** `$RECORDS` in shell/sync-gate/ungated-data.pl. */
export const UNGATED_DATA = `${CONTAINER_DATA}/.ungated`;
/** Names the mounted files whose journals belong into each snapshot (shell/stored-files.sh). */
export const JOURNAL_REGISTRY = `${UNGATED_DATA}/.journals`;
export const IMAGE_REPOSITORY = 'localhost/robonet';

/** The range of the peers' virtual addresses, which is reserved for benchmarks (RFC 2544) and so not routed. */
export const VIRTUAL_RANGE = '198.19.0.0/16';
/** The source address of the agent's connections for containers of other nodes, by which an update holds them. */
export const RELAY_SOURCE = '127.19.0.1';
/** The address of the relay's listeners. */
export const RELAY_HOST = '127.0.0.1';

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
  /** Set for a container on a shared network. Its ports are reached at `address`, or else through the relay. */
  readonly shared?: {
    readonly service: string;
    /** The one of `names` that only this container has. The peer keeps its virtual address under it. */
    readonly id: string;
    /** The containers of this service that share a network with the peer. No other reaches it. */
    readonly clients: readonly string[];
    /** The container's own address, if it runs on this node. */
    readonly address?: string | undefined;
    /** The IPv4 addresses that its file gives it on the shared networks. */
    readonly fixedAddresses?: readonly string[];
    readonly isRelayed?: boolean;
    /** The relay's listeners for this peer. Set once they are open. */
    readonly relay?: RelayPorts;
  };
}

/** The ports at `RELAY_HOST` on which the agent accepts one service's traffic for one destination. */
export type RelayPorts = Readonly<Record<PortRange['protocol'], number>>;

export interface RelayedPorts extends PortRange {
  /** If true, the traffic bypasses the relay while this node has the address. */
  readonly unlessLocal?: boolean;
}

/** The ports that services publish at an address of another node. Traffic to them goes through the relay. */
export interface RelayedAddress {
  readonly address: string;
  readonly ports: readonly RelayedPorts[];
  readonly relay: RelayPorts;
}

/** What the containers of a service may reach. It can change while they run. */
export interface ServiceNetwork {
  readonly peers: readonly Peer[];
  /** True if another service is on one of its networks. */
  readonly isShared?: boolean;
  readonly relayed?: readonly RelayedAddress[];
  /** The pairs of containers that share no network, each in both orders. */
  readonly apart?: readonly (readonly [string, string])[];
  /** The containers that are only on internal networks. */
  readonly internal?: readonly string[];
  /** The host names of the service's own containers. */
  readonly ownNames?: readonly string[];
}

/** A container that Docker runs on this node. */
export interface DockerNeighbour {
  /** The container's Compose project, or the empty string. */
  readonly project: string;
  /** The container's Compose service, or else the container's name. */
  readonly container: string;
  readonly names: readonly string[];
  readonly networks: readonly string[];
  /** Undefined while it is stopped. */
  readonly address: string | undefined;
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
  /** Updates what the service's running containers can reach. It costs nothing if that is unchanged. */
  setNetwork(service: string, network: ServiceNetwork): Promise<void>;
  /** Whether the node has loaded the service's rules for the relay's listeners with this TCP port. */
  guardsRelay(service: string, port: number): Promise<boolean>;
  /** Returns Docker's containers on the networks that a service had there before it moved in. */
  dockerNeighbours(service: string): Promise<readonly DockerNeighbour[]>;
  /** Gives the running containers the node's name servers. It costs little if those are unchanged. */
  followNameServers(): Promise<void>;
  /** Brings the firewall and the removal script of each service that an earlier release started up to date. */
  upgradeRunning(): Promise<void>;
  /** Removes the containers that a reboot or a stop has kept, except those of `services`. */
  removeLeftovers(services: readonly string[]): Promise<void>;
}
