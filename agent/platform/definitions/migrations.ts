/** The schema of the undo log's database, as the steps that bring any earlier one up to date. */

export const MIGRATIONS = [
  `CREATE TABLE changes (mesh TEXT NOT NULL, key TEXT NOT NULL, revision INTEGER NOT NULL, writer TEXT NOT NULL, at REAL NOT NULL,
     isDeletion INTEGER NOT NULL, isOthers INTEGER NOT NULL, bytes INTEGER NOT NULL, previous BLOB, UNIQUE (mesh, key, revision))`,
  'CREATE TABLE operators (mesh TEXT NOT NULL, revision INTEGER NOT NULL, operator TEXT NOT NULL, isVerified INTEGER NOT NULL, UNIQUE (mesh, revision))',
];
