/** What a security scan reports. */
import type { Risk } from '#agent/features/work/queries/public/question.ts';

export const SCAN_FILE = { name: 'security-scan.json' };

export interface Finding {
  readonly finding: string;
  readonly what: string;
  readonly count?: number | null;
  /** The finding's risk level, which applies if the item is suspicious or has changed. */
  readonly risk: Risk;
  /** Why the item is suspicious in itself; undefined if it is not. */
  readonly warning?: string | undefined;
  /** A value that changes with the item's content. It never leaves the node. */
  readonly digest?: string;
  /** True if the item differs between healthy nodes, so that it is listed only if it is suspicious or has changed. */
  readonly isLocal?: boolean;
}
