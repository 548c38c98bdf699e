/** Keeps the dialogue between runs of `voice ask`, in the user's own folder, so that the next file can answer a question. */
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { asInvokingUser, type Environment } from '#mesh/driver/operator/user-folder.ts';
import type { State } from '../dialogue/machine.ts';
import type { Action } from './actions.ts';

const VERSION = 1;

export interface SavedDialogue {
  /**
   * The mesh ID or socket path through which the dialogue ran. A question asked through one agent cannot be answered
   * through another.
   */
  readonly agent: string;
  readonly expiresAt: number;
  readonly state: State<Action>;
}

/** Reads the saved dialogue. Returns undefined, which begins a new dialogue, if the file is missing or damaged. */
export function loadDialogue(env: Environment, name: string): SavedDialogue | undefined {
  try {
    const saved = JSON.parse(
      asInvokingUser(env, (folder) => readFileSync(fileOf(folder, name), 'utf8')),
    ) as SavedDialogue & { version: unknown };
    return saved.version === VERSION ? saved : undefined;
  } catch {
    return undefined;
  }
}

export function saveDialogue(env: Environment, name: string, dialogue: SavedDialogue): void {
  asInvokingUser(env, (folder) => {
    const file = fileOf(folder, name);
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    writeFileSync(`${file}.${process.pid}`, JSON.stringify({ version: VERSION, ...dialogue }), { mode: 0o600 });
    renameSync(`${file}.${process.pid}`, file);
  });
}

/** Deletes the saved dialogue. Call this before a change is applied, so that a challenge cannot be answered twice. */
export function forgetDialogue(env: Environment, name: string): void {
  asInvokingUser(env, (folder) => rmSync(fileOf(folder, name), { force: true }));
}

function fileOf(folder: string, name: string): string {
  return join(folder, `voice-${encodeURIComponent(name.toLowerCase())}.json`);
}
