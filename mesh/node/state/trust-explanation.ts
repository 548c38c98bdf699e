/** The explanation of this node's trust in a peer. */
import type { TrustStep } from '#mesh/trust/explain.ts';
import type { JsonDocument } from '#mesh/trust/export/plain-document.ts';
import type { KeptEvidence } from './views.ts';

export interface TrustAccount {
  /** A sentence that describes the peer's trust before the first listed step. */
  readonly beginning: string;
  readonly steps: readonly TrustStep[];
  /** Sentences on the score's components, its value, and the rights it gives. */
  readonly result: readonly string[];
  /** The whole explanation as sentences. */
  readonly lines: readonly string[];
  /** The stored evidence of the peer's breaks. Proofs that convict the peer are in `exported` instead. */
  readonly evidence: readonly KeptEvidence[];
  /**
   * The trust history with its signed evidence, as a JSON document. Null if the peer has never proved its identity to
   * this node.
   */
  readonly exported: JsonDocument | null;
}
