/** Probes the ports of offline members, so that `status` can tell a power cut from a failed agent or disk. */
import type { Platform } from '#agent/platform/feature.ts';
import { type Millis, SECOND } from '#core/time/time.ts';
import type { PortAnswer } from '#mesh/driver/port-probe.ts';
import { isAsleep, isGone } from './health/problems.ts';

const FRESH_MS = 5 * SECOND;

export class OfflinePorts {
  readonly #platform: Platform;
  #probes = new Map<string, { readonly at: Millis; readonly answer: Promise<PortAnswer> }>();

  constructor(platform: Platform) {
    this.#platform = platform;
  }

  /** By identity. Takes under a second. */
  async read(): Promise<ReadonlyMap<string, PortAnswer>> {
    const { members, node, clock } = this.#platform;
    const now = clock.now().mono;
    this.#probes = new Map(
      members.list().flatMap((member) => {
        const { aid, address, self, liveness } = member;
        if (self || address === null || liveness === 'left' || !isGone(member) || isAsleep(member)) return [];
        const last = this.#probes.get(aid);
        return [
          [
            aid,
            last !== undefined && now - last.at < FRESH_MS ? last : { at: now, answer: node.probePort(address) },
          ] as const,
        ];
      }),
    );
    return new Map(await Promise.all([...this.#probes].map(async ([aid, { answer }]) => [aid, await answer] as const)));
  }
}
