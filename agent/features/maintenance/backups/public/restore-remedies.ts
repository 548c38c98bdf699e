/** The remedies of a restore that has begun. `app` is the app that it restores, or undefined for a whole restore. */
import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';
import { type Advice, advise } from '#core/errors/advice.ts';
import { quoteWord } from '#core/terminal/quoting.ts';

const wordsOf = (app: string | undefined): string =>
  app === undefined ? 'backup restore' : `backup restore ${quoteWord(app)}`;

/** With `job`, the page has a button for it. */
export const resumeRestore = (app: string | undefined, job?: { node: string; id: string }): Remedy =>
  remedy('discards', `${wordsOf(app)} --resume`, job ? ['backups.start-restore', job] : null, { role: 'admin-key' });

export const endRestore = (id: string, app: string | undefined): Remedy =>
  remedy('dismisses', `${wordsOf(app)} --cancel`, ['backups.cancel-restore', { id }], { role: 'admin-key' });

export const adviceForRunning = (id: string, app: string | undefined): Advice =>
  advise`Wait for it, or end it with ${endRestore(id, app)}. To follow it, run ${resumeRestore(app)}.`;
