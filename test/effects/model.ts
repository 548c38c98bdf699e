/** What docs/reference/security.md allows each kind of caller. It reads no declaration of a method. */

/** From the least rights to the most. A plugin is a `user`, and a node without an admin's key a `member`. */
const STANDINGS = ['viewer', 'user', 'manager', 'member', 'admin'] as const;
export type Standing = (typeof STANDINGS)[number];

export interface Secret {
  readonly text: string;
  /** The least that may learn it. */
  readonly standing: Standing;
  /** Whoever is shown a key or password appears in the timeline. Data needs no such entry. */
  readonly isKey: boolean;
}

/** The least standing that may change a fact of `facts.ts`. The first match decides. */
const CHANGES: readonly (readonly [fact: RegExp, standing: Standing])[] = [
  // A schedule of updates does nothing until the voters approve it.
  [/^store (?:autoupdate\/trusted\/apps\/|workflows\/trusted\/\w+\/auto-update-app-)/, 'member'],
  [/vault/, 'admin'],
  [/^approval of (?:drill|undrain|agent-push|member-remove|member-close|voter-add)/, 'member'],
  [/^approval of /, 'admin'],
  [/^backup |^store (?:backups|operations)\/trusted|^store status\/approved\/accepted/, 'manager'],
  // The only voter frees what is purged through it (docs/reference/store.md).
  [/^store objects\/approved\/free/, 'user'],
  [/\/approved\/|^mesh /, 'admin'],
  [/^store (?:kv|workflows|pools|voice|alerts\/trusted\/(?:silences|alerts))|^object |^programs/, 'user'],
  [/notes|^image \w+ $/, 'manager'],
  [/./, 'member'],
];

const reaches = (standing: Standing, needed: Standing): boolean =>
  STANDINGS.indexOf(standing) >= STANDINGS.indexOf(needed);

export const mayLearn = (standing: Standing, secret: Secret): boolean => reaches(standing, secret.standing);

/** Definitions and data, as opposed to work, caches and a node's own files. */
export const isLasting = (fact: string): boolean =>
  /^(?:store (?!pools|operations|voice\/audit|alerts\/trusted\/alerts|workflows\/trusted\/(?!saved))|object \w|files of)/.test(
    fact,
  );

export const mayChange = (standing: Standing, fact: string): boolean =>
  reaches(standing, CHANGES.find(([pattern]) => pattern.test(fact))![1]);
