/** The receiver was reached and did not accept the alert, so sending it from another node would not help. */
export class Refusal extends Error {
  /** How long the receiver asked to be left alone. */
  readonly retryAfterMs: number;
  /** The recipients of an e-mail who did get it. */
  readonly accepted: readonly string[];

  constructor(message: string, retryAfterMs = 0, accepted: readonly string[] = []) {
    super(message);
    this.retryAfterMs = retryAfterMs;
    this.accepted = accepted;
  }
}
