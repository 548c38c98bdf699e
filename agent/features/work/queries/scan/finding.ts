/** What a security scan reports. */
import type { Risk } from '#agent/features/work/queries/public/question.ts';

export const SCAN_FILE = { name: 'security-scan.json' };

export interface Finding {
  readonly finding: string;
  readonly what: string;
  readonly count?: number | null;
  /** How much it matters, if it is suspicious or has changed. */
  readonly risk: Risk;
  /** Why it is suspicious in itself. */
  readonly warning?: string | undefined;
  /** Changes with its content. It never leaves the node. */
  readonly digest?: string;
  /** Differs between healthy nodes, so it is listed only if it is suspicious or has changed. */
  readonly isLocal?: boolean;
}
