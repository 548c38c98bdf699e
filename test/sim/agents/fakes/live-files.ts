/** The `LIVE_FILES` port. It has no snapshots, and its pause stops no simulated app. */
import { hash } from 'node:crypto';
import type { LiveFiles } from '#agent/features/maintenance/backups/live/port.ts';
import type { FakeHost } from './host.ts';

export class FakeLiveFiles {
  /** Sizes that replace the real ones, by host path. */
  readonly sizes = new Map<string, number>();
  /** The host paths whose file `db` changes all the time, except during a pause. */
  readonly busy = new Set<string>();
  /** The services of each pause so far. */
  readonly pauses: (readonly string[])[] = [];
  /** What every single mounted file holds. Undefined if no container has one. */
  mountedFile: string | undefined;
  isPaused = false;
  #writes = 0;

  connect(host: Pick<FakeHost, 'call' | 'volumeAt'>, hostFolders: ReadonlyMap<string, Uint8Array>): LiveFiles {
    const contentOf = (path: string): Uint8Array | string => {
      const volume = hostFolders.has(path) ? undefined : host.volumeAt(path);
      const content =
        hostFolders.get(path) ??
        volume
          ?.list()
          .map((file) => file + volume.read(file))
          .join();
      if (content === undefined) throw new Error('it is not there');
      return content;
    };
    return {
      scan: (path) =>
        host.call('liveFiles.scan', 2, () => {
          const content = contentOf(path);
          const isBusy = this.busy.has(path) && !this.isPaused;
          this.#writes += Number(isBusy);
          const fingerprint = hash('sha256', content) + (isBusy ? this.#writes : '');
          const bytes = this.sizes.get(path) ?? content.length;
          return { fingerprint, bytes, isCutOff: false, changed: isBusy ? ['db'] : [], states: [] };
        }),
      hasChunks: async () => false,
      digestOf: async () => this.mountedFile && hash('sha256', this.mountedFile),
      snapshot: async () => undefined,
      pause: async (services, msMax) => {
        const { promise: ended, resolve } = Promise.withResolvers<void>();
        const end = (): void => {
          clearTimeout(timer);
          this.isPaused = false;
          resolve();
        };
        const timer = setTimeout(end, msMax);
        this.pauses.push(services);
        this.isPaused = true;
        return { ended, end };
      },
    };
  }
}
