import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/**
 * Returns V8's `gc` function, enabling it on demand. Setting `--expose-gc` at startup would make every start 10 ms
 * slower.
 */
export function garbageCollector(): NodeJS.GCFunction {
  setFlagsFromString('--expose-gc');
  // Only a context that is made after the flag is set has the function.
  return runInNewContext('gc') as NodeJS.GCFunction;
}
