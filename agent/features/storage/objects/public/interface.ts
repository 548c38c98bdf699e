/** The in-process interface of the object store, as `platform.use('objects')` returns it. */
import type { Provided } from '#agent/platform/contract/contract.ts';

export type Objects = Provided['objects'];
export type ObjectStore = Awaited<ReturnType<Objects['open']>>;
