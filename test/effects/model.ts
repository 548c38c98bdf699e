/** What docs/reference/security.md allows each kind of caller. It reads no declaration of a method. */

/** From the least rights to the most. A plugin is a `user`, and a node without an admin's key a `member`. */
const STANDINGS = ['remote', 'viewer', 'user', 'manager', 'member', 'admin'] as const;
export type Standing = (typeof STANDINGS)[number];

export interface Secret {
  readonly text: string;
  /** The least that may learn it. */
  readonly standing: Standing;
  /** Whoever is shown a key or password appears in the timeline. Data needs no such entry. */
  readonly isKey: boolean;
}

const USERS_AND_ABOVE = ['user', 'manager', 'member'] as const;

/** Who besides an admin may change a fact of `facts.ts`. The first match decides. */
const CHANGES: readonly (readonly [fact: RegExp, standings: readonly Standing[]])[] = [
  // A schedule of updates does nothing until the voters approve it.
  [/^store (?:autoupdate\/trusted\/apps\/|workflows\/trusted\/\w+\/auto-update-app-)/, ['member']],
  [/vault/, []],
  [/^approval of (?:drill|undrain|agent-push|member-remove|member-close|voter-add)/, ['member']],
  [/^approval of /, []],
  [/^backup |^store status\/approved\/accepted/, ['manager']],
  // The only voter frees what is purged through it (docs/reference/store.md), and the member is never that voter.
  [/^store objects\/approved\/free/, ['user', 'manager']],
  [/\/approved\/|^mesh /, []],
  // b is the member's own node.
  [/^file .* on [ac]$/, []],
  [/^store (?:kv|workflows|pools|voice|alerts\/trusted\/(?:silences|alerts))|^object |^programs/, USERS_AND_ABOVE],
  [/notes|^image \w+ $|^store (?:backups|operations)\//, ['manager', 'member']],
  [/./, ['member']],
];

/** What a peer answers a remote device that has no app: calls about the device itself, releases and plugins. */
export const mayAnswerRemote = (method: string): boolean =>
  /^(?:alerts\.report|autoupdate\.progress|backups\.runner-rights|config\.(?:dial-back|former-identity)|members\.lend-keys|plugins\.package|services\.(?:app-keys|progress)|time\.read|update\.download|volumes\.renew(?:-all)?)$/.test(
    method,
  );

/** The methods for which no approval replaces an admin's key. A node without one can ask for any other. */
export const needsKey = (method: string): boolean =>
  /^(?:onboarding\.key-line|time\.set|images\.build|ui\.withdraw|backups\.(?:\w+-restore|restore-app|credentials|state))$/.test(
    method,
  );

export const mayLearn = (standing: Standing, secret: Secret): boolean =>
  STANDINGS.indexOf(standing) >= STANDINGS.indexOf(secret.standing);

/** Definitions and data, as opposed to work, caches and a node's own files. */
export const isLasting = (fact: string): boolean =>
  /^(?:store (?!pools|operations|voice\/audit|alerts\/trusted\/alerts|workflows\/trusted\/(?!saved))|object \w|files of)/.test(
    fact,
  );

export const mayChange = (standing: Standing, fact: string): boolean =>
  standing === 'admin' || CHANGES.find(([pattern]) => pattern.test(fact))![1].includes(standing);
