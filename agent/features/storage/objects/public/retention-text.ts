/** Words a change of a folder's retention, for its plan and its approval. */
import { formatDuration } from '#core/terminal/duration.ts';

/** `keepMs` is null for the default. */
export function retentionStep(folder: string, keepMs: number | null): string {
  const files = `deleted and overwritten files in ${folder}/`;
  if (keepMs === 0) return `stop keeping ${files}`;
  return `keep ${files} for ${keepMs === null ? 'the default time' : formatDuration(keepMs)}`;
}
