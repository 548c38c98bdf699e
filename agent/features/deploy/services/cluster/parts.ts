/** What the components of the running feature share. */
import type { Platform } from '#agent/platform/feature.ts';
import type { LocalDevices } from './local-devices.ts';
import type { Nodes } from './nodes.ts';
import type { Permissions } from './permissions.ts';
import type { Publisher } from './publisher.ts';
import type { Records } from '../records/records.ts';
import type { ReplacedFolders } from '../data/replaced-folders.ts';
import type { VolumeLink } from '../data/volume-link.ts';
import type { AppKeys } from './app-keys.ts';
import type { Layouts } from './layouts.ts';
import type { DiskStops } from '../records/disk-stops.ts';
import type { FinishedJobs } from '../records/finished-jobs.ts';
import type { EventEmitter } from 'node:events';
import type { CatalogUpdates } from '../public/catalog-update.ts';
import type { Encryption } from './encryption.ts';

export interface Parts {
  readonly platform: Platform;
  readonly records: Records;
  readonly nodes: Nodes;
  readonly layouts: Layouts;
  readonly permissions: Permissions;
  readonly volumes: VolumeLink;
  readonly publisher: Publisher;
  readonly devices: LocalDevices;
  readonly replacedFolders: ReplacedFolders;
  readonly diskStops: DiskStops;
  readonly finishedJobs: FinishedJobs;
  readonly appKeys: AppKeys;
  readonly encryption: Encryption;
  /** Set by the catalog feature, which runs wherever the mesh has a catalogue. */
  catalogUpdates?: CatalogUpdates;
  /** Emits when a replica or the preparation of a deployment has progressed, which the store does not show. */
  readonly progress: EventEmitter<{ change: [] }>;
}
