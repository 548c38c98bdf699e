/** What the renewal needs from a DNS provider. Names are fully qualified, without a final dot. */

export interface DnsProvider {
  /** Adds a TXT value to a name. Its other TXT values stay, because another client may be using them. */
  addText(name: string, value: string): Promise<void>;
  removeText(name: string, value: string): Promise<void>;
  /** Replaces the name's addresses and aliases. */
  setAddresses?(name: string, addresses: readonly string[]): Promise<void>;
}

export interface ProviderOptions {
  readonly zone: string;
  readonly token: string;
  readonly endpoint?: string | undefined;
  readonly signal: AbortSignal;
  readonly now: () => number;
}

export const RECORD_TTL_SECONDS = 60;
