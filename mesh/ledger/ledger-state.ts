/**
 * The ledger as bytes: what a snapshot of the mesh's log holds in the place of the entries that led to it, and which of those
 * entries stay beside it, because somebody may have to be shown them.
 */
import { decodeStructure, encodeStructure } from '#core/msgpack/structure.ts';
import type { Mesh } from '#mesh/admission/genesis.ts';
import type { TokenState } from '#mesh/admission/registry.ts';
import { TokenTable } from '#mesh/admission/token-table.ts';
import { type Configuration, majority } from '#mesh/consensus/config/configuration.ts';
import type { LogEntry } from '#mesh/consensus/log.ts';
import { ENTRY_KINDS } from '#mesh/consensus/raft/config-history.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import type { Ledger } from './ledger.ts';

/**
 * Counts the shapes of a {@link Ledger}, and the meanings of its entries: nodes compare their states only where it is the same.
 * Whoever changes what an entry does, or what the ledger looks like, raises it (ledger-state.test.ts notices).
 */
export const LEDGER_FORM = 1;

/** Who may sign what follows from these. */
const LINEAGE: ReadonlySet<string> = new Set(['genesis', 'voter', 'rotate', ENTRY_KINDS.repair]);

/** The same bytes on every node that has applied the same entries. What the genesis says is left out: everybody has that. */
export function encodeLedger({ registry, ...rest }: Ledger): Uint8Array {
  const tokens = new Map(registry.tokens.all.map((token) => [token.text, token]));
  return encodeStructure({ ...rest, registry: { ...registry, tokens, mesh: null } });
}

/** The counterpart of {@link encodeLedger}, for bytes that a digest vouches for; `undefined` where they are none. */
export function decodeLedger(mesh: Mesh, bytes: Uint8Array): Ledger | undefined {
  const ledger = decodeStructure(bytes) as Ledger | null | undefined;
  const tokens: unknown = ledger?.registry?.tokens;
  if (ledger == null || !(tokens instanceof Map)) return undefined;
  const all = [...tokens.values()] as TokenState[];
  if (!all.every((token) => typeof token?.text === 'string')) return undefined;
  return { ...ledger, registry: { ...ledger.registry, tokens: new TokenTable(all), mesh } };
}

/** Whether an entry outlives the snapshots behind it: it says who signs, is not decided yet, or is shown to machines that have no ledger. */
export function outlives({ registry, approvals }: Ledger): (entry: LogEntry) => boolean {
  const shown = new Set([...registry.settled.values()].map(({ index }) => index));
  const requests = [...approvals.requests.values()];
  const asked = requests.filter(({ phase, decided }) => phase === 'open' || phase === 'certified' || (decided !== null && shown.has(decided.index)));
  const cited = new Set([...shown, ...asked.map(({ index }) => index)]);
  return ({ kind, index }) => LINEAGE.has(kind) || cited.has(index);
}

/** Who votes in a mesh of which nothing but its genesis is known. */
export function foundedBy({ founders, genesis }: Mesh): Configuration {
  const voters = founders.map(({ aid }) => aidText(aid));
  return { voters, learners: [], quorum: genesis.quorum === majority(voters.length) ? null : genesis.quorum };
}
