/**
 * The stored formats of earlier releases. Records are signed and replicated, so they are never rewritten. Those of
 * releases up to 0.5 have random digits in place of a serial, and those releases stored a range tombstone as the
 * tombstone of a record that they did not know.
 */
import { SERIAL_SQL } from './record-ids.ts';

/** The migrations of the index's schema. `versions` and `contested` stay empty on a node without the key. */
export const MIGRATIONS = [
  `CREATE TABLE state (key TEXT PRIMARY KEY, value TEXT NOT NULL) WITHOUT ROWID;
   CREATE TABLE records (seq INTEGER PRIMARY KEY, id TEXT NOT NULL UNIQUE, purged INTEGER NOT NULL, body BLOB NOT NULL);
   CREATE TABLE claims (chunk TEXT NOT NULL, record TEXT NOT NULL, size INTEGER NOT NULL, PRIMARY KEY (chunk, record)) WITHOUT ROWID;
   CREATE INDEX claims_by_record ON claims (record);
   CREATE TABLE versions (
     seq INTEGER PRIMARY KEY, name TEXT NOT NULL, time INTEGER NOT NULL, id TEXT NOT NULL, size INTEGER NOT NULL,
     inline INTEGER NOT NULL, conflict INTEGER NOT NULL, retired INTEGER, summary TEXT NOT NULL);
   CREATE INDEX versions_by_name ON versions (name, time DESC, id DESC);
   CREATE INDEX current_versions ON versions (name, size) WHERE retired IS NULL;
   CREATE INDEX retired_versions ON versions (retired) WHERE retired IS NOT NULL;
   CREATE INDEX chunked_versions ON versions (seq) WHERE inline = 0;
   CREATE INDEX conflict_copies ON versions (name) WHERE conflict = 1 AND retired IS NULL;
   CREATE TABLE contested (seq INTEGER PRIMARY KEY)`,
  // `since` and `retired_since` are this node's running time. `removals` are chunk files whose last record was freed.
  `CREATE TABLE retirements (seq INTEGER PRIMARY KEY, since INTEGER NOT NULL);
   CREATE TABLE trash (
     seq INTEGER PRIMARY KEY, id TEXT NOT NULL UNIQUE, since INTEGER NOT NULL, retired_since INTEGER, purge TEXT, operator TEXT,
     name TEXT, time INTEGER, size INTEGER, summary TEXT, body BLOB NOT NULL);
   CREATE INDEX trash_by_name ON trash (name, time DESC, id DESC);
   CREATE TABLE removals (chunk TEXT PRIMARY KEY) WITHOUT ROWID;
   CREATE TABLE free_lists (digest TEXT NOT NULL, position INTEGER NOT NULL, id TEXT NOT NULL, PRIMARY KEY (digest, position)) WITHOUT ROWID;
   CREATE INDEX free_lists_by_id ON free_lists (id);
   CREATE TABLE free_list_status (digest TEXT PRIMARY KEY, since INTEGER NOT NULL, done INTEGER NOT NULL) WITHOUT ROWID`,
  `CREATE INDEX records_by_serial ON records (${SERIAL_SQL})`,
];
