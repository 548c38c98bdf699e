/**
 * Keeps a node that shuts down in the mesh until no holder depends on it. A holder that lost its standbys and its quorum
 * together could neither release its apps' syncs nor renew its leases, so the apps could not save at their stop.
 */
import { messageOf } from '#core/node/command-line/report.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { VolumeSet } from '../public/records.ts';

const RETRY_MS = 250;

export class Departures {
  readonly #platform: Platform;
  /** When each node last announced its shutdown. */
  readonly #announcedAt = new Map<string, number>();

  constructor(platform: Platform) {
    this.#platform = platform;
  }

  onAnnounced(node: string): void {
    this.#announcedAt.set(node, sinceBoot());
  }

  /** Whether the node is about to stop. Once it has, the failure detector tells. */
  isLeaving(node: string): boolean {
    const isUp = this.#platform.members.get(node)?.liveness === 'up';
    if (!isUp || sinceBoot() - (this.#announcedAt.get(node) ?? -Infinity) > 2 * LIMITS.departureMsMax)
      this.#announcedAt.delete(node);
    return this.#announcedAt.has(node);
  }

  /** If this machine shuts down, resolves when every other holder can do without it, or after `departureMsMax`. */
  async announce(records: readonly VolumeSet[]): Promise<void> {
    const { members, workloads } = this.#platform;
    const self = members.self();
    const concerned = records.filter(
      ({ holder, standbys }) =>
        holder !== self.aid && (standbys.includes(self.aid) || (self.voter && standbys.length > 0)),
    );
    if (concerned.length === 0 || !(await workloads.services.isSystemStopping())) return;
    const deadline = sinceBoot() + LIMITS.departureMsMax;
    await Promise.all(Array.from(new Set(concerned.map(({ holder }) => holder)), (node) => this.#tell(node, deadline)));
  }

  async #tell(node: string, deadline: number): Promise<void> {
    const { members, rpc, log } = this.#platform;
    while (members.online().some(({ aid }) => aid === node) && sinceBoot() < deadline) {
      try {
        if (await rpc.call(node, 'volumes.leaving', {}, { timeoutMs: Math.ceil(deadline - sinceBoot()) })) return;
      } catch (error) {
        return log('info', `${members.get(node)?.name ?? node} was not told of this shutdown: ${messageOf(error)}`);
      }
      await systemClock.sleep(RETRY_MS);
    }
  }
}
