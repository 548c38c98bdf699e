/** The addresses of the pages that show a volume's files. Pure. */
import type { Link } from '#agent/platform/contract/panel.ts';

export const FILES_PANEL = 'app-files';

/** `place` is `SERVICE`, `SERVICE/VOLUME` or `SERVICE/VOLUME/FOLDER`. */
export const filesLink = (place: string, snapshot?: string): Link => ({
  panel: FILES_PANEL,
  item: place,
  section: snapshot,
});
