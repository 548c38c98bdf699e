/** The error for a receiver that was reached but did not accept the alert. Sending from another node would not help. */
export class Refusal extends Error {
  /** How long the receiver asked the sender to wait before a retry; 0 if it did not ask. */
  readonly retryAfterMs: number;
  /** The e-mail recipients who did get the message. */
  readonly accepted: readonly string[];

  constructor(message: string, retryAfterMs = 0, accepted: readonly string[] = []) {
    super(message);
    this.retryAfterMs = retryAfterMs;
    this.accepted = accepted;
  }
}
