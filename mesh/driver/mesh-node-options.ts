/** The options of a mesh node. */
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { DiskCalls } from '#core/node/disk.ts';
import type { Log } from '#core/log/log.ts';
import type { Entropy } from '#core/random/random.ts';
import type { SnapshotPace } from '#mesh/consensus/node/log-options.ts';
import type { LevelRate } from '#mesh/session/limits.ts';
import type { Capabilities, TrustLevel } from '#mesh/node/state/views.ts';
import type { Transport } from '#mesh/transport/transport.ts';
import type { DriverClock } from './clock.ts';
import type { DiskState } from './disk/disk-state.ts';
import type { BindingSource } from './identity-store.ts';

export interface MeshNodeOptions {
  /** State folder, made with mode 0700 where it does not exist. */
  readonly stateDirectory: string;
  readonly binding: BindingSource;
  /** The node's name until `announceSelf` sets another. */
  readonly name: string;
  /** The TCP port for members; 0 for any free port. */
  readonly port?: number;
  /** The TCP port for federated meshes. It is opened only once this mesh has a federation identity. */
  readonly borderPort?: number;
  /** Addresses to listen on; all of the machine's by default. */
  readonly listenHosts?: readonly string[];
  /** The software name and version to record in the boot event, such as `robonet 1.2.3`. */
  readonly software?: string;
  readonly capabilities?: Capabilities;
  /** Addresses of members that the user has configured, to be tried at startup. */
  readonly peers?: readonly string[];
  /**
   * The factor by which the clock is sped up. A rate other than 1 is refused unless the mesh's trust profile is `lab`.
   */
  readonly clockRate?: number;
  readonly clock?: DriverClock;
  readonly crypto?: CryptoPort;
  readonly entropy?: Entropy;
  readonly transport?: Transport;
  /** The system calls used on the state folder. Tests substitute calls that record or fail. */
  readonly disk?: DiskCalls;
  /** The rate limits for members, by trust level T0 to T4. Defaults to `LEVEL_RATES`. */
  readonly rates?: readonly LevelRate[];
  /** The minimum trust level of every member, for tests and benchmarks. */
  readonly levelFloor?: TrustLevel;
  /** Overrides the snapshot interval, for tests. All members must use the same value. */
  readonly snapshots?: SnapshotPace;
  readonly log?: Log;
  /**
   * Called when the disk's state changes. If this listener is set, the node survives a full or unwritable disk;
   * otherwise a failed write is fatal.
   */
  readonly onDiskState?: (state: DiskState) => void;
  /**
   * Called when the node must stop because its state could not be written. Without it, the error is only thrown,
   * outside of any caller.
   */
  readonly fatal?: (error: unknown) => void;
}

/** The default TCP port for connections between members. */
export const MESH_PORT = 7_411;

/** The default port for other meshes: the only one that has to be reachable from outside. */
export const BORDER_PORT = 7_412;

/** The capabilities announced until the hardware has been read. */
export const UNKNOWN_CAPABILITIES: Capabilities = {
  agentVersion: '0.0.0',
  arch: process.arch,
  os: process.platform,
  kernel: 'unknown',
  profile: 'unknown',
  model: null,
  cpu: { model: null, cores: 1, maxMhz: null },
  memoryBytes: 0,
  gpu: null,
  storage: { kind: 'unknown', bytes: 0, freeBytes: 0 },
  skills: [],
  macs: [],
};
