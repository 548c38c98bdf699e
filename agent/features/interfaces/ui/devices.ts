/** The paired browsers and the open pairings, in the key-value store. */
import * as z from 'zod';
import type { Platform } from '#agent/platform/feature.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { hex } from '#core/bytes/bytes.ts';
import { Fault } from '#core/errors/fault.ts';
import { parsePublicKey } from '#mesh/driver/operator-key.ts';
import { type DeviceView, type PairingOffer, pairingOffer } from './contract.ts';
import { operatorRoleOf } from './device-roles.ts';
import { errors } from './errors.ts';
import { UI_LIMITS } from './limits.ts';
import { type DeviceRecord, deviceRecord } from './records.ts';

export class Devices {
  readonly #platform: Platform;
  /**
   * The paired browsers, by public key. A record counts only while that key belongs to an operator with the matching
   * role.
   */
  readonly #paired: FeatureStore<DeviceRecord>;
  readonly #signedOut: FeatureStore<true>;
  /** The open pairings, by pairing ID. A value is null until a browser has offered its key. */
  readonly #pairings: FeatureStore<PairingOffer | null>;

  constructor(platform: Platform) {
    this.#platform = platform;
    this.#paired = platform.store.at('approved/devices/', deviceRecord);
    this.#signedOut = platform.store.at('trusted/signed-out/', z.literal(true));
    this.#pairings = platform.store.at('pairings/', pairingOffer.nullable());
  }

  find(key: string): DeviceView | undefined {
    const record = this.#paired.local.get(key)?.value;
    if (record === undefined) return undefined;
    const operator = this.#platform.node.credentials.operator(hex(parsePublicKey(key)));
    if (operator?.role !== operatorRoleOf(record.role)) return undefined;
    return { ...record, key, name: operator.name, isSignedOut: this.#signedOut.local.get(key) !== undefined };
  }

  list(): DeviceView[] {
    return this.#paired.local.list('').entries.flatMap(({ key }) => this.find(key) ?? []);
  }

  /** Requests that a browser's key be stored as paired. Returns the ID of the request, which needs approval. */
  async add(key: string, record: Omit<DeviceRecord, 'pairedAt'>): Promise<string> {
    const value = { ...record, pairedAt: this.find(key)?.pairedAt ?? this.#platform.clock.now().wall };
    const pending = await this.#paired.requestApproval(
      { writes: [{ kind: 'put', key, value }] },
      `pair a device as ${record.role}`,
    );
    return pending.request;
  }

  async signOut(key: string): Promise<void> {
    if (this.find(key)?.isRecoveryCode !== true) await this.#signedOut.put(key, true);
  }

  async openPairing(id: string): Promise<void> {
    await this.#pairings.put(id, null, { ttlMs: UI_LIMITS.pairingMs });
  }

  async closePairing(id: string): Promise<void> {
    await this.#pairings.delete(id);
  }

  /**
   * Stores a browser's key in an open pairing. Throws if the pairing is unknown, has expired or already has an offer.
   */
  async offer(id: string, offer: PairingOffer): Promise<void> {
    const open = await this.#pairings.get(id);
    if (open?.value !== null) throw codeExpired();
    const { succeeded } = await this.#pairings.put(id, offer, {
      ifRevision: open.revision,
      ttlMs: UI_LIMITS.pairingMs,
    });
    if (!succeeded) throw codeExpired();
  }

  async awaitOffer(id: string, signal: AbortSignal): Promise<PairingOffer> {
    let offer = this.#pairings.local.get(id)?.value;
    if (offer === null) {
      for await (const { entry } of this.#pairings.watch(id, { signal })) {
        offer = entry?.value;
        if (offer !== null) break;
      }
    }
    await this.#pairings.delete(id);
    if (offer == null) throw codeExpired();
    return offer;
  }
}

function codeExpired(): Fault {
  return new Fault(errors.browserNotPaired, 'the pairing code is wrong, has expired or was already used', {
    next: 'Check it, or ask an admin for a new one.',
  });
}
