/** The explanation of this node's trust in a peer. */
import type { TrustStep } from '#mesh/trust/explain.ts';
import type { JsonDocument } from '#mesh/trust/export/plain-document.ts';
import type { KeptEvidence } from './views.ts';

export interface TrustAccount {
  /** Where the listed events begin, in a sentence. */
  readonly beginning: string;
  readonly steps: readonly TrustStep[];
  /** Sentences on the score's components, its value, and the rights it gives. */
  readonly result: readonly string[];
  /** All of it as sentences. */
  readonly lines: readonly string[];
  /** The stored evidence of its breaks. Convictions are in the export. */
  readonly evidence: readonly KeptEvidence[];
  /** Null for a peer that never proved its identity here. */
  readonly exported: JsonDocument | null;
}
