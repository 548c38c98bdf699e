/** Why a Dockerfile cannot be built. */

export class BuildRefusal extends Error {
  /** The place of the instruction at fault, such as "line 5 of the Dockerfile", once it is known. */
  place: string | undefined;

  constructor(cause: string, place?: string) {
    super(cause);
    this.place = place;
  }
}

/** Rethrows an error, and adds `place` to a refusal that has none. */
export function rethrowAt(place: string, error: unknown): never {
  if (error instanceof BuildRefusal) error.place ??= place;
  throw error;
}

export function at<Result>({ place }: { readonly place: string }, work: () => Result): Result {
  try {
    return work();
  } catch (error) {
    return rethrowAt(place, error);
  }
}
