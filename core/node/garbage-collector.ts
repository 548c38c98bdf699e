import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** V8's `gc`. With `--expose-gc` set from the start, every start would take 10 ms longer. */
export function garbageCollector(): NodeJS.GCFunction {
  setFlagsFromString('--expose-gc');
  // Only a context that is made after the flag is set has the function.
  return runInNewContext('gc') as NodeJS.GCFunction;
}
