/** The schema of the history database, as the steps that bring any earlier one up to date. */

/** The database schema. Samples are ordered by time, so that a batch touches only the last pages. */
export const MIGRATIONS = [
  `CREATE TABLE nodes (id INTEGER PRIMARY KEY, aid TEXT NOT NULL UNIQUE);
   CREATE TABLE samples (step INTEGER, at INTEGER, node INTEGER, data BLOB NOT NULL, PRIMARY KEY (step, at, node)) WITHOUT ROWID`,
];
