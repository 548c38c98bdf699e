/** The schema of the usage database, as the steps that bring any earlier one up to date. */

export const MIGRATIONS = [
  'CREATE TABLE usage (day INTEGER, user TEXT, node TEXT, requests INTEGER, promptTokens INTEGER, completionTokens INTEGER, joules REAL, PRIMARY KEY (day, user, node))',
];
