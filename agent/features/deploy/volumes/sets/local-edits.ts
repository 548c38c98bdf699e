/**
 * The changes that the only possible holder has made to its record without a quorum. They take effect at once, and
 * reach the store later.
 */
import * as z from 'zod';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import type { Versioned } from '../lease/lease.ts';
import type { Parts } from './parts.ts';
import { volumeSet, type VolumeSet, withoutUpdate } from '../public/records.ts';

/** The fields of a record that no other node changes while the holder stays the same. */
const holderFields = volumeSet.pick({
  holder: true,
  epoch: true,
  base: true,
  forks: true,
  version: true,
  marks: true,
  requestedSnapshots: true,
  trial: true,
  groupTrial: true,
  keptUpdate: true,
});

const edits = z.object({
  fields: holderFields,
  /** The new and the converted volumes. The others are left out, because the owner may remove one meanwhile. */
  volumes: volumeSet.shape.volumes,
  /**
   * The first revision of the record that contains the edits. The edits are kept even then, because a power cut can
   * leave an older copy of the store.
   */
  publishedAt: z.int().optional(),
});
type Edits = z.infer<typeof edits>;

export class LocalEdits {
  readonly #file: StateFile;
  #edits: Edits | undefined;

  constructor({ platform }: Parts, id: string) {
    this.#file = platform.state.file({ name: `edits-${id}.json` });
    if (this.#file.isInUse) this.#edits = this.#file.readJson((json) => edits.parse(json)).value;
  }

  /**
   * Returns the edits that a stored record lacks. Undefined if it has them, or if a restore on another node has
   * overruled them.
   */
  lackedBy({ value, revision }: Versioned): Edits | undefined {
    const own = this.#edits;
    if (own === undefined || revision >= (own.publishedAt ?? Infinity)) return undefined;
    return value.holder === own.fields.holder && value.epoch <= own.fields.epoch ? own : undefined;
  }

  applyTo(stored: Versioned): Versioned {
    const own = this.lackedBy(stored);
    if (own === undefined) return stored;
    const volumes = { ...stored.value.volumes, ...own.volumes };
    return { revision: stored.revision, value: { ...withoutUpdate(stored.value), ...own.fields, volumes } };
  }

  record(stored: VolumeSet, next: VolumeSet): void {
    const changed = Object.entries(next.volumes).filter(([name, kind]) => stored.volumes[name] !== kind);
    this.#save({ fields: holderFields.parse(next), volumes: Object.fromEntries(changed) });
  }

  /** Records the revision at which the edits reached the store. Does nothing if there are later edits. */
  onPublished(published: Edits, revision: number): void {
    if (published === this.#edits) this.#save({ ...published, publishedAt: revision });
  }

  forget(): void {
    if (this.#file.isInUse) this.#file.remove();
  }

  #save(next: Edits): void {
    this.#file.writeJson(next);
    this.#edits = next;
  }
}
