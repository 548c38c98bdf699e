/** Publishes which service folders on this node hold data, so that the mesh knows it after the node has died. */
import { isDeepStrictEqual } from 'node:util';
import { MINUTE } from '#core/time/time.ts';
import { dataFolder, type DataFolder, type NodeReport } from '../public/schemas.ts';
import { leftBehind } from './left-data.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import type { Parts } from '../cluster/parts.ts';
import type { Supervisor } from './supervisor.ts';

export class LocalFolders {
  readonly #parts: Parts;
  readonly #supervisor: Supervisor;
  #scan: { readonly at: number; readonly folders: Promise<readonly DataFolder[]> } | undefined;
  #states = '';
  #changedAt = 0;
  #isPublished = true;

  constructor(parts: Parts, supervisor: Supervisor) {
    this.#parts = parts;
    this.#supervisor = supervisor;
  }

  /**
   * Returns this node's service folders that hold data. A scan starts a process, so its result is reused for
   * `ageMsMax`.
   */
  list(ageMsMax: number = LIMITS.folderScanMsMin): Promise<readonly DataFolder[]> {
    const at = this.#parts.platform.clock.now().mono;
    if (this.#scan === undefined || at - this.#scan.at >= ageMsMax)
      this.#scan = {
        at,
        // The copy in a drill has no valid name, and its folder is temporary.
        folders: this.#supervisor
          .folders()
          .then((found) => found.flatMap((each) => dataFolder.safeParse(each).data ?? [])),
      };
    return this.#scan.folders;
  }

  /**
   * Publishes this node's folders if they differ from the stored list. Scans at once when a replica has changed its
   * state, and then less and less often.
   */
  async publish({ replicas }: NodeReport): Promise<void> {
    const { platform, records } = this.#parts;
    const { aid, access } = platform.members.self();
    const now = platform.clock.now().mono;
    const published = records.foldersOn(aid);
    const states = replicas.map(({ name, version, state }) => `${name} ${version} ${state}`).join();
    const hasChanged = states !== this.#states;
    if (access === null || (!hasChanged && this.#isPublished && replicas.length + published.length === 0)) return;
    if (hasChanged) this.#changedAt = now;
    this.#states = states;
    this.#isPublished = false;
    const isReported = published.some(({ name }) => leftBehind(this.#parts, name).some(({ node }) => node === aid));
    const folders = await this.list(
      Math.min(now - this.#changedAt, 2 * (isReported ? MINUTE : LIMITS.folderScanMsMax)) / 2,
    );
    if (!isDeepStrictEqual(folders, published)) await records.folders.put(`${aid}/folders`, folders);
    this.#isPublished = true;
  }
}
