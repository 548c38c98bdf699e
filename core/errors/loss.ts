/** Data that exists nowhere else, and that a call would lose. */
export interface Loss {
  /** The same for the same data, whoever asks and whenever. A request accepts the loss by this id. */
  readonly id: string;
  readonly text: string;
}

/** The losses in an untrusted error report; undefined if it has no list. */
export function parseLosses(value: unknown): readonly Loss[] | undefined {
  if (!Array.isArray(value)) return undefined;
  return value.flatMap((item: Partial<Record<keyof Loss, unknown>> | null) =>
    typeof item?.id === 'string' && typeof item.text === 'string' ? [{ id: item.id, text: item.text }] : [],
  );
}
