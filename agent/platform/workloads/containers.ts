/** `platform.workloads.containers`: Podman on this node (docs/internals/containers.md). */
import type { Spawned } from '../sandbox/execution.ts';
import type { ContainerSpec } from './container-spec.ts';

/** What a node with Podman announces. */
export const CONTAINERS_SKILL = 'containers';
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
  /** The folders in which it expects data to last. */
  readonly volumes: readonly string[];
  readonly healthCheck?: { readonly [Key in keyof HealthCheck]?: HealthCheck[Key] | undefined } | undefined;
}

/** The path of a bundle's only file is empty. The content is base64, or null for a folder. */
export interface BundledFile {
  readonly path: string;
  readonly mode: number;
  readonly content: string | null;
}

export interface ContainerGroup {
  /** By name. The caller has checked that their grants are approved. */
  readonly containers: Readonly<Record<string, { readonly spec: ContainerSpec; readonly image: LoadedImage }>>;
  /** By digest. */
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

/** Another service, or one of its containers, as the containers of a service reach it. */
export interface Peer {
  readonly names: readonly string[];
  /** Of its node. Undefined for this node. */
  readonly address: string | undefined;
  /** The names resolve to `address` itself, which also works outside the container. */
  readonly isDirect?: boolean;
  /** Leads the container's own ports to the published ones. If absent, the names lead to every port of the node. */
  readonly ports?: readonly {
    readonly protocol: 'tcp' | 'udp';
    readonly container: number;
    readonly host: number;
    readonly count: number;
  }[];
}

export interface ExecOptions {
  /** In a new container with the same settings and no published ports, which is removed afterwards. */
  readonly oneOff?: boolean | undefined;
  /** Instead of a command: writes this path as a tar archive, or unpacks the input in this folder. */
  readonly archive?: { readonly direction: 'out' | 'in'; readonly path: string } | undefined;
  readonly user?: string | undefined;
  /** The result is then for `driveTerminal`. */
  readonly terminal?: { readonly rows: number; readonly columns: number; readonly term: string } | undefined;
}

export interface BuildOrder {
  /** Holds `Dockerfile` and `context.tar`. Gets `image`, with `manifest.json` and each blob under its digest. */
  readonly folder: string;
  /** The digests of the loaded images that it uses. */
  readonly bases: readonly string[];
  /** Of `podman build`. */
  readonly options: readonly string[];
  readonly signal: AbortSignal;
  readonly onOutput: (text: string) => Promise<void>;
}

export interface ContainerEngine {
  isInstalled(): boolean;
  /** On the disk that holds the images. */
  freeBytes(): Promise<number>;
  /** The digests under which images were loaded. */
  images(): Promise<readonly string[]>;
  /** Loads the one image of an OCI layout, which may lack the layers of loaded images. */
  load(layout: string, digest: string): Promise<void>;
  /** One at a time. */
  build(order: BuildOrder): Promise<void>;
  clearBuildCache(): Promise<void>;
  /** Leaves an image that a container uses. */
  unload(digest: string): Promise<void>;
  /** The ports of `wanted` on which something other than this service listens. */
  takenPorts(service: string, wanted: ContainerGroup): Promise<readonly string[]>;
  /** `container` may be left out if the service has only one. */
  attach(
    service: string,
    container: string | undefined,
    command: readonly string[],
    options?: ExecOptions,
  ): Promise<Spawned>;
  restart(service: string, container: string | undefined): Promise<void>;
  /** On the service's private network. Undefined if it has none there. */
  addressOf(service: string, container: string): Promise<string | undefined>;
  /** The TCP ports on which its containers listen at all addresses of the host's network, in ascending order. */
  hostPorts(service: string): Promise<readonly number[]>;
  /** Applies them to the running containers. It costs nothing if they are unchanged. */
  setPeers(service: string, peers: readonly Peer[]): Promise<void>;
  /** Gives the running containers the node's name servers. It costs little if those are unchanged. */
  followNameServers(): Promise<void>;
  /** Closes to sandboxes the unpublished ports of services that release 0.2 started. */
  upgradeFirewalls(): Promise<void>;
  /** Removes the containers that a reboot has kept, except those of `services`. */
  removeLeftovers(services: readonly string[]): Promise<void>;
}
