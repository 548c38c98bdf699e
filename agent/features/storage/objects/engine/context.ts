import type { Catalog } from './catalog.ts';
import type { Cluster } from './cluster.ts';
import type { Database } from './database.ts';
import type { Environment } from './environment.ts';
import type { Holder } from './holder.ts';
import type { KeyRing } from './key-ring.ts';
import type { RecordLog } from './record-log.ts';
import type { Replicator } from './replicator.ts';
import type { Trash } from './trash.ts';

/** The components of a storage node that has the file store's key. */
export interface Context {
  readonly env: Environment;
  readonly keys: KeyRing;
  readonly database: Database;
  readonly catalog: Catalog;
  readonly trash: Trash;
  readonly log: RecordLog;
  readonly holder: Holder;
  readonly cluster: Cluster;
  readonly replicator: Replicator;
}
