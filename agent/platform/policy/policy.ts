/** `platform.policy`: applies the pure rules of this folder to what this node knows (docs/internals/authority.md#the-policy). */
import type { Authority } from '../authority/authority.ts';
import type { Touch } from '../contract/effects.ts';
import type { Principal } from '../contract/principal.ts';
import type { Members } from '../peers/members.ts';
import type { FeatureStore } from '../store/store.ts';
import { isPairedManager, isProtected, isReserved } from '../definitions/protected-services.ts';
import { type Facts, refusalOf } from './touches.ts';

export class Policy {
  readonly #facts: Facts;
  readonly #store: FeatureStore;

  constructor(store: FeatureStore, authority: Pick<Authority, 'actsAsAdmin'>, members: Pick<Members, 'find'>) {
    this.#store = store;
    this.#facts = {
      actsAsAdmin: (principal) => authority.actsAsAdmin(principal),
      isProtected: (app) => isProtected({ store }, app),
      isReserved: (app) => isReserved({ store }, app),
      findNode: (reference) => members.find(reference),
    };
  }

  /** Throws the first refusal. The dispatcher calls it; a handler does so only for what it finds while it works. */
  check(by: Principal, touches: readonly Touch[]): void {
    for (const touch of touches) {
      const refusal = refusalOf(by, touch, this.#facts);
      if (refusal !== undefined) throw refusal;
    }
  }

  /** A request from another node does not carry `isManager`, so this node looks the device up. */
  withManagerRights(by: Principal): Principal {
    return isPairedManager({ store: this.#store }, by) ? { ...by, isManager: true } : by;
  }
}
