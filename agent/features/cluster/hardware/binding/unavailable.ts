/** The result of asking for a binding that the machine does not support. */
export interface Unavailable {
  /** The reason, as the end of a sentence. */
  readonly unavailable: string;
}
