/** Orderly shutdown of parts that were started one after the other. */

export type Stop = () => Promise<void> | void;

/** Stops in reverse order. One failure does not keep the rest running; the first is rethrown at the end. */
export async function stopAll(stops: readonly Stop[]): Promise<void> {
  const errors: unknown[] = [];
  for (const stop of stops.toReversed()) {
    try {
      await stop();
    } catch (error) {
      errors.push(error);
    }
  }
  if (errors.length > 0) throw errors[0];
}
