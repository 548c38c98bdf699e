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
  /** What this machine is called until `announceSelf` says otherwise. */
  readonly name: string;
  /** TCP port; 0 for any. */
  readonly port?: number;
  /** TCP port for other meshes, used as soon as one is known. */
  readonly borderPort?: number;
  /** Addresses to listen on; all of the machine's by default. */
  readonly listenHosts?: readonly string[];
  /** `robonet 0.1.0`, for the boot event. */
  readonly software?: string;
  readonly capabilities?: Capabilities;
  /** Typed addresses of members. */
  readonly peers?: readonly string[];
  /** Speeds up the clock. Refused unless the mesh's trust profile is `lab`. */
  readonly clockRate?: number;
  readonly clock?: DriverClock;
  readonly crypto?: CryptoPort;
  readonly entropy?: Entropy;
  readonly transport?: Transport;
  /** The disk under the state folder; tests record what goes through it, or let it fail. */
  readonly disk?: DiskCalls;
  /** What members may send per second by level T0 … T4 (default: `LEVEL_RATES`). */
  readonly rates?: readonly LevelRate[];
  /** The minimum trust level of every member, for tests and benchmarks. */
  readonly levelFloor?: TrustLevel;
  /** Overrides the snapshot interval, for tests. All members must use the same value. */
  readonly snapshots?: SnapshotPace;
  readonly log?: Log;
  /** With this listener the node outlasts a full or unwritable disk. Without it, a failed write is fatal. */
  readonly onDiskState?: (state: DiskState) => void;
  /** The node cannot go on (state could not be written). By default the error is thrown outside of any caller. */
  readonly fatal?: (error: unknown) => void;
}

/** The default port. */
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
