/** False in CI, which tries a sample where a test repeats one property over many inputs. */
export const IS_FULL_RUN = process.env['ROBONET_SKIP_LONG_TESTS'] !== '1';

/** All items in a full run, otherwise the first and every `stride`th after it. */
export function sample<Item>(items: readonly Item[], stride: number): Item[] {
  return items.filter((_, index) => IS_FULL_RUN || index % stride === 0);
}
