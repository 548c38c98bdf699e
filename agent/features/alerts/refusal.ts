/** The receiver was reached and did not accept the alert, so sending it from another node would not help. */
export class Refusal extends Error {
  /** How long the receiver asked to be left alone. */
  readonly retryAfterMs: number;

  constructor(message: string, retryAfterMs = 0) {
    super(message);
    this.retryAfterMs = retryAfterMs;
  }
}
