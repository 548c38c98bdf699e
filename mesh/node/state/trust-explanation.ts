/** The explanation of this node's trust in a peer. */
import type { TrustStep } from '#mesh/trust/explain.ts';
import type { JsonDocument } from '#mesh/trust/export/plain-document.ts';
import type { KeptEvidence } from './views.ts';

export interface TrustAccount {
  /** Where the listed events begin, in a sentence. */
  readonly beginning: string;
  readonly steps: readonly TrustStep[];
  /** What the number consists of, the number, and what it permits. */
  readonly result: readonly string[];
  /** All of it as sentences. */
  readonly lines: readonly string[];
  /** What is kept on this disk about its breaks; convictions are in the export. */
  readonly evidence: readonly KeptEvidence[];
  /** Null for a peer that never proved its identity here. */
  readonly exported: JsonDocument | null;
}
