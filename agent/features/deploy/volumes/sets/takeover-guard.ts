/**
 * Keeps a returning holder from writing after the owner has moved the volumes to another node. The record cannot reveal
 * that: a pinned holder starts without a quorum, and after a quorum repair it may have a quorum of its own. The holder
 * therefore queries its standbys.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import { isBoundToDevices } from '../lease/device-lease.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import { isAbsent, memberOf, type Parts } from './parts.ts';
import type { VolumeSet } from '../public/records.ts';

const saved = z.object({
  epoch: z.int(),
  /** The standbys that were already absent while this holder still ran. */
  absent: z.array(z.string()),
  /** The standby that has reported another holder. */
  supersededBy: z.string().nullable(),
});
type Saved = z.infer<typeof saved>;

export class TakeoverGuard {
  readonly #parts: Parts;
  readonly #file: StateFile;
  /** The path of a file that exists once this node has known the true holder since it booted. */
  readonly #marker: string;
  readonly #createdAt = sinceBoot();
  readonly #agreeing = new Set<string>();
  #saved: Saved | undefined;

  constructor(parts: Parts, id: string) {
    const { state, runDirectory } = parts.platform;
    this.#parts = parts;
    this.#file = state.file({ name: `standbys-${id}.json`, isCache: true });
    this.#marker = join(runDirectory, `volumes-${id}.confirmed`);
    if (this.#file.isInUse) this.#saved = this.#file.readJson((json) => saved.parse(json)).value;
  }

  /** Whether enough time has passed that a running standby would have responded. */
  get isOverdue(): boolean {
    return sinceBoot() - this.#createdAt >= LIMITS.rejoinMs;
  }

  /** Returns the standby that has reported another holder, if any. The service must not run meanwhile. */
  supersededBy(record: VolumeSet): string | undefined {
    const { supersededBy } = this.#stateIn(record);
    return record.standbys.find((node) => node === supersededBy && memberOf(this.#parts, node) !== undefined);
  }

  /**
   * Returns the standbys that must respond before the service starts. `hasQuorum` is true if this agent has read the
   * record with a quorum.
   */
  awaited(record: VolumeSet, hasQuorum: boolean): readonly string[] {
    if (!record.isPinned || existsSync(this.#marker)) return [];
    const { members } = this.#parts.platform;
    const silent = record.standbys.filter((node) => !this.#agreeing.has(node));
    if (members.isRefused()) return silent;
    // The devices exclude a second writer, and renew the lease after about this time anyway.
    if (isBoundToDevices(record) && sinceBoot() - this.#createdAt >= LIMITS.leaseMs) return [];
    if (!this.isOverdue) return silent;
    // With a manual failover, the owner has accepted the risk of a second writer so that the service runs alone.
    if (record.policy?.isManual === true) return [];
    const isWitnessed = hasQuorum && members.list().some(({ self, voter }) => voter && !self);
    return isWitnessed ? [] : silent.filter((node) => !this.#stateIn(record).absent.includes(node));
  }

  onResponse(record: VolumeSet, node: string, isSuperseded: boolean): void {
    if (isSuperseded) return this.#save(record, { supersededBy: node });
    this.#agreeing.add(node);
    if (this.supersededBy(record) === node) this.#save(record, { supersededBy: null });
  }

  /**
   * Confirms the holder once no standby is awaited, and saves which standbys are absent. The holder calls this after
   * each round of renewals.
   */
  review(record: VolumeSet, hasQuorum: boolean): void {
    if (!record.isPinned && !hasQuorum) return;
    if (this.awaited(record, hasQuorum).length > 0) return;
    this.confirm();
    this.#save(record, { absent: record.standbys.filter((node) => isAbsent(this.#parts, node)) });
  }

  /** Records that this node knows the true holder. The record lasts until the next boot. */
  confirm(): void {
    if (!existsSync(this.#marker)) writeFileSync(this.#marker, '');
  }

  forget(): void {
    if (this.#file.isInUse) this.#file.remove();
  }

  #stateIn({ epoch }: VolumeSet): Saved {
    return this.#saved?.epoch === epoch ? this.#saved : { epoch, absent: [], supersededBy: null };
  }

  #save(record: VolumeSet, change: Partial<Saved>): void {
    const before = this.#stateIn(record);
    this.#saved = { ...before, ...change };
    if (JSON.stringify(before) !== JSON.stringify(this.#saved)) this.#file.writeJson(this.#saved);
  }
}
