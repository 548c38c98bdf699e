/** The schema of the log database, as the steps that bring any earlier one up to date. */

export const MIGRATIONS = [
  'CREATE TABLE lines (id INTEGER PRIMARY KEY, at REAL, aid TEXT, node TEXT, run TEXT, sequence INTEGER, level TEXT, code TEXT, text TEXT)',
];
