/** A machine that advertises by mDNS that it cannot join, or was refused. The data is unauthenticated. */
export interface PendingBoard {
  readonly fingerprint: string;
  readonly name: string;
  readonly address: string;
  readonly reason: string | null;
  readonly model: string | null;
  readonly memoryBytes: number | null;
  readonly mac: string | null;
}
