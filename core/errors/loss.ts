/** Data that exists nowhere else, and that a call would lose. */
export interface DataLoss {
  /** Identifies the data, and stays the same for every caller and over time. A request accepts the loss by this id. */
  readonly id: string;
  readonly text: string;
}

/** Parses the list of losses in an untrusted error report. Returns undefined if `value` is not an array. */
export function parseLosses(value: unknown): readonly DataLoss[] | undefined {
  if (!Array.isArray(value)) return undefined;
  return value.flatMap((item: Partial<Record<keyof DataLoss, unknown>> | null) =>
    typeof item?.id === 'string' && typeof item.text === 'string' ? [{ id: item.id, text: item.text }] : [],
  );
}
