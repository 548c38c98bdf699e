/** What a run of a backup asks of an agent, answered from a folder. The app `notes` has a volume, and `films` a host path. */
import { hash, randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Restic } from '#agent/features/maintenance/backups/restic/port.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import { faultlessHost } from '#test/sim/agents/fakes/host.ts';
import { fakeRestic } from '#test/sim/agents/fakes/restic.ts';

const app = (name: string, blobs: object[]) => ({ kind: 'service', name, value: {}, blobs, needs: [], omitted: [] });

export class BackupSource {
  restic: Restic = fakeRestic(
    faultlessHost((path) => ({
      list: () => readdirSync(path, { recursive: true }).filter((file) => statSync(join(path, file)).isFile()),
      read: (file) => readFileSync(join(path, file), 'utf8'),
    })),
  );
  /** The content of the store's only file. */
  stored = 'first';
  hasVolume = true;
  lastRestore = null;
  readonly known = { host: 'a', path: '', schedule: null, lastGood: null, lastFailure: null };
  readonly #top: string;

  /** The volume is the subfolder `data`, and the host path `/srv/media` is `media`. */
  constructor(top: string) {
    this.#top = top;
    for (const name of ['data', 'media']) mkdirSync(join(top, name));
  }

  remote = async () => undefined;
  noteChange = () => undefined;

  async call(method: string, input) {
    const version = '0'.repeat(16) + hash('md5', this.stored).slice(16);
    const file = { name: 'file', size: this.stored.length, etag: version, version, metadata: {}, storedAt: 0 };
    const volumes = this.hasVolume ? [{ service: 'notes', name: 'data', kind: 'replicated' }] : [];
    const responses = {
      status: () => ({ nodes: [{ name: 'a' }] }),
      'objects.list': () => ({ objects: [file], next: null }),
      'objects.attributes': () => [],
      'objects.retention': () => ({ keepMs: 1, folders: [] }),
      'volumes.inventory': () => ({ volumes, removed: [] }),
      'volumes.checkpoint': () => randomUUID(),
      'backups.contents': () => ({
        hostPaths: [{ id: 'host a /srv/media', app: 'films', path: '/srv/media', state: 'included', bytes: null }],
        images: { state: 'included', count: 0, bytes: 0 },
      }),
      'backups.watch': () => ({ fingerprint: '', at: 0, changed: [] }),
      'backups.buckets': () => [],
      'backups.unknown-versions': () => [],
      'backups.recovery-key': () => ({ key: null, lineage: ['mesh'] }),
      'backups.last-restore': () => this.lastRestore,
      'backups.find': () => ({ ...this.known }),
      'backups.record': () => this.#record(input.outcome),
    };
    return responses[method]();
  }

  async *stream(method: string, { job }, { body, signal }) {
    if (method === 'objects.get') return yield Buffer.from(this.stored);
    if (method === 'backups.state')
      return yield* [app('notes', []), app('films', [{ id: 'host a /srv/media', access: 'host', on: ['a'] }])].map(
        (item) => ({ item }),
      );
    const connection = { cacheFolder: join(this.#top, 'cache'), responses: body, signal };
    if (!('source' in job)) return yield* this.restic.prune(job.repackBytesMax, connection);
    const path = join(this.#top, 'node' in job.source ? 'media' : 'data');
    if (!existsSync(path)) throw new Fault('RN-MESH-023', 'it is not there');
    yield* this.restic.backUp({ ...job, path, node: 'a', parent: job.parent?.id, hasSameInodes: true }, connection);
  }

  #record({ good, failure }, at = systemClock.wall()): void {
    this.known.lastFailure = failure === undefined ? null : { ...failure, at };
    if (good !== undefined) this.known.lastGood = { ...good, at };
  }
}
