/** Which apps the backups hold, and whether a drill has started them. Pure. */
import { momentWords } from '#agent/platform/contract/answers.ts';
import type { Answer } from '#agent/platform/contract/vocabulary.ts';
import type { AppBackup } from '../model/schemas.ts';

function wordsOf({ name, backedUpAt, target, isPartial, drill }: AppBackup): string {
  if (backedUpAt === null) return `${name} is in no backup.`;
  const result = drill?.ok === true ? 'passed' : `failed: ${drill?.text ?? ''}`;
  const tested =
    drill === null ? 'no restore has been tested' : `its restore test on ${momentWords(drill.at)} ${result}`;
  return `${name} was last backed up${isPartial ? ', only in part,' : ''} on ${momentWords(backedUpAt)}${target === null ? '' : `, to ${target}`}; ${tested}.`;
}

/** Describes the last backup and backup drill of each app, beginning with the apps that have no backup. */
export function appsAnswer(all: readonly AppBackup[], { app }: { readonly app: string | undefined }): Answer {
  const apps = all
    .filter(({ name }) => name === (app ?? name))
    .toSorted((a, b) => (a.backedUpAt ?? 0) - (b.backedUpAt ?? 0));
  return { text: apps.map(wordsOf).join(' ') || `No backup of ${app ?? 'an app'} is known.` };
}
