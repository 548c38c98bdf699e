/** The agent's interface to the keys with which a remote device, or an auditor, reads a part of the log. */
import { compareBytes } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { encodeKeyList } from '#mesh/encryption/key-list.ts';
import { auditKeysOf } from '#mesh/ledger/audit-keys.ts';
import type { Command, KeyChange } from '#mesh/node/state/step.ts';
import type { Swarm } from '#mesh/node/swarm.ts';

export interface DeviceKeys {
  /** Encodes the keys of these scopes, for another node's `change`. */
  export(scopes: readonly string[]): Uint8Array<ArrayBuffer>;
  /** Returns the keys of a scope, in an order that is the same on every node. None before the log is encrypted. */
  of(scope: string): readonly Uint8Array[];
  /** Returns the record with the keys of the log's requests, which follows the log in an audit. None without keys. */
  forAudit(): readonly Uint8Array[];
  /** The scopes whose keys are stored on this node's disk. */
  keptScopes(): readonly string[];
  change(change: KeyChange): Promise<void>;
}

export function createDeviceKeys(
  crypto: CryptoPort,
  swarm: () => Swarm | null,
  run: (command: Command) => Promise<void>,
): DeviceKeys {
  return {
    export: (scopes) =>
      new Uint8Array(encodeKeyList({ scopeKeys: scopes.flatMap((scope) => swarm()?.keyring.keysOf(scope) ?? []) })),
    of: (scope) => (swarm()?.keyring.keysOf(scope) ?? []).map(({ key }) => key).sort(compareBytes),
    forAudit: () => {
      const node = swarm();
      return node?.ledger == null ? [] : auditKeysOf({ crypto, keyring: node.keyring }, node.ledger, node.log());
    },
    keptScopes: () => [...new Set(swarm()?.keyring.keptKeys.map(({ scope }) => scope))],
    change: (change) => run({ kind: 'change-keys', change }),
  };
}
