/** Tells the owner which single files of the project a removed app has changed. */
import type { LiveFolder } from '#agent/features/deploy/volumes/public/live-folders.ts';

export function describeReturnedFiles(folders: readonly LiveFolder[]): string[] {
  return folders.flatMap(({ isFile, state, path, original, journal }) => {
    if (isFile !== true || state !== 'returned') return [];
    const texts = original === undefined ? [] : [`${path} is now the app's file, and your earlier one is ${original}.`];
    if (journal !== undefined)
      texts.push(
        `The latest changes are in ${journal}, which a container that mounts only ${path} does not see. SQLite could not apply them, as for an encrypted database or another format. Before Docker uses the database, query it once with its own program.`,
      );
    return texts;
  });
}
