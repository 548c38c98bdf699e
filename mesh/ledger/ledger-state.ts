/** Encodes the ledger for snapshots, and selects the entries that a snapshot retains as evidence. */
import { decodeWith, encodeWith } from '#core/msgpack/schema.ts';
import type { Mesh } from '#mesh/admission/genesis.ts';
import { type Configuration, majority } from '#mesh/consensus/config/configuration.ts';
import type { LogEntry } from '#mesh/consensus/log.ts';
import { ENTRY_KINDS } from '#mesh/consensus/raft/config-history.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { unsupportedVersion } from './entry-versions.ts';
import type { Ledger } from './ledger.ts';
import { ledgerSchema } from './snapshot-schema.ts';

/** The entry kinds that determine who may sign later entries. */
const LINEAGE: ReadonlySet<string> = new Set(['genesis', 'voter', 'rotate', ENTRY_KINDS.repair]);

/**
 * Encodes the ledger for a snapshot, in the format of its mesh version. Every node that has applied the same entries
 * produces the same bytes.
 */
export function encodeLedger(ledger: Ledger): Uint8Array {
  return encodeWith(ledgerSchema(ledger.registry.mesh), ledger, ledger.version);
}

/**
 * Decodes a snapshot's ledger, or returns undefined if it is malformed. A ledger of a newer mesh version is returned as
 * halted, so that its members are known and can still supply an update.
 */
export function decodeLedger(mesh: Mesh, bytes: Uint8Array): Ledger | undefined {
  const ledger = decodeWith(ledgerSchema(mesh), bytes);
  return ledger === undefined ? undefined : { ...ledger, halted: unsupportedVersion(ledger.version) };
}

/**
 * Returns a predicate for the log entries that a snapshot retains: those that determine who may sign, belong to a
 * pending request, or serve as proof for machines that have no ledger.
 */
export function outlives({ registry, approvals }: Ledger): (entry: LogEntry) => boolean {
  const shown = new Set([...registry.settled.values()].map(({ index }) => index));
  const requests = [...approvals.requests.values()];
  const asked = requests.filter(
    ({ phase, decided }) => phase === 'open' || phase === 'certified' || (decided !== null && shown.has(decided.index)),
  );
  const cited = new Set([...shown, ...asked.map(({ index }) => index)]);
  return ({ kind, index }) => LINEAGE.has(kind) || cited.has(index);
}

export function foundedBy({ founders, genesis }: Mesh): Configuration {
  const voters = founders.map(({ aid }) => aidText(aid));
  return { voters, learners: [], quorum: genesis.quorum === majority(voters.length) ? null : genesis.quorum };
}
