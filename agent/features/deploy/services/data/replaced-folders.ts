/** Reports files that arrive in a project's folder on this node after a volume has taken the folder's place. */
import { hostname } from 'node:os';
import * as z from 'zod';
import type { Platform, Problem } from '#agent/platform/feature.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { HOUR, MINUTE } from '#core/time/time.ts';
import { HOST_PATHS } from './host-paths.ts';
import type { Records } from '../records/records.ts';

/** A project folder that is watched for new files. `since` is the time of the app's last `app up`. */
const watchedFolder = z.object({ name: z.string(), path: z.string(), since: z.number() });
type Watched = z.infer<typeof watchedFolder>;

export class ReplacedFolders {
  readonly #platform: Platform;
  readonly #records: Records;
  readonly #file: StateFile;
  #watched: readonly Watched[];
  #changed: readonly Watched[] = [];
  #checkedAt = -Infinity;

  constructor(platform: Platform, records: Records) {
    this.#platform = platform;
    this.#records = records;
    this.#file = platform.state.file({ name: 'replaced-folders.json', isCache: true });
    this.#watched = this.#file.readJson((json) => watchedFolder.array().parse(json)).value ?? [];
  }

  /**
   * Starts to watch an app's replaced folders. Does nothing unless `host`, the computer that has the folders, is this
   * machine.
   */
  watch(name: string, host: string | undefined, paths: readonly string[]): void {
    if (host !== hostname()) return;
    const since = this.#platform.clock.wall();
    const others = this.#watched.filter((each) => each.name !== name);
    this.#watched = [...others, ...paths.map((path) => ({ name, path, since }))];
    this.#changed = this.#changed.filter((each) => each.name !== name);
    this.#file.writeJson(this.#watched);
  }

  /**
   * Looks for changed files in the watched folders. A check starts a process, so checks become rarer as the last
   * deployment gets older.
   */
  async check(): Promise<void> {
    const { clock, machine } = this.#platform;
    const folders = this.#watched.filter(({ name }) => this.#records.definitions.local.get(name) !== undefined);
    const quietMs = clock.wall() - Math.max(...folders.map(({ since }) => since));
    const intervalMs = Math.min(quietMs / 2, this.#changed.length > 0 ? MINUTE : HOUR);
    if (clock.mono() - this.#checkedAt < intervalMs) return;
    this.#checkedAt = clock.mono();
    const times = folders.length === 0 ? [] : await machine.use(HOST_PATHS).changedAt(folders.map(({ path }) => path));
    this.#changed = folders.filter(({ since }, index) => (times[index] ?? 0) > since);
  }

  problems(): readonly Problem[] {
    return this.#changed.map(({ name, path }) => ({
      code: 'SERVICE_FILES_KEPT',
      severity: 'warning',
      subject: path,
      text: `new or changed files in ${path} have not reached ${name}, which uses a volume in that folder's place`,
      next: 'Deploy the project again on this node. Its plan says whether the folder can show the volume.',
    }));
  }
}
