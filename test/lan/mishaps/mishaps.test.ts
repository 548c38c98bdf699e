/** `ROBONET_MISHAP_SEEDS=17` repeats one seed, and `1-200` runs a range. */
import { testMishaps } from './suite.ts';

const [first = 1, last = first] = (process.env['ROBONET_MISHAP_SEEDS'] ?? '1-40').split('-').map(Number);
testMishaps(Array.from({ length: last - first + 1 }, (_, index) => first + index));
