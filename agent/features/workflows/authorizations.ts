/**
 * The workflows that an admin submitted to this node. Any member that may start work can write to the store, so a step gets an
 * admin's rights only on the node that holds this private copy.
 */
import type { DatabaseSync } from 'node:sqlite';
import { isDeepStrictEqual } from 'node:util';
import type { AttemptRequest } from './contract.ts';
import { type Activity, activityOf, type Workflow } from './definition.ts';
import { hasTemplate } from './expressions.ts';
import { renderActivity } from './render.ts';
import { versionOf } from './repository.ts';

/** Kept even when unused, because the store may not show a new definition yet. */
const NEWEST_KEPT = 20;

export class Authorizations {
  readonly #database: DatabaseSync;
  readonly #isInUse: (version: string) => boolean;

  constructor(database: DatabaseSync, isInUse: (version: string) => boolean) {
    this.#database = database;
    this.#isInUse = isInUse;
  }

  add(workflow: Workflow): void {
    const database = this.#database;
    for (const { version } of database.prepare('SELECT version FROM authorizations ORDER BY rowid DESC LIMIT -1 OFFSET ?').all(NEWEST_KEPT))
      if (!this.#isInUse(String(version))) database.prepare('DELETE FROM authorizations WHERE version = ?').run(String(version));
    database.prepare('REPLACE INTO authorizations VALUES (?, ?)').run(versionOf(workflow), JSON.stringify(workflow));
  }

  /** Whether the request is that step as the admin wrote it, apart from the keys with expressions. */
  covers({ version, step, role, activity }: AttemptRequest): boolean {
    const row = this.#database.prepare('SELECT definition FROM authorizations WHERE version = ?').get(version);
    if (row === undefined || !this.#isInUse(version)) return false;
    const written = activityOf((JSON.parse(String(row['definition'])) as Workflow).steps[step] ?? {}, role) ?? {};
    const keys = Object.keys({ ...written, ...activity }) as (keyof Activity)[];
    return keys.every((key) => hasTemplate(written[key]) || isDeepStrictEqual(renderActivity({ [key]: written[key] }, {})[key], activity[key]));
  }
}
